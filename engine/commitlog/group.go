package commitlog

import (
	"fmt"
	"sync"
	"time"
)

// A group gathers appends that wait for the next sync. One sync covers all
// that joined before it began: each had appended before it joined.
type group struct {
	mu      sync.Mutex
	next    *round // guarded by mu; nil while nobody waits
	last    *round // guarded by mu; the outcome for all, once the group is closed
	awaited int    // guarded by mu; members of next that gather waits for, 0 if it does not

	gathered chan struct{} // gets a token from the last of those awaited

	previous groupSync // used only by the caller of gather and sync
}

func newGroup() *group {
	return &group{gathered: make(chan struct{}, 1)}
}

// A groupSync describes the last group sync, for how long the next one waits.
type groupSync struct {
	members int // how many it served
	joined  int // how many joined the next one meanwhile
	took    time.Duration
	end     time.Time
}

// patience is how long the next sync, which could begin now, waits for the members
// of this one to come back: not at all when it ended longer ago than it took. Where
// hardly any joined while it went on, the same goroutines append again and again:
// they all come back, and it pays to wait for as long as the sync took. Where as many
// joined, appends come by a clock of their own, and the wait is short.
func (s *groupSync) patience(now time.Time) time.Duration {
	switch {
	case now.Sub(s.end) > s.took:
		return 0
	case 2*s.joined >= s.members:
		return min(s.took/4, mostPatience)
	}
	return min(s.took, mostPatience)
}

// mostPatience bounds the wait after a sync that stalled.
const mostPatience = time.Millisecond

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
	if g.next.members == g.awaited {
		g.awaited = 0
		g.gathered <- struct{}{}
	}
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

// sync takes the waiting round, runs flush for it and wakes its members with
// the outcome. It returns how many they were.
func (g *group) sync(flush func() error) (members int, err error) {
	if g.waiting() == 0 {
		return 0, nil
	}
	g.mu.Lock()
	r := g.next
	g.next = nil
	g.mu.Unlock()
	start := time.Now()
	err = flush()
	end := time.Now()
	g.previous = groupSync{members: r.members, joined: g.waiting(), took: end.Sub(start), end: end}
	r.end(err)
	return r.members, err
}

// gather, before a sync, waits a moment for appends that are about to join: the members of the
// last round, which were just woken and may come back, and those that joined while it was
// synced. Without it the first few to come back would have a sync
// of their own, and the others would wait for it and for the next. It sleeps, so
// that they have every processor to themselves; the last of them wakes it.
func (g *group) gather() {
	if g.waiting() == 0 {
		return
	}
	limit := g.previous.patience(time.Now())
	if limit == 0 || !g.await(g.previous.members+g.previous.joined) {
		return
	}
	timer := time.NewTimer(limit)
	defer timer.Stop()
	select {
	case <-g.gathered:
	case <-timer.C:
		if !g.await(0) {
			<-g.gathered
		}
	}
}

// await asks for a token once the round to come has this number of members, and
// reports whether it has fewer. With 0 it takes the request back; false means then that
// the token was just sent.
func (g *group) await(members int) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	if members == 0 {
		pending := g.awaited != 0
		g.awaited = 0
		return pending
	}
	if g.next.members >= members {
		return false
	}
	g.awaited = members
	return true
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
