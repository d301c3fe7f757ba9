package engine

import (
	"errors"
	"fmt"
	"log/slog"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"commitlab/engine/fsutil"
	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/dispatch"
	"commitlab/engine/internal/index"
	"commitlab/engine/internal/retention"
	"commitlab/engine/internal/schedule"
	"commitlab/engine/internal/segment"
)

// A cleaner is the service that deletes old files. It deletes the commit log files that the
// retention policy selects. It then deletes the index and consume queue files that point only to
// deleted records. It always keeps the last file of the log, of the index and of each queue.
//
// The cleaner pauses between files and evaluates the policy again before each one, so it stops as
// soon as the disk has enough space. A deleted file leaves the log at once. If readers hold it or it
// is freed gradually, segment.Reaper unmaps and closes it later. Deletion is suspended while maxBacklog
// files are waiting for that.
//
// Above MaxLogBytes it does not pause, and puts wait for it if they are faster; see allowGrowth.
type cleaner struct {
	log      *commitlog.Log
	disk     *diskWatch
	reaper   *segment.Reaper
	ends     *queueEnds
	queues   *consumequeue.Table  // nil if dispatch is disabled
	dispatch *dispatch.Dispatcher // nil if dispatch is disabled
	delivery *schedule.Service    // nil if dispatch is disabled
	index    *index.Set           // nil if the index is disabled
	logger   *slog.Logger
	closing  func() bool // Close has begun, which ends all deletion

	cleanerSettings
	began time.Time // includes a monotonic clock reading

	mu         sync.Mutex
	clock      retention.Clock // guarded by mu
	passAt     time.Time       // guarded by mu; start of the next pass
	left       int             // guarded by mu; files this pass may still delete; 0 between passes
	nextAt     time.Time       // guarded by mu; end of the current pause
	failedAt   time.Time       // guarded by mu; time of the last failed deletion
	syncAt     time.Time       // guarded by mu; when a failure of preserveOffsets may be retried
	warnedKept bool            // guarded by mu; see reportKept
	wasIdle    bool            // guarded by mu; see reportIdle
	minAt      int64           // guarded by mu; start of the log when the queues were last cleaned
	pending    pendingQueues   // guarded by mu
	blocked    bool            // guarded by mu; DestroyBlocking waits for readers of the first file
	filling    bool            // guarded by mu; warnFilling has logged its warning
	warned     map[int64]bool  // guarded by mu; files, by base offset, with a logged AgeWarning

	forced atomic.Int64 // unexpired files deleted because the disk was full
	held   atomic.Int64 // deleted files that readers still hold
	lost   atomic.Int64 // delayed messages deleted before delivery
	kept   atomic.Int64 // files that the last pass kept only for delayed messages

	allowed atomic.Int64           // size of the log above which puts wait
	stalled atomic.Pointer[string] // why preserveOffsets keeps the oldest file; nil if it does not
}

// cleanerSettings are the options that the cleaner uses.
type cleanerSettings struct {
	policy    retention.Policy
	fileBytes int64         // size of a commit log file
	interval  time.Duration // time between passes
	pause     time.Duration // time between two files of a pass
	grace     time.Duration // how long readers may hold a deleted file
	manual    bool          // delete files only in deleteExpired
	blocking  bool          // wait for readers before a file is retired

	onDestroy func(DestroyPhase) // may be nil
}

// Name implements service.Service.
func (c *cleaner) Name() string { return "clean" }

// tick returns how often the service loop must call the cleaner's Step method during a pass.
func (c *cleaner) tick() time.Duration { return min(c.interval, c.pause) }

// idle implements service.Options.Idle.
func (c *cleaner) idle() time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.left > 0 || len(c.pending.queues) > 0 || c.oversize() {
		return 0
	}
	return time.Until(c.passAt)
}

const (
	// retryDeleteInterval is the time between attempts to delete a file whose deletion has failed,
	// unless the cause was a shortage of descriptors or memory.
	retryDeleteInterval = 2 * time.Minute
	// retrySyncInterval is the longest pause after a failure of preserveOffsets.
	retrySyncInterval = time.Second
)

// maxBacklog is the number of deleted commit log files that may wait to be unmapped and closed.
// Each one still occupies disk space, a mapping and a file descriptor, so deleting files faster
// than the reaper closes them would free nothing.
const maxBacklog = 32

// backlogged reports whether at least maxBacklog deleted files are waiting to be unmapped.
func (c *cleaner) backlogged() bool { return c.log.Waiting() >= maxBacklog }

// Step deletes at most one commit log file. At the end of a pass it also deletes the index and
// queue files that point to deleted records. It reports work only if the service loop should call it
// again without a pause.
func (c *cleaner) Step(now time.Time) (again int, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	oversize := c.oversize()
	if c.manual || c.closing() || now.Before(c.nextAt) && !oversize {
		return 0, nil
	}
	if c.left == 0 {
		if now.Before(c.passAt) && (!oversize || c.backlogged()) {
			return 0, c.cleanQueues(now)
		}
		c.passAt, c.left = now.Add(c.interval), c.policy.Batch
	}
	firstEnd := c.log.Min() + c.fileBytes
	if oversize && c.log.Flushed() < firstEnd {
		err = c.log.Flush()
	}
	limit, backlogged := c.limit(), c.backlogged()
	freed, failed := c.retire(now, retention.NoRequest, limit)
	err = errors.Join(err, failed)
	// Puts wait for the reaper and the dispatcher, but not for any other obstacle.
	soon := backlogged || limit < firstEnd && c.dispatch != nil && !c.dispatch.Blocked(firstEnd)
	c.allowGrowth(freed, err != nil || c.blocked || oversize && freed == 0 && !soon)
	c.nextAt = now.Add(c.pause)
	if oversize && soon && freed == 0 && now.Before(c.passAt) {
		return 0, err // the pass continues
	}
	if c.left--; freed == 0 {
		c.left = 0
	} else if c.oversize() {
		again = 1
	}
	if c.left == 0 {
		err = errors.Join(err, c.finish(now), c.finishDeletions(now))
	}
	if errors.Is(err, ErrClosing) {
		return 0, nil
	}
	return again, err
}

// allowGrowth sets the size of the log above which puts wait: one file more than MaxLogBytes, or any
// size while the oldest file must be kept. While a much larger log shrinks, puts may write half as
// much as has been freed.
func (c *cleaner) allowGrowth(freed int64, kept bool) {
	allowed := int64(math.MaxInt64)
	if most := c.policy.MaxLogBytes; most > 0 && most < allowed-c.fileBytes && !kept {
		allowed = max(most+c.fileBytes, min(c.allowed.Load()-freed/2, c.log.Size()+c.fileBytes))
	}
	c.allowed.Store(allowed)
}

// oversize reports whether the commit log is larger than MaxLogBytes.
func (c *cleaner) oversize() bool {
	limit := c.policy.MaxLogBytes
	return limit > 0 && c.log.Size() > limit
}

// retire deletes the oldest commit log file if the retention policy selects it. It returns the size
// of the file, or 0 if it deleted nothing. It keeps a file that ends past the log offset given by
// limit. It also deletes nothing while too many deleted files are waiting to be unmapped. The
// caller holds mu.
func (c *cleaner) retire(now time.Time, request retention.Request, limit int64) (size int64, err error) {
	if c.closing() {
		return 0, ErrClosing
	}
	settled, jumped := c.clock.At(now, now.Sub(c.began))
	if jumped {
		c.logger.Warn("the system clock jumped forward; for one hour, retention computes file ages as if it had not, in case the jump is a mistake", "now", now, "untilThen", settled)
	}
	disks, _ := c.disk.measure() // the disk watch logs measurement errors
	if c.backlogged() {
		return 0, nil
	}
	delayed := oldestDelayed(c.delivery, c.log.Min())
	present := retention.State{
		Now: now, Ahead: now.Sub(settled), Disks: disks, Files: c.log.FileStates(), Limit: limit, Delayed: delayed, Request: request, Freeing: c.reaper.Backlog() > 0,
	}
	due := c.policy.Plan(present)
	if len(due) == 0 {
		c.stalled.Store(nil)
		c.reportKept(present)
		c.reportIdle(present)
		c.warnFilling(retention.Fullest(disks))
		return 0, nil
	}
	r := due[0]
	if r.AgeWarning != "" && !c.warned[r.Base] {
		c.warned[r.Base] = true
		c.logger.Warn("the age of a commit log file is uncertain", "file", r.Path, "reason", r.AgeWarning)
	}
	if r.DeletePending && !c.failedAt.IsZero() && now.Sub(c.failedAt) < retryDeleteInterval {
		return 0, nil
	}
	if !r.DeletePending {
		if ok, err := c.preserveOffsets(r, present); !ok {
			return 0, err
		}
		c.reportLostDelayed(r)
	}
	if c.blocked = c.blocking && c.log.Withdraw(now, c.grace); c.blocked {
		return 0, nil
	}
	retired, err := c.log.Retire(r.Base, now)
	if !retired {
		if !fsutil.IsShortage(err) {
			c.failedAt = now
		}
		return 0, err
	}
	if err != nil {
		c.logger.Warn("a deleted commit log file could not be unmapped or closed; its space may stay in use until the process ends", "err", err)
	}
	c.failedAt = time.Time{}
	delete(c.warned, r.Base)
	if r.Forced {
		c.forced.Add(1)
		c.logger.Warn("commit log file deleted by force, before it expired, because the disk is full", "file", r.Path, "reason", r.Reason)
	} else {
		c.logger.Info("commit log file deleted", "file", r.Path, "reason", r.Reason)
	}
	return r.End - r.Base, nil
}

// preserveOffsets reports whether a commit log file can be deleted without the risk that a queue
// uses an offset twice; see queueEnds. If not, the file is kept even on a full disk. The caller holds
// mu.
func (c *cleaner) preserveOffsets(r retention.Deletion, present retention.State) (ok bool, err error) {
	if c.ends.flusher == nil { // there are no queues, or see opener.deletable
		return true, nil
	}
	if present.Request == retention.NoRequest && present.Now.Before(c.syncAt) {
		return false, nil
	}
	if c.onDestroy != nil {
		defer func(start time.Time) {
			c.onDestroy(DestroyPhase{Path: r.Path, Name: PhaseSync, Start: start, Duration: time.Since(start), Bytes: r.End - r.Base})
		}(time.Now())
	}
	if err = c.ends.preserve(r.End); err == nil {
		c.stalled.Store(nil)
		return true, nil
	}
	c.syncAt = present.Now.Add(min(c.interval, retrySyncInterval))
	err = fmt.Errorf("keep %s, because the next offset of a consume queue cannot be saved without it: %w", r.Path, err)
	c.stalled.Store(new(err.Error()))
	return false, err
}

// startClock initializes the clock that retention uses to compute the age of files. The clock
// starts at the newest of the given store times, ignoring any that are in the future.
func (c *cleaner) startClock(now time.Time, storeMs ...int64) {
	var newestMs int64
	for _, ms := range storeMs {
		if ms <= now.UnixMilli() {
			newestMs = max(newestMs, ms)
		}
	}
	if newestMs == 0 {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.wasIdle = c.clock.Start(time.UnixMilli(newestMs), now, now.Sub(c.began))
}

// makeRoom frees disk space during Open, because recovery needs space to write. It deletes expired
// files below the log offset limit while disk usage is above DiskMaxUsedPercent. A failed deletion
// is only logged.
//
// Retention normally waits an hour before it counts downtime toward the age of a file. On a full
// disk makeRoom does not, since the store might not open otherwise.
func (c *cleaner) makeRoom(now time.Time, limit int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	policy, clock := c.policy, c.clock
	c.policy.CleanFileForcibly = false
	defer func() { c.policy, c.clock = policy, clock }()
	for {
		disks, _ := c.disk.measure()
		used := retention.Fullest(disks).Percent
		if used <= c.policy.DiskMaxUsedPercent {
			return
		}
		if c.clock = clock; c.full(used) {
			c.clock = retention.Clock{}
		}
		size, err := c.retire(now, retention.NoRequest, limit)
		if err != nil {
			c.logger.Warn("disk usage is above diskMaxUsedPercent, and an expired commit log file cannot be deleted; the store opens anyway", "percent", used, "err", err)
		}
		if size == 0 || err != nil {
			return
		}
		c.reaper.Drain()
	}
}

// full reports whether a disk usage is so high that deleting files takes precedence. Usage may never
// exceed a DiskCleanForciblyPercent of 100, or one above the level at which puts are rejected.
func (c *cleaner) full(percent int) bool {
	return percent > min(c.policy.DiskCleanForciblyPercent, c.disk.warning, 99)
}

// diskFull measures the disks and reports whether one of them is full.
func (c *cleaner) diskFull() bool {
	disks, _ := c.disk.measure() // the disk watch logs measurement errors
	return c.full(retention.Fullest(disks).Percent)
}

// limit returns the log offset below which all records are flushed and dispatched. Only files below
// it may be deleted.
func (c *cleaner) limit() int64 {
	limit := c.log.Flushed()
	if d := c.dispatch; d != nil {
		limit = min(limit, d.Offset())
	}
	return limit
}

// finish ends a cleaning pass. It deletes the index and queue files that point to deleted records,
// and reclaims deleted files that readers have held for too long. The caller holds mu.
func (c *cleaner) finish(now time.Time) error {
	if c.closing() {
		return ErrClosing
	}
	held, err := c.log.Reap(now, c.grace)
	if c.blocked {
		held++
	}
	errs := []error{err}
	if c.queues != nil {
		errs = append(errs, c.cleanDerived(c.log.Min(), now))
		n, err := c.queues.Reap(now, c.grace)
		held += n
		errs = append(errs, err)
	}
	c.held.Store(int64(held))
	return errors.Join(errs...)
}

// end waits for any deletion in progress, during Close. If a log file was about to be deleted but
// readers still held it, end deletes it now, because the queues and the index no longer point to it.
func (c *cleaner) end() (err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.blocked {
		_, err = c.log.Retire(c.log.FileStates()[0].Base, time.Now())
	}
	return err
}
