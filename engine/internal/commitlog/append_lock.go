package commitlog

import (
	"sync/atomic"
	"time"

	"commitlab/engine/internal/segment"
	"commitlab/engine/internal/waits"
)

const (
	// lockSpins attempts take about as long as a few appends, and much less than waking a
	// goroutine.
	lockSpins = 2000
	// starvedAfter is how long new appends may overtake a waiting one.
	starvedAfter = time.Millisecond
)

// An appendLock is a mutex for which one can stop waiting. A plain channel would hand the lock to a
// sleeping goroutine, and so cost every contended append a wake-up. As with sync.Mutex, a running
// goroutine may instead overtake the waiting ones for a while. After a stall, such as a wait for
// the next file or for a buffer, all those that have waited through it are served first.
type appendLock struct {
	held    atomic.Bool
	starved atomic.Bool // the first waiter may no longer be overtaken
	asleep  atomic.Bool // the first waiter needs a wake-up
	line    *waits.Line
	wake    chan struct{}
}

func newAppendLock() appendLock {
	return appendLock{line: waits.NewLine(), wake: make(chan struct{}, 1)}
}

// take acquires the lock if it is free, regardless of who waits. The load spares a busy lock a
// write.
func (m *appendLock) take() bool { return !m.held.Load() && !m.held.Swap(true) }

// TryLock acquires the lock if that needs no wait.
func (m *appendLock) TryLock() bool { return !m.starved.Load() && !m.line.Reserved() && m.take() }

// Lock acquires the lock, however long that takes.
func (m *appendLock) Lock() { m.lockBy(nil) }

// lockBy reports whether it has acquired the lock before a deadline.
func (m *appendLock) lockBy(d *segment.Deadline) bool {
	for i := 0; i < lockSpins && !m.line.Reserved(); i++ {
		if m.TryLock() {
			return true
		}
	}
	began := time.Now()
	defer d.Waited(waits.Lock, began)
	if !m.line.Join(d.Done()) {
		return false
	}
	defer m.line.Leave()
	return m.lockAsFirst(began, d)
}

// lockAsFirst is lockBy for the first in the line, whose wait began at the given time.
func (m *appendLock) lockAsFirst(began time.Time, d *segment.Deadline) bool {
	defer m.starved.Store(false)
	defer m.asleep.Store(false)
	firstSince := time.Now()
	for expired := false; !expired; {
		m.asleep.Store(true)
		if m.take() {
			return true
		}
		m.starved.Store(time.Since(began) > starvedAfter)
		select {
		case <-m.wake:
		case <-d.Done():
			expired = true
		}
		stalled := time.Since(firstSince) > starvedAfter
		if stalled {
			m.line.Reserve()
		}
	}
	return false
}

// Unlock releases the lock.
func (m *appendLock) Unlock() {
	m.held.Store(false)
	if m.takeSleeper() {
		select {
		case m.wake <- struct{}{}:
		default:
		}
	}
}

// takeSleeper reports whether the caller must wake the first waiter.
func (m *appendLock) takeSleeper() bool { return m.asleep.Load() && m.asleep.Swap(false) }
