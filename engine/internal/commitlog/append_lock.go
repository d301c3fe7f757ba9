package commitlog

import (
	"math"
	"sync/atomic"
	"time"

	"commitlab/engine/internal/putwait"
)

const (
	// lockSpins attempts take about as long as a few appends, and much less than waking a
	// goroutine.
	lockSpins = 2000
	// starvedAfter is how long new appends may overtake a waiting one.
	starvedAfter = time.Millisecond

	lockFree, lockUntimed = 0, math.MaxInt64
)

// An appendLock is a mutex for which one can stop waiting. A plain channel would hand the lock to a
// sleeping goroutine, and so cost every contended append a wake-up. As with sync.Mutex, a running
// goroutine may instead overtake the waiting ones for a while. After a stall, such as a wait for
// the next file or for a buffer, all those that have waited through it are served first.
type appendLock struct {
	heldSince      atomic.Int64 // lockFree, lockUntimed, or the argument of startTiming
	firstIsStarved atomic.Bool  // the first waiter may no longer be overtaken
	firstIsAsleep  atomic.Bool  // the first waiter needs a wake-up
	line           *putwait.Line
	wake           chan struct{}
}

func newAppendLock() appendLock {
	return appendLock{line: putwait.NewLine(), wake: make(chan struct{}, 1)}
}

// acquireIfFree acquires the lock if it is free, even if other goroutines are waiting. Loading
// before swapping avoids a write to the cache line of a held lock.
func (m *appendLock) acquireIfFree() bool {
	return m.heldSince.Load() == lockFree && m.heldSince.CompareAndSwap(lockFree, lockUntimed)
}

// startTiming is called by the holder of the lock. It starts the time that heldFor returns.
func (m *appendLock) startTiming(now time.Duration) { m.heldSince.Store(max(int64(now), lockFree+1)) }

// heldFor returns the time since the current holder has called startTiming, or 0 without such a call.
func (m *appendLock) heldFor(now time.Duration) time.Duration {
	if since := m.heldSince.Load(); since != lockFree {
		return max(now-time.Duration(since), 0)
	}
	return 0
}

// TryLock acquires the lock if it is free and no waiting goroutine has priority.
func (m *appendLock) TryLock() bool {
	return !m.firstIsStarved.Load() && !m.line.Reserved() && m.acquireIfFree()
}

// Lock acquires the lock, however long that takes.
func (m *appendLock) Lock() { m.lockBefore(nil) }

// lockBefore acquires the lock, or returns false if the deadline passes first. It spins briefly,
// and then joins the line of waiting goroutines.
func (m *appendLock) lockBefore(d *putwait.Deadline) bool {
	// Spinning is useless while the lock is reserved for the goroutines in the line.
	for i := 0; i < lockSpins && !m.line.Reserved(); i++ {
		if m.TryLock() {
			return true
		}
	}
	began := time.Now()
	defer d.RecordWait(putwait.Lock, began)
	if !m.line.Join(d.Done()) {
		return false
	}
	defer m.line.Leave()
	return m.lockAsFirst(began, d)
}

// lockAsFirst acquires the lock for the goroutine at the front of the line, sleeping between
// attempts. It returns false if the deadline passes. waitStart is when the goroutine joined the
// line.
//
// New arrivals may take the lock first, but two rules limit that:
//
//   - When this goroutine has waited for starvedAfter in total, no new arrival may overtake it.
//   - When it has waited for starvedAfter at the front, no new arrival may overtake any goroutine
//     that is in the line at that time.
func (m *appendLock) lockAsFirst(waitStart time.Time, d *putwait.Deadline) bool {
	defer m.firstIsStarved.Store(false)
	defer m.firstIsAsleep.Store(false)
	becameFirstAt := time.Now()
	for expired := false; !expired; {
		m.firstIsAsleep.Store(true) // before the attempt, so that no Unlock is missed
		if m.acquireIfFree() {
			return true
		}
		m.firstIsStarved.Store(time.Since(waitStart) > starvedAfter)
		select {
		case <-m.wake:
		case <-d.Done():
			expired = true // return only after the check below, which helps the remaining waiters
		}
		stalled := time.Since(becameFirstAt) > starvedAfter
		if stalled {
			m.line.Reserve() // give priority to all goroutines that are now in the line
		}
	}
	return false
}

// Unlock releases the lock, and wakes the first waiter if it is asleep.
func (m *appendLock) Unlock() {
	m.heldSince.Store(lockFree)
	if m.claimWakeUp() {
		select {
		case m.wake <- struct{}{}:
		default: // a wake-up is already pending
		}
	}
}

// claimWakeUp clears firstIsAsleep and reports whether it was set. If so, the caller must wake
// the first waiter.
func (m *appendLock) claimWakeUp() bool { return m.firstIsAsleep.Load() && m.firstIsAsleep.Swap(false) }
