package scenario

import (
	"sync/atomic"
	"time"
)

// milestones is a ring buffer of the latest commit log offsets that the dispatcher has reached,
// with the time of each. Only one goroutine may add to it, but any number may read.
type milestones struct {
	count atomic.Int64 // number of milestones ever added
	ring  [1 << 13]struct{ offset, at atomic.Int64 }
}

func (m *milestones) add(offset int64, at time.Duration) {
	n := m.count.Load()
	s := &m.ring[n%int64(len(m.ring))]
	s.offset.Store(offset)
	s.at.Store(int64(at))
	m.count.Store(n + 1)
}

// when returns the time at which the dispatcher reached a commit log offset, or false if it has not
// reached it yet. seen is the caller's cursor, and offsets must not decrease between calls that
// share it. If the matching milestone has been overwritten, the oldest remaining one is used.
func (m *milestones) when(offset int64, seen *int64) (at time.Duration, ok bool) {
	for *seen < m.count.Load() {
		s := &m.ring[*seen%int64(len(m.ring))]
		passed, at := s.offset.Load(), s.at.Load()
		if oldest := m.count.Load() + 1 - int64(len(m.ring)); *seen < oldest { // the slot may have been overwritten
			*seen = oldest
			continue
		}
		if passed >= offset {
			return time.Duration(at), true
		}
		*seen++
	}
	return 0, false
}
