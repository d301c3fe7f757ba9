package dispatch

import (
	"testing"
)

func TestDeleteTopic_KeepsOldRecordsOutEvenAfterARebuild(t *testing.T) {
	f := newFixture(t)
	f.put("a")
	other := f.put("b")
	f.step()
	f.put("a") // not dispatched yet
	wantWoken := f.startReader("a", func() bool { return f.deleted.NextOffset("a", 0) == 2 })
	f.must(f.DeleteTopic("a"))
	f.must(f.queues.Remove("a"))
	wantWoken()
	f.step()
	f.wantQueue("a")

	f.must(f.PruneDeletions()) // keeps the topic, whose records are still in the log
	f.restart(Plan{})
	f.wantQueue("a")
	f.wantQueue("b", other)
	f.wantNumber("NextOffset", f.deleted.NextOffset("a", 0), 2)
}

func TestDeleteTopic_HoldsNewRecordsUntilTheFilesAreRemoved(t *testing.T) {
	f := newFixture(t)
	f.put("a")
	f.step()
	f.must(f.DeleteTopic("a"))
	fresh := f.put("a")
	f.step()
	f.wantQueue("a")
	f.wantErr(f.CheckQueue("a", 0, 1), nil) // a delay is not a fault

	f.must(f.queues.Remove("a"))
	f.step()
	f.wantQueue("a", fresh)
	f.wantComplete()
}

func TestDeleteTopic_ChangesNothingIfItCannotBeSaved(t *testing.T) {
	f := newFixture(t)
	first := f.put("a")
	f.step()
	f.obstruct(f.dir.ConfigDir())
	if err := f.DeleteTopic("a"); err == nil {
		t.Fatal("DeleteTopic has succeeded without a config directory")
	}
	second := f.put("a")
	f.step()
	f.wantQueue("a", first, second)
}

func TestRecoverDeletions_RemovesTheQueuesThatACrashHasLeft(t *testing.T) {
	f := newFixture(t)
	f.put("a")
	f.step()
	f.must(f.DeleteTopic("a"))
	f.queues.Close()
	f.openQueues()
	if f.config.Queues.Get("a", 0) == nil {
		t.Fatal("the queue files were removed before Remove")
	}
	f.restart(Plan{})
	f.wantQueue("a")
}
