package scenario

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	. "commitlab/engine"
	"commitlab/engine/internal/segment"
	"commitlab/engine/mmap"
	"commitlab/engine/mmap/mmaptest"
)

// awaitQueueEnd waits until queue 0 of a topic ends at the given offset.
func awaitQueueEnd(t *testing.T, s *Store, topic string, want int64) {
	t.Helper()
	eventually(t, "dispatch to topic "+topic, func() bool {
		_, end := s.QueueBounds(topic, 0)
		return end == want
	})
}

// The disk blocks a deletion in each of its slow phases. Other topics continue meanwhile, and a
// message that is put to the deleted topic arrives afterwards. Compare apache/kafka#636.
func TestDeleteTopic_DoesNotHoldUpOtherTopics(t *testing.T) {
	t.Parallel()
	for phase, ops := range map[string][]mmaptest.Op{
		"commitlog": {mmaptest.OpSync, mmaptest.OpSyncData},
		"gone":      {mmaptest.OpRemove},
	} {
		t.Run(phase, func(t *testing.T) {
			t.Parallel()
			disk := mmaptest.NewFaults(segment.OSDisk{}, mmap.OS)
			s := openStore(t, scratch(t), small(withSystem(Options{}, disk)))
			stopService(s, "flush")
			put(t, s, newMessage("gone", 0, "old"))
			awaitQueueEnd(t, s, "gone", 1)

			var blocked atomic.Bool
			gate := make(chan struct{})
			unblock := sync.OnceFunc(func() { close(gate) })
			defer unblock()
			disk.SetRule(func(op mmaptest.Op, path string) error {
				if slices.Contains(ops, op) && strings.Contains(path, phase) {
					blocked.Store(true)
					<-gate
				}
				return nil
			})
			deleted := make(chan error, 1)
			go func() { deleted <- s.DeleteTopic("gone") }()
			eventually(t, "the deletion reaches the disk", blocked.Load)

			put(t, s, newMessage("gone", 0, "new"))
			put(t, s, newMessage("other", 0, "passes"))
			awaitQueueEnd(t, s, "other", 1)
			if _, err := tryGet(s, "gone", 0, 1, 1, nil); err != nil {
				t.Errorf("get during the deletion: %v", err)
			}
			if phase == "gone" { // retention does not wait for the removal either
				if _, err := s.DeleteExpired(); err != nil {
					t.Error(err)
				}
			}

			unblock()
			if err := <-deleted; err != nil {
				t.Fatal(err)
			}
			dispatched(t, s)
			if _, got := queueBodies(t, s, "gone", 0); !slices.Equal(got, []string{"new"}) {
				t.Errorf("the topic has %q, want only the new message", got)
			}
		})
	}
}

// A queue of many files cannot create its next file. The dispatcher reads it in
// several steps, between which it serves the other queues. It does not read it again for a retry.
func TestQuarantine_ReadsALongQueueOnceAndInSteps(t *testing.T) {
	t.Parallel()
	const files = 40
	disk := mmaptest.NewFaults(segment.OSDisk{}, mmap.OS)
	s := openStore(t, scratch(t), small(withSystem(Options{FlushIntervalConsumeQueue: never}, disk)))
	for range files * 100 { // a queue file holds 100 entries
		put(t, s, newMessage("long", 0, "x"))
	}
	dispatched(t, s)
	stopService(s, "dispatch")
	if err := partsOf(s).QueueFlusher.SyncAll(); err != nil {
		t.Fatal(err)
	}
	var reads atomic.Int64
	disk.SetRule(func(op mmaptest.Op, path string) error {
		if op != mmaptest.OpMap || !strings.Contains(path, "long") {
			return nil
		}
		if filepath.Base(path) == segment.FileName(files*s.Options().ConsumeQueueFileBytes) {
			return os.ErrPermission
		}
		reads.Add(1)
		return nil
	})
	put(t, s, newMessage("long", 0, "needs a new file"))

	for now := time.Now(); ; {
		before := reads.Load()
		worked, err := partsOf(s).Dispatcher.Step(now)
		if n := reads.Load() - before; n > files/2 || err != nil {
			t.Errorf("one step read %d of %d files: %v", n, files, err)
		}
		if worked == 0 {
			break
		}
	}
	if n := reads.Swap(0); n < files/2 {
		t.Fatalf("the first attempt read only %d of %d files", n, files)
	}
	dispatchByHand(t, s)
	if n := reads.Load(); n > files/2 {
		t.Errorf("a retry read %d of %d files again", n, files)
	}
	if _, err := tryGet(s, "long", 0, files*100, 1, nil); !errors.Is(err, ErrDispatchBehind) {
		t.Errorf("get from the failing queue: %v, want ErrDispatchBehind", err)
	}

	// A file that is truncated between two attempts is still noticed.
	if err := os.Truncate(filepath.Join(partsOf(s).Queues.Get("long", 0).Dir(), segment.FileName(0)), 30); err != nil {
		t.Fatal(err)
	}
	disk.SetRule(nil)
	dispatchByHand(t, s)
	checkDerived(t, s)
}
