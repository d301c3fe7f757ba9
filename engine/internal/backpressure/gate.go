// Package backpressure makes puts wait while the store's background work lags too far behind them.
//
// Three kinds of work can hold up a put: the flush of the commit log, dispatch and the deletion of
// old files. Waiting puts form a line, and only the first one polls.
package backpressure

import (
	"fmt"
	"math"
	"sync/atomic"
	"time"

	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/putwait"
)

// The first waiting put polls. Between two polls, it sleeps for 1/pollDivisor of the time that it
// has polled so far, but at least shortestPoll and at most longestPoll.
const (
	pollDivisor  = 16
	shortestPoll = 200 * time.Microsecond
	longestPoll  = 100 * time.Millisecond
)

// The dispatch backlog is at most the volume divided by this number. Its queue entries and index
// items have no blocks yet, and must fit in the margin above DiskWarningPercent.
const undispatchedDivisor = 128

// Log is what a Gate needs from the commit log.
type Log interface {
	Appended() int64
	FlushRoom(logEnd int64) int64
	MaxUnflushedBytes() int64
	SyncFailure() error
}

// Dispatcher is what a Gate needs from the dispatcher.
type Dispatcher interface {
	BacklogBytes() int64
	Err() error // why the last attempt failed, even if it is being retried
	Failure() error
}

// Retention says whether a put at the end of the log must wait for a deletion, and whether
// puts are rejected because a disk is full.
type Retention interface {
	MustWait(logEnd int64) bool
	Rejection() error
}

// Config lists the parts of a store whose progress a Gate watches. Their methods must not block.
type Config struct {
	Log         Log
	Retention   Retention
	Dispatch    Dispatcher
	VolumeBytes int64           // capacity of the log's volume; 0 if unknown
	Closing     <-chan struct{} // closed when the store begins to close
}

// A Gate lets puts pass while every backlog is within its bound. It is safe for concurrent use.
type Gate struct {
	cfg Config
	// maxUndispatchedBytes is the bound that the volume sets for the dispatch backlog.
	maxUndispatchedBytes int64
	// nextCheckOffset is the log offset below which no backlog can exceed its bound. It spares most
	// puts from reading watermarks that other CPUs write.
	nextCheckOffset atomic.Int64
	waitingPuts     *putwait.Line // only the first one polls
	cause           atomic.Int64  // the putwait.Cause that has last held up a put
}

// NewGate returns a Gate for the given parts.
func NewGate(cfg Config) *Gate {
	maxUndispatchedBytes := cfg.VolumeBytes / undispatchedDivisor
	if maxUndispatchedBytes == 0 { // the size of the volume is unknown
		maxUndispatchedBytes = math.MaxInt64
	}
	return &Gate{cfg: cfg, maxUndispatchedBytes: maxUndispatchedBytes, waitingPuts: putwait.NewLine()}
}

// Wait blocks a put until the background work has caught up, and records the wait in d. A nil d
// means no deadline. Wait fails with putwait.ErrOverloaded at the deadline, or with
// dispatch.ErrStopped or commitlog.ErrClosing.
func (g *Gate) Wait(d *putwait.Deadline) error {
	// While the line is reserved, a new put must not overtake the waiting ones.
	mayPass := !g.waitingPuts.Reserved() && !g.mustWait()
	if mayPass {
		return g.cfg.Dispatch.Failure() // nil unless dispatch has stopped
	}
	began := time.Now()
	err := g.waitInLine(d)
	d.RecordWait(g.lastCause(), began)
	if failure := g.cfg.Dispatch.Failure(); failure != nil { // takes precedence over err
		return failure
	}
	if err != nil && g.lastCause() == putwait.DispatchBacklog {
		if reason := g.cfg.Dispatch.Err(); reason != nil { // such as a full disk
			return fmt.Errorf("%w: %w", err, reason)
		}
	}
	return err
}

// waitInLine waits for the earlier puts to leave the line, and then polls until the background work
// has caught up. The polling interval grows with the wait.
func (g *Gate) waitInLine(d *putwait.Deadline) error {
	if !g.waitingPuts.Join(d.Done()) { // the deadline came before this put's turn
		return d.Err(g.lastCause())
	}
	defer g.waitingPuts.Leave()
	pollingSince := time.Now()
	for g.mustWait() {
		interval := time.Since(pollingSince) / pollDivisor
		interval = min(max(interval, shortestPoll), longestPoll)
		if err := g.pause(interval, d); err != nil {
			return err
		}
	}
	return nil
}

// pause makes the first put in the line sleep until its next poll. It fails if the store closes or
// the deadline passes first.
func (g *Gate) pause(interval time.Duration, d *putwait.Deadline) error {
	// Keep new puts from overtaking the puts that are in the line now.
	g.waitingPuts.Reserve()
	defer g.waitingPuts.Reserve() // again, to protect the puts that join during the sleep
	select {
	case <-time.After(interval):
		return nil
	case <-g.cfg.Closing:
		return commitlog.ErrClosing
	case <-d.Done():
		return d.Err(g.lastCause())
	}
}

// mustWait reports whether puts must wait for background work, and records the cause for lastCause.
// If the log or dispatch has failed, or a disk is full, it returns false, so that the put proceeds
// and gets the error.
func (g *Gate) mustWait() bool {
	cause := g.waitCause()
	if cause == putwait.None || g.cfg.Log.SyncFailure() != nil {
		return false
	}
	if g.cfg.Dispatch.Failure() != nil || g.cfg.Retention.Rejection() != nil {
		return false
	}
	g.cause.Store(int64(cause))
	return true
}

func (g *Gate) lastCause() putwait.Cause { return putwait.Cause(g.cause.Load()) }

// waitCause returns the background work that puts must wait for, or putwait.None.
func (g *Gate) waitCause() putwait.Cause {
	logEnd := g.cfg.Log.Appended()
	if g.cfg.Retention.MustWait(logEnd) {
		return putwait.Retention
	}
	if logEnd < g.nextCheckOffset.Load() { // still within the room that an earlier call found
		return putwait.None
	}
	room, cause := g.leastRoom(logEnd)
	if room <= 0 {
		return cause
	}
	g.nextCheckOffset.Store(logEnd + room)
	return putwait.None
}

// leastRoom returns how many more bytes may be appended before puts must wait. The flush and
// dispatch may each lag behind the log by a limited amount, and cause is the one that is closer to
// its limit. room is 0 or negative if that limit has been reached.
func (g *Gate) leastRoom(logEnd int64) (room int64, cause putwait.Cause) {
	room, cause = g.cfg.Log.FlushRoom(logEnd), putwait.FlushBacklog
	dispatcher := g.cfg.Dispatch

	maxBacklog := g.cfg.Log.MaxUnflushedBytes()
	dispatchRoom := min(maxBacklog, g.maxUndispatchedBytes) - dispatcher.BacklogBytes()
	if dispatchRoom < room {
		room, cause = dispatchRoom, putwait.DispatchBacklog
	}
	return room, cause
}
