package engine

import (
	"fmt"
	"time"
)

// pressurePoll is how often the first waiting put checks whether it may continue.
const pressurePoll = 200 * time.Microsecond

// backPressure makes puts wait while the store's background work lags too far behind them. It is
// safe for concurrent use.
type backPressure struct {
	store *Store
	first chan struct{} // holds a token for the waiting put that polls; the others queue up here
}

func newBackPressure(s *Store) *backPressure {
	return &backPressure{store: s, first: make(chan struct{}, 1)}
}

// cause returns the reason why puts must wait, or "". It wakes the service that they wait for.
func (b *backPressure) cause() string {
	if s := b.store; s.log.Size() > s.cleaner.allowed.Load() {
		s.wakers.cleaner.Wake()
		return "the commit log exceeds maxLogBytes until its oldest file is deleted"
	}
	return ""
}

// wait returns when a put may continue, or fails with ErrPageCacheBusy or ErrClosing.
func (b *backPressure) wait() error {
	cause := b.cause()
	if cause == "" {
		return nil
	}
	timeout := time.After(b.store.opt.PageCacheBusyTimeout)
	var poll <-chan time.Time
	for ; cause != ""; cause = b.cause() {
		select {
		case b.first <- struct{}{}:
			defer func() { <-b.first }()
		case <-poll:
		case <-b.store.closing:
			return ErrClosing
		case <-timeout:
			return fmt.Errorf("%w: %s", ErrPageCacheBusy, cause)
		}
		poll = time.After(pressurePoll)
	}
	return nil
}
