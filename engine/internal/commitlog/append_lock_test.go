package commitlog

import (
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"commitlab/engine/internal/putwait"
)

func TestAppendLock_ExcludesAndServesTheOthersWhenSomeGiveUp(t *testing.T) {
	m := newAppendLock()
	if m.Lock(); m.lockBefore(&putwait.Deadline{Timeout: time.Millisecond}) {
		t.Fatal("acquired a lock that is held")
	}
	m.Unlock()
	var holders atomic.Int64
	var all sync.WaitGroup
	for n := range 8 {
		all.Go(func() {
			for i := range 200 {
				if n%2 == 0 {
					m.Lock()
				} else if !m.lockBefore(&putwait.Deadline{Timeout: time.Duration(i) * time.Microsecond}) {
					continue
				}
				if holders.Add(1) != 1 {
					t.Error("two goroutines hold the lock")
				}
				if i%20 == 0 {
					time.Sleep(starvedAfter)
				}
				holders.Add(-1)
				m.Unlock()
			}
		})
	}
	if all.Wait(); !m.TryLock() {
		t.Error("the lock is not free at the end")
	}
}

// A stall, such as a wait for the next file or a buffer, leaves a line of appends. Each one appends
// again at once, which must not delay those that are still waiting.
func TestAppendLock_ServesWaitersInTurnAfterAStall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const waiters = 20
		m := newAppendLock()
		m.Lock()
		var served, want []int
		var all sync.WaitGroup
		for n := range waiters {
			want = append(want, n)
			all.Go(func() {
				for range 3 {
					m.Lock()
					served = append(served, n)
					m.Unlock()
				}
			})
			synctest.Wait()
		}
		time.Sleep(2 * starvedAfter)
		m.Unlock()
		all.Wait()
		if !slices.Equal(served[:waiters], want) {
			t.Errorf("served in the order %v", served)
		}
	})
}
