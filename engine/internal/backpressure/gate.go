// Package backpressure makes puts wait while the store's background work lags too far behind them.
//
// Four kinds of work can hold up a put: the flush of the commit log, dispatch, the checkpoint and
// the deletion of old files. Waiting puts form a line, and only the first one polls.
package backpressure

import (
	"cmp"
	"math"
	"sync/atomic"
	"time"

	"commitlab/engine/internal/checkpoint"
	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/dispatch"
	"commitlab/engine/internal/retention"
	"commitlab/engine/internal/segment"
	"commitlab/engine/internal/service"
	"commitlab/engine/internal/waits"
)

// The first waiting put checks whether it may continue each time that its wait has grown by
// 1/pollShare, within the other two limits.
const (
	pollShare    = 16
	shortestPoll = 200 * time.Microsecond
	longestPoll  = 100 * time.Millisecond
)

// The dispatch backlog is at most the volume divided by this number. Its queue entries and index
// items have no blocks yet, and must fit in the margin above DiskWarningPercent.
const undispatchedShare = 128

// Config lists the parts of a store whose progress a Gate watches.
type Config struct {
	Log           *commitlog.Log
	Cleaner       *retention.Cleaner
	Dispatch      *dispatch.Dispatcher // nil if dispatch is disabled
	CheckpointLag *checkpoint.Lag
	QueueSyncer   *service.Waker  // woken when puts wait for the checkpoint
	VolumeBytes   int64           // capacity of the log's volume; 0 if unknown
	Closing       <-chan struct{} // closed when the store begins to close
}

// A Gate lets puts pass while every backlog is within its bound. It is safe for concurrent use.
type Gate struct {
	cfg Config
	// maxUndispatched is the bound that the volume sets for the dispatch backlog, in bytes.
	maxUndispatched int64
	// freeTo is the log offset below which the backlog cannot exceed its bound. It spares most puts
	// from reading watermarks that other CPUs write.
	freeTo atomic.Int64
	line   *waits.Line  // the waiting puts, of which the first one polls
	cause  atomic.Int64 // the waits.Cause that has last held up a put
}

// NewGate returns a Gate for the given parts.
func NewGate(cfg Config) *Gate {
	bound := cmp.Or(cfg.VolumeBytes/undispatchedShare, math.MaxInt64)
	return &Gate{cfg: cfg, maxUndispatched: bound, line: waits.NewLine()}
}

// Wait returns when a put may continue, or fails with segment.ErrOverloaded, dispatch.ErrStopped or
// commitlog.ErrClosing.
func (g *Gate) Wait(d *segment.Deadline) error {
	if !g.line.Reserved() && !g.mustWait() {
		return g.cfg.Dispatch.Failure()
	}
	began := time.Now()
	err := g.waitInLine(d)
	d.Waited(g.lastCause(), began)
	return cmp.Or(g.cfg.Dispatch.Failure(), err)
}

// waitInLine waits for the earlier puts, and then polls until there is no laggard.
func (g *Gate) waitInLine(d *segment.Deadline) error {
	if !g.line.Join(d.Done()) {
		return d.Err(g.lastCause())
	}
	defer g.line.Leave()
	firstSince := time.Now()
	for g.mustWait() {
		interval := min(max(time.Since(firstSince)/pollShare, shortestPoll), longestPoll)
		if err := g.pause(interval, d); err != nil {
			return err
		}
	}
	return nil
}

// pause sleeps until the next poll. Any room that appears meanwhile is kept for the waiting puts.
func (g *Gate) pause(interval time.Duration, d *segment.Deadline) error {
	g.line.Reserve()
	defer g.line.Reserve() // also for those that join during the pause
	select {
	case <-time.After(interval):
		return nil
	case <-g.cfg.Closing:
		return commitlog.ErrClosing
	case <-d.Done():
		return d.Err(g.lastCause())
	}
}

// mustWait reports whether there is a laggard, and records it for lastCause.
func (g *Gate) mustWait() bool {
	cause := g.laggard()
	if cause == waits.None || g.cfg.Log.Failure() != nil { // the append reports a failure
		return false
	}
	if g.cfg.Dispatch.Failure() != nil { // Wait reports it
		return false
	}
	g.cause.Store(int64(cause))
	return true
}

func (g *Gate) lastCause() waits.Cause { return waits.Cause(g.cause.Load()) }

// laggard returns what puts must wait for, or waits.None.
func (g *Gate) laggard() waits.Cause {
	if g.cfg.Cleaner.MustWait() {
		return waits.Retention
	}
	end := g.cfg.Log.Appended()
	if end < g.freeTo.Load() {
		return waits.None
	}
	room, cause := g.leastRoom(end)
	if room <= 0 {
		return cause
	}
	g.freeTo.Store(end + room)
	return waits.None
}

// leastRoom returns by how many bytes the log may grow beyond end until a backlog reaches its
// bound, and which backlog that is.
func (g *Gate) leastRoom(end int64) (room int64, cause waits.Cause) {
	bound := g.cfg.Log.MaxBacklog()
	unflushed := end - g.cfg.Log.Flushed()
	room, cause = bound-unflushed, waits.FlushBacklog
	dispatcher := g.cfg.Dispatch
	if dispatcher == nil {
		return room, cause
	}

	dispatchRoom := min(bound, g.maxUndispatched) - dispatcher.Backlog()
	if dispatchRoom < room {
		room, cause = dispatchRoom, waits.DispatchBacklog
	}

	// No checkpoint can cover records that wait for a repair or for replication.
	dispatchable := dispatcher.Offset() + dispatcher.Backlog()
	checkpointRoom := g.cfg.CheckpointLag.Limit(bound) - dispatchable
	if checkpointRoom < room {
		room, cause = checkpointRoom, waits.Checkpoint
	}
	if checkpointRoom <= 0 {
		g.cfg.QueueSyncer.Wake() // it sleeps while the log does not grow
	}
	return room, cause
}
