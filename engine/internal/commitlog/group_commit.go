package commitlog

import (
	"context"
	"fmt"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"commitlab/engine/internal/putwait"
)

// A group implements group commit by collecting the appends that wait for the next sync. An append
// joins only after it has written its record, so one sync covers all that joined before it began.
type group struct {
	mu         sync.Mutex
	nextRound  *round // guarded by mu; nil while nobody waits
	finalRound *round // guarded by mu; set by close, and returned to all later callers

	lastStarted atomic.Pointer[round] // the round whose sync began last
}

// A round is one group commit: a single sync and the appends that are waiting for it.
type round struct {
	members      int           // guarded by group.mu until the round is taken
	done         chan struct{} // closed when err is final
	err          error
	stillWaiting atomic.Int64 // members that have not called leave
	// doneOrTimedOut is closed when the sync finishes or the first waiter's timeout expires.
	// Waiting appends block on this one channel, so they need not each create a timer.
	doneOrTimedOut chan struct{}
	timer          *time.Timer // closes doneOrTimedOut; nil if the round has no members
}

func newRound() *round { return &round{done: make(chan struct{}), doneOrTimedOut: make(chan struct{})} }

// join registers the caller as waiting for the next sync and returns that pending group commit. The
// caller must already have appended its record. All callers must use the same timeout.
func (g *group) join(timeout time.Duration) *round {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.finalRound != nil { // the log has had its final flush
		return g.finalRound
	}
	if g.nextRound == nil { // the first member starts the round and its shared timeout
		r := newRound()
		r.timer = time.AfterFunc(timeout, func() { close(r.doneOrTimedOut) })
		g.nextRound = r
	}
	g.nextRound.members++
	g.nextRound.stillWaiting.Add(1)
	return g.nextRound
}

// leave records that a member has stopped waiting, and reports whether it was the last one.
func (r *round) leave() bool { return r.stillWaiting.Add(-1) == 0 }

// previousMembersLeft reports whether all members of the previous group commit have stopped
// waiting.
//
// Delaying the next sync until then lets the same writers join it with their next appends.
// Otherwise the writers would split into smaller groups that take turns. The delay is short,
// because their goroutines are already runnable.
func (g *group) previousMembersLeft() bool {
	r := g.lastStarted.Load()
	return r == nil || r.stillWaiting.Load() == 0
}

// waiterCount returns the number of appends that are waiting for the next sync.
func (g *group) waiterCount() int {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.nextRound == nil {
		return 0
	}
	return g.nextRound.members
}

// wait blocks until the sync of this group commit ends and returns its result. It returns
// ErrFlushTimeout if the timeout expires first.
//
// To save timers, all waiting appends share the timer of the first one. A caller creates its own
// only if that shared timer fires.
func (r *round) wait(timeout time.Duration) error {
	start := time.Now()
	<-r.doneOrTimedOut
	select {
	case <-r.done:
		return r.err
	default:
	}
	// The timeout of the first member has expired, but the caller may have joined later.
	timer := time.NewTimer(timeout - time.Since(start))
	defer timer.Stop()
	select {
	case <-r.done:
		return r.err
	case <-timer.C:
		return fmt.Errorf("%w (%v)", ErrFlushTimeout, timeout)
	}
}

// waitContext is like wait, but lasts until ctx ends.
func (r *round) waitContext(ctx context.Context) error {
	select {
	case <-r.done:
		return r.err
	case <-ctx.Done():
		return fmt.Errorf("%w: %w", ErrFlushTimeout, putwait.ContextErr(ctx))
	}
}

// end records the result of the sync and wakes the appends that are waiting for it.
func (r *round) end(err error) {
	r.err = err
	close(r.done)
	// The timer also closes doneOrTimedOut when it fires, and a second close would panic.
	closedByTimer := r.timer != nil && !r.timer.Stop()
	if !closedByTimer {
		close(r.doneOrTimedOut)
	}
}

// yieldToWriters yields the CPU once if a group commit is pending, so that more writers can join
// it. As in RocketMQ, there is no timed wait: sleeping here increased put latency.
func (g *group) yieldToWriters() {
	if g.waiterCount() > 0 {
		runtime.Gosched()
	}
}

// sync performs one group commit. It calls the flush function once and passes the result to all
// waiting appends. It returns the number of those appends, and does nothing if there are none.
func (g *group) sync(flush func() error) (members int, err error) {
	g.mu.Lock()
	r := g.nextRound
	g.nextRound = nil
	g.mu.Unlock()
	if r == nil {
		return 0, nil
	}
	g.lastStarted.Store(r)
	err = flush()
	r.end(err)
	return r.members, err
}

// close completes all current and future waits with err, the result of the log's final flush.
func (g *group) close(err error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.finalRound = g.nextRound
	g.nextRound = nil
	if g.finalRound == nil { // nobody is waiting, but later callers need the result
		g.finalRound = newRound()
	}
	g.finalRound.end(err)
}
