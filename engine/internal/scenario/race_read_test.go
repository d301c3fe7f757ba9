package scenario

import (
	"errors"
	"fmt"
	"runtime"
	"sync"
	"testing"
	"time"

	. "commitlab/engine"
	"commitlab/engine/internal/consumequeue"
)

// Concurrent puts, reads of every kind and Close cause no data race and no wrong result while log,
// queue and index files roll. The heap mapper makes their memory visible to the race detector.
func TestReads_AreSafeDuringPutDispatchAndClose(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	for _, o := range []Options{{}, {Flush: FlushSync}, {SyncPath: "pwrite"}} {
		o.DelayLevels = "0s 1h"
		o.ConsumeQueueFileBytes, o.IndexSlots, o.IndexItems = 7*consumequeue.EntryBytes, 5, 30
		o.FlushIntervalConsumeQueue = 3 * time.Millisecond
		s := openStore(t, scratch(t), newSeam(t).options(o))
		const writers, messages = 2, 250
		var writing, reading sync.WaitGroup
		for w := range writers {
			writing.Go(func() {
				for i := range messages {
					m := keyedMessage("t", fmt.Sprintf("U%d-%d", w, i), "hot", fmt.Sprintf("%d of %d", i, w))
					m.QueueID = int32(w)
					m.Properties = append(m.Properties, "WAIT\x01false\x02"...)
					if i%50 == 49 {
						m.Properties = append(m.Properties, "DELAY\x011\x02"...)
					}
					if _, err := s.Put(m); err != nil {
						t.Error(err)
						return
					}
				}
			})
		}
		reader := func(read func(i int) error) {
			reading.Go(func() {
				for i := 0; ; i++ {
					if err := read(i); errors.Is(err, ErrClosing) {
						return
					} else if err != nil {
						t.Error(err)
						return
					}
					runtime.Gosched() // let the writers and the store's services run
				}
			})
		}
		var result [2]GetResult
		for id := range 2 {
			at := int64(0)
			reader(func(int) error { // repeatedly reads its queue to the end
				r := &result[id]
				if err := s.Get(r, "t", int32(id), at, 5, nil); err != nil {
					return err
				}
				for i := range r.Messages {
					if v := &r.Messages[i]; v.QueueOffset != at+int64(i) || v.QueueID != int32(id) {
						return fmt.Errorf("queue %d at %d: got %d of queue %d", id, at, v.QueueOffset, v.QueueID)
					}
				}
				at = r.Next
				if r.Status != Found {
					at = 0
				}
				r.Release()
				return nil
			})
		}
		var found QueryResult
		reader(func(i int) (err error) {
			key := fmt.Sprintf("U%d-%d", i%writers, i%messages)
			if i%3 == 0 {
				key = "hot"
			}
			err = s.Query(&found, Query{Topic: "t", Key: key, Limit: 20})
			views := found.Messages
			for i := range views {
				if v := &views[i]; !v.Properties.HasKey(key) || i > 0 && v.PhysicalOffset >= views[i-1].PhysicalOffset {
					wrong := fmt.Errorf("query %s: record at %d with %q", key, v.PhysicalOffset, v.Properties)
					err = errors.Join(err, wrong)
				}
			}
			found.Release()
			return err
		})
		reader(func(i int) error {
			_, err := s.OffsetByTime("t", int32(i%2), time.Now().UnixMilli(), Bound(i%2))
			if snap := s.Snapshot(); snap.DispatchedOffset > snap.CommitLog.CommittedOffset {
				return fmt.Errorf("dispatched %d, committed %d", snap.DispatchedOffset, snap.CommitLog.CommittedOffset)
			}
			return err
		})
		writing.Wait()
		for id := range int32(2) { // wait for the delayed messages too
			if err := s.Wait(t.Context(), "t", id, messages-1); err != nil {
				t.Fatal(err)
			}
		}
		if err := s.Close(); err != nil {
			t.Error(err)
		}
		reading.Wait()
		again := openStore(t, dirOf(s), s.Options())
		if first, next := again.QueueBounds("t", 0); first != 0 || next != messages {
			t.Errorf("queue is [%d, %d), want [0, %d)", first, next, messages)
		}
	}
}
