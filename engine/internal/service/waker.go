package service

// A Waker lets any goroutine notify a waiting Loop that there may be work. Notifications are merged
// while one is pending. Create a Waker with NewWaker.
type Waker struct{ ch chan struct{} }

// NewWaker returns a Waker with no pending notification.
func NewWaker() *Waker { return &Waker{ch: make(chan struct{}, 1)} }

// Wake notifies the waiter. It never blocks and is safe for concurrent use.
func (w *Waker) Wake() {
	select {
	case w.ch <- struct{}{}:
	default:
	}
}

// C returns the channel on which the single waiter receives notifications.
func (w *Waker) C() <-chan struct{} { return w.ch }
