package audit_test

import (
	"fmt"
	"log/slog"
	"runtime"
	"testing"

	"commitlab/engine"
	"commitlab/engine/audit"
	"commitlab/engine/fsutil/dirtest"
	"commitlab/engine/internal/index"
	"commitlab/engine/message"
)

// writeTopics creates and closes a store with one message in each of the topics t0, t1 and so on.
// Its queue files have the default size.
func writeTopics(t *testing.T, topics int) string {
	t.Helper()
	dir := dirtest.Scratch(t)
	s, err := engine.Open(dir, engine.Options{
		Logger:             slog.New(slog.DiscardHandler),
		CommitLogFileBytes: 16 << 10,
		DiskWarningPercent: 100,
	})
	if err != nil {
		t.Fatal(err)
	}
	for i := range topics {
		if _, err := s.Put(&message.Message{Topic: fmt.Sprint("t", i)}); err != nil {
			t.Fatal(err)
		}
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	return dir
}

// bytesToVerify returns how much memory Verify allocates for a store, which must be clean.
func bytesToVerify(t *testing.T, dir string, o audit.Options) int64 {
	t.Helper()
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	r, err := audit.Verify(t.Context(), dir, o)
	runtime.ReadMemStats(&after)
	if err != nil || !r.Clean() {
		t.Fatalf("got %+v, %v", r, err)
	}
	return int64(after.TotalAlloc - before.TotalAlloc)
}

func TestVerify_DoesNotHoldAnIndexFileInMemory(t *testing.T) {
	layout := index.Layout{Slots: 50_000, Items: 1_000_000} // the slots take more than one read
	got := bytesToVerify(t, write(t, 300, layout), audit.Options{IndexSlots: layout.Slots, IndexItems: layout.Items})
	if got > layout.FileBytes()/4 {
		t.Errorf("allocated %d bytes for an index file of %d", got, layout.FileBytes())
	}
}

func TestVerify_NeedsLittleMemoryForAShortQueue(t *testing.T) {
	const queues = 20
	one := bytesToVerify(t, writeTopics(t, 1), audit.Options{})
	many := bytesToVerify(t, writeTopics(t, 1+queues), audit.Options{})
	if perQueue := (many - one) / queues; perQueue > 24<<10 {
		t.Errorf("allocated %d bytes for each queue of one message", perQueue)
	}
}

func TestQuery_ListsNoFilesOfOtherTopics(t *testing.T) {
	const otherTopics = 20
	allocations := func(dir string) float64 {
		return testing.AllocsPerRun(3, func() {
			err := audit.Query{Topic: "t0"}.ByOffset(t.Context(), dir, 0, 0, func(fmt.Stringer) error { return nil })
			if err != nil {
				t.Fatal(err)
			}
		})
	}
	alone, amongOthers := allocations(writeTopics(t, 1)), allocations(writeTopics(t, 1+otherTopics))
	if perTopic := (amongOthers - alone) / otherTopics; perTopic > 10 { // its name is still read
		t.Errorf("%v allocations for each other topic", perTopic)
	}
}
