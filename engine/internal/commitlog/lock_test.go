package commitlog

import (
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"commitlab/engine/internal/segment"
)

func TestAppendLock_ExcludesAndServesTheOthersWhenSomeGiveUp(t *testing.T) {
	m := newAppendLock()
	if m.Lock(); m.lockBy(&segment.Deadline{Timeout: time.Millisecond}) {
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
				} else if !m.lockBy(&segment.Deadline{Timeout: time.Duration(i) * time.Microsecond}) {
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
