package service

import "sync/atomic"

// A Waker lets any goroutine notify a waiting Loop that there may be work. Notifications are merged
// while one is pending. Create a Waker with NewWaker.
type Waker struct {
	ch   chan struct{}
	idle atomic.Bool // the loop sleeps for longer than its interval
}

// NewWaker returns a Waker with no pending notification.
func NewWaker() *Waker { return &Waker{ch: make(chan struct{}, 1)} }

// Wake notifies the waiter. It never blocks and is safe for concurrent use.
func (w *Waker) Wake() {
	select {
	case w.ch <- struct{}{}:
	default:
	}
}

// WakeIfIdle wakes the loop only if it is in a long sleep because it expects no work; see
// Options.Idle. Otherwise the loop finds the work by itself, and the call costs one atomic load.
// Call it after the new work has become visible to the service.
func (w *Waker) WakeIfIdle() {
	if !w.idle.Load() {
		return
	}
	wasIdle := w.idle.Swap(false) // of several concurrent callers, only one wakes the loop
	if wasIdle {
		w.Wake()
	}
}

// C returns the channel on which the single waiter receives notifications.
func (w *Waker) C() <-chan struct{} { return w.ch }
