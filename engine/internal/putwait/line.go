package putwait

import "sync/atomic"

// A Line is a first-in, first-out queue of goroutines that wait for one resource. Only the first
// one competes for the resource.
//
// A newcomer may take a free resource without joining the line, unless the line is reserved. The
// first waiter reserves it when the resource is scarce. A reservation covers those who are in the
// line at that moment, and ends when they have left.
//
// Note: if newcomers had to join whenever somebody waits, busy writers would never let the line
// become empty. Each put would then pay for a wake-up long after the overload (a lock convoy).
type Line struct {
	first  chan struct{} // holds the token of the first waiter; the others block on it in order
	length atomic.Int64

	// Only the first waiter writes these fields.
	reserved     atomic.Bool
	reservations atomic.Int64 // number of calls of Reserve
}

// NewLine returns an empty line.
func NewLine() *Line { return &Line{first: make(chan struct{}, 1)} }

// Reserved reports whether a newcomer must join the line even if the resource is free.
func (l *Line) Reserved() bool { return l.reserved.Load() && l.length.Load() > 0 }

// Join waits until the caller is first in the line. The caller must then call Leave. Join returns
// false if done, which may be nil, is closed before that.
func (l *Line) Join(done <-chan struct{}) bool {
	reservationsAtJoin := l.reservations.Load()
	l.length.Add(1)
	select {
	case l.first <- struct{}{}: // the channel has one slot, which Leave frees
	case <-done:
		l.length.Add(-1)
		return false
	}
	// A reservation protects the waiters that were in the line when Reserve was called. If the
	// caller joined later and is now first, all protected waiters have left: end the reservation.
	joinedAfterReservation := l.reservations.Load() == reservationsAtJoin
	if joinedAfterReservation {
		l.reserved.Store(false)
	}
	return true
}

// Reserve keeps newcomers from overtaking the goroutines that are in the line now. Only the first
// waiter may call it.
func (l *Line) Reserve() {
	l.reservations.Add(1)
	l.reserved.Store(true)
}

// Leave removes the first waiter from the line.
func (l *Line) Leave() {
	l.length.Add(-1)
	<-l.first
}
