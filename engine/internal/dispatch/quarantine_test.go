package dispatch

import (
	"os"
	"testing"

	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/message"
)

func TestQuarantine_IsolatesAFailedQueueAndRetriesIt(t *testing.T) {
	f := newFixture(t)
	repair := f.obstruct(f.dir.ConsumeQueueDir(), "bad")
	var good, bad []int64
	for range 3 {
		good = append(good, f.put("good"))
		bad = append(bad, f.put("bad"))
	}
	f.step()
	f.wantQueue("good", good...)
	f.wantNumber("CompleteBelow", f.CompleteBelow(), bad[0])
	f.wantErr(f.CheckQueue("good", 0, 3), nil)
	f.wantErr(f.CheckQueue("bad", 0, 0), ErrBehind)

	repair()
	f.step()
	f.wantQueue("bad") // the next attempt is not due yet

	wantWoken := f.startReader("bad", func() bool { return len(f.queued("bad")) > 0 })
	f.retry()
	wantWoken()
	f.wantQueue("bad", bad...)
	f.wantComplete()
}

func TestQuarantine_IsolatesAFailedIndexAndRetriesIt(t *testing.T) {
	f := newFixture(t)
	versionBefore := f.IndexVersion()
	repair := f.obstruct(f.dir.IndexDir())
	first := f.put("a", message.PropertyKeys, "k")
	second := f.put("a", message.PropertyKeys, "k")
	f.step()
	f.wantQueue("a", first, second)
	f.wantErr(f.CheckIndex(f.IndexVersion()), ErrBehind)

	repair()
	f.retry()
	f.wantIndexed(message.KeyHash("a", "k"), first, second)
	f.wantErr(f.CheckIndex(f.IndexVersion()), nil)
	f.wantErr(f.CheckIndex(versionBefore), ErrBehind) // a search that began then may have missed keys
	f.wantComplete()
}

func TestRepair_RebuildsATruncatedQueueFile(t *testing.T) {
	f := newFixture(t)
	records := []int64{f.put("a"), f.put("a"), f.put("a")}
	f.step()
	q := f.queues.Get("a", 0)
	path, _ := q.FilePosition(1)
	f.must(os.Truncate(path, consumequeue.EntryBytes))
	f.QuarantineIfTruncated(q, "a", 0, 1)
	f.step()
	f.wantQueue("a", records...)
	f.wantComplete()
}

func TestRepair_MarksACorruptRecordAsLost(t *testing.T) {
	f := newFixture(t)
	repairQueue := f.obstruct(f.dir.ConsumeQueueDir(), "a")
	repairIndex := f.obstruct(f.dir.IndexDir())
	first := f.put("a", message.PropertyKeys, "k")
	corrupt := f.put("a", message.PropertyKeys, "k")
	last := f.put("a", message.PropertyKeys, "k")
	f.step()

	f.flip(corrupt + magicAt)
	repairQueue()
	repairIndex()
	f.retry()
	f.wantQueue("a", first, noMessage, last)
	f.wantIndexed(message.KeyHash("a", "k"), first, last)
	f.wantIndexed(message.KeyHash("", LostKey), corrupt)
	f.wantComplete()
}

func TestFinish_RetriesAtOnceAndReportsAnIncompleteQueue(t *testing.T) {
	f := newFixture(t)
	repair := f.obstruct(f.dir.ConsumeQueueDir(), "a")
	record := f.put("a")
	f.step()
	f.wantErr(f.Finish(), ErrBehind)
	repair()
	f.wantErr(f.Finish(), nil)
	f.wantQueue("a", record)
}
