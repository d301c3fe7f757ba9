package dispatch

import (
	"os"
	"testing"

	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/message"
)

func TestStep_RetriesAFailedWriteInPlace(t *testing.T) {
	for _, path := range []string{"consumequeue/bad", "index"} {
		f := newFixture(t)
		remove := f.obstruct(string(f.dir), path)
		before := f.put("good")
		failing := f.put("bad", message.PropertyKeys, "k")
		after := f.put("good")
		for range 2 {
			_, err := f.Step(f.now)
			f.wantErr(err, errWrite)
		}
		f.wantQueue("good", before)
		f.wantErr(f.CheckQueue("good", 0, 1), ErrStopped)
		if f.BlockedBefore(failing) || !f.BlockedBefore(after) {
			t.Errorf("%s: retention must be blocked exactly from the failing record on", path)
		}

		remove()
		f.step()
		f.wantQueue("good", before, after)
		f.wantQueue("bad", failing)
		f.wantIndexed(message.KeyHash("bad", "k"), failing)
		f.wantComplete()
	}
}

func TestReportUnreadable_StopsDispatchOnlyForATruncatedFile(t *testing.T) {
	f := newFixture(t)
	f.put("a")
	f.put("a")
	f.step()
	q := f.queues.All()[0]
	f.ReportUnreadable(q, 1)
	f.wantComplete()

	wantWoken := f.startReader("b", func() bool { return f.Failure() != nil })
	path, _ := q.FilePosition(1)
	f.must(os.Truncate(path, consumequeue.EntryBytes))
	f.ReportUnreadable(q, 1)
	wantWoken()
	f.put("b")
	f.wantErr(f.Finish(), ErrStopped)
	f.wantQueue("b")
	f.wantNumber("CompleteBelow", f.CompleteBelow(), 0)
}

func TestStep_PassesARecordThatNoQueueCanHold(t *testing.T) {
	f := newFixture(t)
	first, _, last := f.put("0"), f.put("\x01"), f.put("0")
	f.flip(last - 3) // the topic of the previous record becomes a zero byte
	f.step()
	f.wantQueue("0", first, last)
	f.wantQueue("\x01")
	f.wantComplete()
}

func TestFinish_RetriesAtOnceAndReportsAnIncompleteQueue(t *testing.T) {
	f := newFixture(t)
	repair := f.obstruct(f.dir.ConsumeQueueDir(), "a")
	record := f.put("a")
	f.wantErr(f.Finish(), ErrBehind)
	repair()
	f.wantErr(f.Finish(), nil)
	f.wantQueue("a", record)
}
