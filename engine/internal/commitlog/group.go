package commitlog

import (
	"fmt"
	"runtime"
	"sync"
	"time"
)

// A group implements group commit by collecting the appends that wait for the next sync. An append
// joins only after it has written its record, so one sync covers all that joined before it began.
type group struct {
	mu   sync.Mutex
	next *round // guarded by mu; nil while nobody waits
	last *round // guarded by mu; set by close, and returned to all later callers
}

// A round is one sync together with the appends, its members, that are waiting for it.
type round struct {
	members int           // guarded by group.mu until the round is taken
	done    chan struct{} // closed when err is final
	err     error
	// woken is closed after done, or when the first member's timeout expires. Until then members
	// wait only on this channel, which saves a timer and a select for each of them.
	woken chan struct{}
	timer *time.Timer // closes woken on timeout; nil if the round has no members
}

func newRound() *round { return &round{done: make(chan struct{}), woken: make(chan struct{})} }

// join adds the caller, which has already appended its record, to the next round. All callers must
// use the same timeout.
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

// waiting returns the number of appends that are waiting for the next sync.
func (g *group) waiting() int {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.next == nil {
		return 0
	}
	return g.next.members
}

// wait blocks until the round's sync ends and returns its result, or ErrFlushTimeout after timeout.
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

// end records the result of the sync and wakes the round's members.
func (r *round) end(err error) {
	r.err = err
	close(r.done)
	if r.timer == nil || r.timer.Stop() {
		close(r.woken)
	}
}

// gather yields the CPU before a sync, so that the appenders woken by the previous sync can append
// again and join this one. Otherwise the first of them would get a sync to itself, and the rest
// would wait for two syncs. A timed wait instead of the yield made paced puts slower; see
// results/DECISIONS.md.
func (g *group) gather() {
	if g.waiting() > 0 {
		runtime.Gosched()
	}
}

// sync runs flush for the appends that are waiting and wakes them with its result. It returns the
// number of appends served, and does nothing if there are none.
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

// close completes all current and future waits with err, the result of the log's final flush.
func (g *group) close(err error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.last, g.next = g.next, nil
	if g.last == nil {
		g.last = newRound()
	}
	g.last.end(err)
}
