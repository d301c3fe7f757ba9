package engine

import (
	"sync/atomic"
	"time"

	"commitlab/engine/internal/segment"
)

// The first waiting put checks whether it may continue after each further sixteenth of its wait,
// within these limits.
const shortestPoll, longestPoll = 200 * time.Microsecond, 100 * time.Millisecond

// backPressure makes puts wait while the store's background work lags too far behind them. It is
// safe for concurrent use.
type backPressure struct {
	store *Store
	// freeTo is the log offset below which the backlog cannot exceed its bound. It spares most puts
	// from reading watermarks that other CPUs write.
	freeTo atomic.Int64
	first  chan struct{} // holds a token for the waiting put that polls; the others queue up here
}

func newBackPressure(s *Store) *backPressure {
	return &backPressure{store: s, first: make(chan struct{}, 1)}
}

// laggard returns what puts must wait for, or "".
func (b *backPressure) laggard() string {
	s := b.store
	if s.log.Size() > s.cleaner.allowed.Load() {
		s.wakers.cleaner.Wake()
		return "the deletion of a file, to meet maxLogBytes"
	}
	end := s.log.Appended()
	if end < b.freeTo.Load() {
		return ""
	}
	backlog, name := end-s.log.Flushed(), "the flush of earlier messages"
	if s.dispatch != nil && s.dispatch.Backlog() > backlog {
		backlog, name = s.dispatch.Backlog(), "the dispatch of earlier messages"
	}
	if room := s.log.MaxBacklog() - backlog; room > 0 {
		b.freeTo.Store(end + room)
		return ""
	}
	return name
}

// wait returns when a put may continue, or fails with ErrOverloaded or ErrClosing.
func (b *backPressure) wait(d *segment.Deadline) error {
	if laggard := b.laggard(); laggard != "" {
		return b.waitFor(laggard, d)
	}
	return nil
}

func (b *backPressure) waitFor(laggard string, d *segment.Deadline) error {
	var poll <-chan time.Time
	for began := time.Now(); laggard != "" && b.store.log.Failure() == nil; laggard = b.laggard() { // the append reports a failure
		select {
		case b.first <- struct{}{}:
			defer func() { <-b.first }()
		case <-poll:
		case <-b.store.closing:
			return ErrClosing
		case <-d.Done():
			return d.Err(laggard)
		}
		poll = time.After(min(max(time.Since(began)/16, shortestPoll), longestPoll))
	}
	return nil
}
