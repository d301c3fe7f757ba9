package engine

import (
	"cmp"
	"math"
	"sync/atomic"
	"time"

	"commitlab/engine/internal/segment"
	"commitlab/engine/internal/waits"
)

// The first waiting put checks whether it may continue after each further sixteenth of its wait,
// within these limits.
const shortestPoll, longestPoll = 200 * time.Microsecond, 100 * time.Millisecond

// The dispatch backlog is at most the volume divided by this number. Its queue entries and index
// items have no blocks yet, and must fit in the margin above DiskWarningPercent.
const undispatchedShare = 128

// backPressure makes puts wait while the store's background work lags too far behind them. It is
// safe for concurrent use.
type backPressure struct {
	store *Store
	// maxUndispatched is the bound that the volume sets for the dispatch backlog, in bytes.
	maxUndispatched int64
	// freeTo is the log offset below which the backlog cannot exceed its bound. It spares most puts
	// from reading watermarks that other CPUs write.
	freeTo atomic.Int64
	line   *waits.Line  // the waiting puts, of which the first one polls
	cause  atomic.Int64 // the waits.Cause that has last held up a put
}

func newBackPressure(s *Store) *backPressure {
	bound := cmp.Or(volumeOf(s.dir).Capacity/undispatchedShare, math.MaxInt64)
	return &backPressure{store: s, maxUndispatched: bound, line: waits.NewLine()}
}

// laggard returns what puts must wait for, or waits.None.
func (b *backPressure) laggard() waits.Cause {
	s := b.store
	if s.cleaner.MustWait() {
		return waits.Retention
	}
	end := s.log.Appended()
	if end < b.freeTo.Load() {
		return waits.None
	}
	bound := s.log.MaxBacklog()
	room, cause := bound-(end-s.log.Flushed()), waits.FlushBacklog
	if s.dispatch != nil {
		dispatchRoom := min(bound, b.maxUndispatched) - s.dispatch.Backlog()
		if dispatchRoom < room {
			room, cause = dispatchRoom, waits.DispatchBacklog
		}
		// No checkpoint can cover records that wait for a repair or for replication.
		dispatchable := s.dispatch.Offset() + s.dispatch.Backlog()
		checkpointRoom := s.checkpoint.lag.limit(bound) - dispatchable
		if checkpointRoom < room {
			room, cause = checkpointRoom, waits.Checkpoint
		}
		if checkpointRoom <= 0 {
			s.wakers.queues.Wake() // it sleeps while the log does not grow
		}
	}
	if room > 0 {
		b.freeTo.Store(end + room)
		return waits.None
	}
	return cause
}

// mustWait reports whether there is a laggard, and records it for lastCause.
func (b *backPressure) mustWait() bool {
	cause := b.laggard()
	if cause == waits.None || b.store.log.Failure() != nil { // the append reports a failure
		return false
	}
	if b.store.dispatch.Failure() != nil { // wait reports it
		return false
	}
	b.cause.Store(int64(cause))
	return true
}

func (b *backPressure) lastCause() waits.Cause { return waits.Cause(b.cause.Load()) }

// wait returns when a put may continue, or fails with ErrOverloaded, ErrDispatchStopped or
// ErrClosing.
func (b *backPressure) wait(d *segment.Deadline) error {
	if !b.line.Reserved() && !b.mustWait() {
		return b.store.dispatch.Failure()
	}
	began := time.Now()
	err := b.waitInLine(d)
	d.Waited(b.lastCause(), began)
	return cmp.Or(b.store.dispatch.Failure(), err)
}

// waitInLine waits for the earlier puts, and then polls until there is no laggard.
func (b *backPressure) waitInLine(d *segment.Deadline) error {
	if !b.line.Join(d.Done()) {
		return d.Err(b.lastCause())
	}
	defer b.line.Leave()
	firstSince := time.Now()
	for b.mustWait() {
		interval := min(max(time.Since(firstSince)/16, shortestPoll), longestPoll)
		if err := b.pause(interval, d); err != nil {
			return err
		}
	}
	return nil
}

// pause sleeps until the next poll. Any room that appears meanwhile is kept for the waiting puts.
func (b *backPressure) pause(interval time.Duration, d *segment.Deadline) error {
	b.line.Reserve()
	defer b.line.Reserve() // also for those that join during the pause
	select {
	case <-time.After(interval):
		return nil
	case <-b.store.closing:
		return ErrClosing
	case <-d.Done():
		return d.Err(b.lastCause())
	}
}
