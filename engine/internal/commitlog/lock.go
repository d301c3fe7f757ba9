package commitlog

import (
	"sync/atomic"
	"time"

	"commitlab/engine/internal/segment"
)

const (
	// lockSpins attempts take about as long as a few appends, and much less than waking a goroutine.
	lockSpins = 2000
	// starvedAfter is how long new appends may overtake a waiting one.
	starvedAfter = time.Millisecond
)

// An appendLock is a mutex for which one can stop waiting. A plain channel would hand the lock to a
// sleeping goroutine, and so cost every contended append a wake-up. As with sync.Mutex, a running
// goroutine may instead overtake the waiting ones for a while.
type appendLock struct {
	held    atomic.Bool
	starved atomic.Bool   // the first waiter may no longer be overtaken
	asleep  atomic.Bool   // the first waiter needs a wake-up
	first   chan struct{} // holds the token of the first waiter; the others queue up here
	wake    chan struct{}
}

func newAppendLock() appendLock {
	return appendLock{first: make(chan struct{}, 1), wake: make(chan struct{}, 1)}
}

func (m *appendLock) take() bool { return !m.held.Load() && !m.held.Swap(true) }

// TryLock acquires the lock if that needs no wait.
func (m *appendLock) TryLock() bool { return !m.starved.Load() && m.take() }

// Lock acquires the lock, however long that takes.
func (m *appendLock) Lock() { m.lockBy(nil) }

// lockBy reports whether it has acquired the lock before a deadline.
func (m *appendLock) lockBy(d *segment.Deadline) bool {
	for range lockSpins {
		if m.TryLock() {
			return true
		}
	}
	began := time.Now()
	select {
	case m.first <- struct{}{}:
	case <-d.Done():
		return false
	}
	defer func() {
		m.starved.Store(false)
		m.asleep.Store(false)
		<-m.first
	}()
	for m.asleep.Store(true); !m.take(); m.asleep.Store(true) {
		m.starved.Store(time.Since(began) > starvedAfter)
		select {
		case <-m.wake:
		case <-d.Done():
			return false
		}
	}
	return true
}

// Unlock releases the lock.
func (m *appendLock) Unlock() {
	if m.held.Store(false); m.asleep.Load() && m.asleep.Swap(false) {
		select {
		case m.wake <- struct{}{}:
		default:
		}
	}
}
