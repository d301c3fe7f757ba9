package commitlog

import (
	"fmt"
	"runtime"
	"sync"
	"time"
)

// A group holds the appends that wait for the next sync. One sync covers all
// that joined before it began: each had appended before it joined.
type group struct {
	mu   sync.Mutex
	next *round // guarded by mu; nil while nobody waits
	last *round // guarded by mu; the outcome for all, once the group is closed
}

// A round is one sync and the appends that wait for it.
type round struct {
	members int           // guarded by group.mu until the round is taken
	done    chan struct{} // closed when err is final
	err     error
	// woken is closed after done, or when the first member's time is up. Until then members
	// wait for it alone, and need no timer and no select each.
	woken chan struct{}
	timer *time.Timer // closes woken; nil in a round that nobody has joined
}

func newRound() *round { return &round{done: make(chan struct{}), woken: make(chan struct{})} }

// join makes the caller, who has appended, a member of the next round. All callers
// have the same timeout.
func (g *group) join(timeout time.Duration) *round {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.last != nil {
		return g.last
	}
	if g.next == nil {
		r := newRound()
		r.timer = time.AfterFunc(timeout, func() { close(r.woken) })
		g.next = r
	}
	g.next.members++
	return g.next
}

// waiting is the number of members of the round to come.
func (g *group) waiting() int {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.next == nil {
		return 0
	}
	return g.next.members
}

// wait returns the result of the sync of the round, or ErrFlushTimeout.
func (r *round) wait(timeout time.Duration) error {
	start := time.Now()
	<-r.woken
	select {
	case <-r.done:
		return r.err
	default:
	}
	timer := time.NewTimer(timeout - time.Since(start))
	defer timer.Stop()
	select {
	case <-r.done:
		return r.err
	case <-timer.C:
		return fmt.Errorf("%w (%v)", ErrFlushTimeout, timeout)
	}
}

// end wakes the members with the result of the sync.
func (r *round) end(err error) {
	r.err = err
	close(r.done)
	if r.timer == nil || r.timer.Stop() {
		close(r.woken)
	}
}

// gather lets the goroutines that are ready run before a sync begins. The members of the last round
// are among them: otherwise the first to append again would have a sync of its own, and the others
// would wait for that and for the next.
//
// Note: a timed wait for them made paced puts slower (results/DECISIONS.md).
func (g *group) gather() {
	if g.waiting() > 0 {
		runtime.Gosched()
	}
}

// sync takes the waiting round, runs flush for it and wakes its members with
// the outcome. It returns how many they were.
func (g *group) sync(flush func() error) (members int, err error) {
	g.mu.Lock()
	r := g.next
	g.next = nil
	g.mu.Unlock()
	if r == nil {
		return 0, nil
	}
	err = flush()
	r.end(err)
	return r.members, err
}

// close ends the waits, and all that begin later, with the result of the final
// flush. No sync follows.
func (g *group) close(err error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.last, g.next = g.next, nil
	if g.last == nil {
		g.last = newRound()
	}
	g.last.end(err)
}
