package scenario

import (
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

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

			put(t, s, newMessage("other", 0, "passes"))
			put(t, s, newMessage("gone", 0, "new"))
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
