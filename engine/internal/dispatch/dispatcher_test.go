package dispatch

import (
	"testing"

	"commitlab/engine/message"
)

// The records fill several batches, log files and queue files.
func TestStep_QueuesRecordsInLogOrder(t *testing.T) {
	f := newFixture(t)
	const perTopic = 3 * entriesPerFile
	var a, b []int64
	for range perTopic {
		a = append(a, f.put("a"))
		b = append(b, f.put("b"))
	}
	f.wantNumber("the lag in messages", f.Lag(f.now).Messages, 2*perTopic)
	f.step()
	f.wantQueue("a", a...)
	f.wantQueue("b", b...)
	f.wantNumber("Records", f.Records(), 2*perTopic)
	f.wantNumber("the lag in bytes", f.Lag(f.now).Bytes, 0)
	f.wantComplete()
}

func TestStep_IndexesEveryKey(t *testing.T) {
	f := newFixture(t)
	first := f.put("a", message.PropertyKeys, "x y", message.PropertyUniqueKey, "id")
	second := f.put("a", message.PropertyKeys, "y")
	otherTopic := f.put("b", message.PropertyKeys, "y")
	f.step()
	f.wantIndexed(message.KeyHash("a", "id"), first)
	f.wantIndexed(message.KeyHash("a", "x"), first)
	f.wantIndexed(message.KeyHash("a", "y"), first, second)
	f.wantIndexed(message.KeyHash("b", "y"), otherTopic)
}

func TestStep_IndexesTagsOnlyIfConfigured(t *testing.T) {
	f := newFixture(t)
	f.put("a", message.PropertyTags, "red")
	f.step()
	f.config.IndexTags = true
	f.restart(Plan{From: f.CompleteBelow()})
	indexed := f.put("a", message.PropertyTags, "red")
	f.step()
	f.wantIndexed(message.TagsIndexHash([]byte("a"), []byte("red")), indexed)
}

func TestStep_AnnouncesAMessageOnceItCanBeFound(t *testing.T) {
	f := newFixture(t)
	var at, arrivals int64
	f.config.OnArrived = func(message.Topic, int32, int64) {
		arrivals++
		f.wantQueue("a", at)
		f.wantIndexed(message.KeyHash("a", "k"), at)
	}
	f.restart(Plan{})
	at = f.put("a", message.PropertyKeys, "k")
	f.step()
	f.wantNumber("the number of arrivals", arrivals, 1)
}

func TestStep_WakesAllReadersOfOnlyThatQueue(t *testing.T) {
	f := newFixture(t)
	hasMessage := func() bool { return len(f.queued("a")) > 0 }
	wantFirstWoken := f.startReader("a", hasMessage)
	wantSecondWoken := f.startReader("a", hasMessage)
	f.startReader("b", func() bool { return true })
	f.put("a")
	f.step()
	wantFirstWoken()
	wantSecondWoken()
	if readers, queues := f.waiters.Len(); readers != 1 || queues != 1 {
		t.Errorf("%d readers wait for %d queues, want only the reader of b", readers, queues)
	}
}

func TestStep_WaitsForTheFlushIfDurableOnly(t *testing.T) {
	f := newFixture(t)
	f.config.DurableOnly = true
	f.restart(Plan{})
	flushed := f.put("a")
	f.must(f.log.Flush())
	f.put("a")
	f.step()
	f.wantQueue("a", flushed)
}

func TestStep_WaitsUntilAWholeRecordIsConfirmed(t *testing.T) {
	f := newFixture(t)
	f.restart(Plan{Replicated: true})
	first := f.put("a")
	second := f.put("a")
	f.Confirm(f.log.Committed() - 1)
	f.step()
	f.wantQueue("a", first)

	f.Confirm(f.log.Committed())
	f.Confirm(first) // a lower offset is ignored
	f.step()
	f.wantQueue("a", first, second)
}

func TestStep_StopsAtACorruptRecordUntilItIsReadable(t *testing.T) {
	for name, field := range map[string]int64{"magic number": magicAt, "physical offset": physicalOffsetAt} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t)
			intact := f.put("a")
			corrupt := f.put("a")
			later := f.put("b")
			wantWoken := f.startReader("b", func() bool { return f.Failure() != nil })
			f.flip(corrupt + field)
			if _, err := f.Step(f.now); err == nil {
				t.Fatal("Step has passed a corrupt record")
			}
			wantWoken()
			f.wantNumber("CompleteBelow", f.CompleteBelow(), corrupt)
			f.wantErr(f.CheckQueue("a", 0, 0), nil)
			f.wantErr(f.CheckQueue("b", 0, 0), ErrStopped)
			f.wantErr(f.CheckComplete(), ErrStopped)

			f.flip(corrupt + field)
			f.step()
			f.wantQueue("a", intact, corrupt)
			f.wantQueue("b", later)
			f.wantComplete()
		})
	}
}
