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

// A round is one group commit: a single sync and the appends that are waiting for it.
type round struct {
	members int           // guarded by group.mu until the round is taken
	done    chan struct{} // closed when err is final
	err     error
	// woken is closed when the sync finishes or the first waiter's timeout expires. Waiting appends
	// block on this one channel, so they need not each create a timer.
	woken chan struct{}
	timer *time.Timer // closes woken on timeout; nil if the round has no members
}

func newRound() *round { return &round{done: make(chan struct{}), woken: make(chan struct{})} }

// join registers the caller as waiting for the next sync and returns that pending group commit. The
// caller must already have appended its record. All callers must use the same timeout.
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

// wait blocks until the sync of this group commit ends and returns its result. It returns
// ErrFlushTimeout if the timeout expires first.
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

// end records the result of the sync and wakes the appends that are waiting for it.
func (r *round) end(err error) {
	r.err = err
	close(r.done)
	if r.timer == nil || r.timer.Stop() {
		close(r.woken)
	}
}

// gather yields the CPU before a sync, so that the writers woken by the previous sync can append
// again and share this one. Otherwise the first writer would get a sync to itself, and the rest
// would wait for two syncs. Sleeping instead of yielding increased put latency at a fixed request
// rate; see results/DECISIONS.md.
func (g *group) gather() {
	if g.waiting() > 0 {
		runtime.Gosched()
	}
}

// sync performs one group commit. It calls the flush function once and passes the result to all
// waiting appends. It returns the number of those appends, and does nothing if there are none.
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
