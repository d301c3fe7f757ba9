package engine

import (
	"errors"
	"fmt"
	"log/slog"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/dispatch"
	"commitlab/engine/internal/index"
	"commitlab/engine/internal/retention"
	"commitlab/engine/internal/schedule"
	"commitlab/engine/internal/segment"
)

// A cleaner deletes what the store need not keep: files of the commit log as
// retention.plan (cleanplan.go) decides, then what points to them: files of the index, and
// files of queues whose last unit is below the log's minimum. The last file of each always
// stays. It is a service.
//
//	pass, every CleanInterval:   plan ─► retire one ─► pause ─► plan ─► …   a batch at most
//	then, if the log's minimum moved:   index, queues: a batch ─► pause ─► a batch ─► …
//
// It plans again for every file, so that it stops as soon as a disk is empty
// enough. A retired file is off the log at once; taking it down is the reaper's. No
// more are retired while mostBacklog files wait for that.
type cleaner struct {
	log      *commitlog.Log
	disk     *diskWatch
	reaper   *segment.Reaper
	recycler *segment.Recycler    // nil unless files are recycled
	queues   *consumequeue.Table  // nil if dispatch is disabled
	dispatch *dispatch.Dispatcher // nil if dispatch is disabled
	delivery *schedule.Service    // nil if dispatch is disabled
	index    *index.Set           // nil if the index is disabled
	logger   *slog.Logger

	cleanerSettings
	began time.Time // with a monotonic reading

	mu       sync.Mutex
	clock    retention.Clock // guarded by mu
	passAt   time.Time       // guarded by mu; when the next pass begins
	left     int             // guarded by mu; files that this pass may still delete; 0: no pass
	nextAt   time.Time       // guarded by mu; the pause ends
	failedAt time.Time       // guarded by mu; last attempt at a file that could not be removed
	minAt    int64           // guarded by mu; the log's minimum that the queues were cleaned to
	pending  pendingQueues   // guarded by mu
	blocked  bool            // guarded by mu; readers hold up the first file, with destroy blocking
	filling  bool            // guarded by mu; see warnFilling
	warned   map[int64]bool  // guarded by mu; bases of files whose doubtful age was logged
	stopped  bool            // guarded by mu; nothing is deleted any more

	forced atomic.Int64 // files deleted that had not expired
	held   atomic.Int64 // deleted files that readers hold
	lost   atomic.Int64 // delayed messages that were deleted and not delivered
	kept   atomic.Int64 // files that stay only because delayed messages wait, at the last pass
}

// cleanerSettings are the options that the cleaner uses.
type cleanerSettings struct {
	policy         retention.Policy
	delay          time.Duration // before the first pass
	interval       time.Duration // between passes
	pause          time.Duration // between two files of a pass
	grace          time.Duration // for which readers may hold a deleted file
	manual         bool          // delete files only in deleteExpired
	blocking       bool          // wait for readers before a file is retired
	warningPercent int           // disk usage above which puts are rejected; only logged
}

// Name implements service.Service.
func (c *cleaner) Name() string { return "clean" }

// tick is how often Step is to be called.
func (c *cleaner) tick() time.Duration { return min(c.interval, c.pause) }

// retryHanged is the time between attempts at a file that cannot be removed.
const retryDeleteInterval = 2 * time.Minute

// mostBacklog is how many files of the log may wait to be taken down. Each still has its
// space, a mapping and a descriptor: to delete faster than files are taken down would free
// nothing.
const maxBacklog = 32

// backlogged reports whether mostBacklog files or more wait to be taken down.
func (c *cleaner) backlogged() bool { return c.log.Waiting() >= maxBacklog }

// Step deletes at most one file of the commit log, and what points to it at the
// end of a pass. It reports no work: otherwise its loop would call it again without a pause.
func (c *cleaner) Step(now time.Time) (int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.manual || now.Before(c.nextAt) {
		return 0, nil
	}
	if c.left == 0 {
		if now.Before(c.passAt) && (!c.oversize() || c.backlogged()) {
			return 0, c.cleanQueues(now)
		}
		c.passAt, c.left = now.Add(c.interval), c.policy.Batch
	}
	freed, err := c.retire(now, false, c.limit())
	c.nextAt = now.Add(c.pause)
	c.left--
	if freed == 0 {
		c.left = 0
	}
	if c.left == 0 {
		err = errors.Join(err, c.finish(now), c.finishDeletions(now))
	}
	return 0, err
}

// oversize reports whether the log is larger than it may be.
func (c *cleaner) oversize() bool {
	limit := c.policy.MaxLogBytes
	return limit > 0 && c.log.End()-c.log.Min() > limit
}

// retire deletes the first file that the plan names, if any, and returns its size.
// A file that ends behind limit stays, and all stay while too many wait to be taken
// down. The caller holds mu.
func (c *cleaner) retire(now time.Time, manual bool, limit int64) (size int64, err error) {
	if c.stopped {
		return 0, ErrClosing
	}
	settled, stepped := c.clock.At(now, now.Sub(c.began))
	if stepped {
		c.logger.Warn("the clock was set forward; the ages of commit log files follow it an hour later, unless it is set back", "now", now, "untilThen", settled)
	}
	disks, _ := c.disk.measure() // the disk watch logs what cannot be measured
	// A full disk needs the space more than the log needs files to recycle.
	reuse := retention.Fullest(disks).Percent <= c.policy.DiskMaxUsedPercent
	if c.recycler != nil && !reuse {
		if err := c.recycler.Drop(); err != nil {
			return 0, err
		}
	}
	if c.backlogged() {
		return 0, nil
	}
	_, delayed, _ := waitingDelayed(c.delivery, c.log.Min(), math.MaxInt64)
	present := retention.State{
		Now: now, Ahead: now.Sub(settled), Disks: disks, Files: c.log.FileStates(), Limit: limit, Delayed: delayed, Manual: manual, Freeing: c.reaper.Backlog() > 0,
	}
	due := c.policy.Plan(present)
	if len(due) == 0 {
		c.reportKept(present)
		c.warnFilling(retention.Fullest(disks))
		return 0, nil
	}
	r := due[0]
	if r.AgeWarning != "" && !c.warned[r.Base] {
		c.warned[r.Base] = true
		c.logger.Warn("age of a commit log file is doubtful", "file", r.Path, "reason", r.AgeWarning)
	}
	if r.Hanged && !c.failedAt.IsZero() && now.Sub(c.failedAt) < retryDeleteInterval {
		return 0, nil
	}
	if !r.Hanged {
		c.reportLostDelayed(r)
	}
	if c.blocked = c.blocking && c.log.Withdraw(now, c.grace); c.blocked {
		return 0, nil
	}
	retired, err := c.log.Retire(r.Base, now, reuse)
	if !retired {
		c.failedAt = now
		return 0, err
	}
	if err != nil {
		c.logger.Warn("a deleted commit log file could not be unmapped or closed; its space may stay in use until the process ends", "err", err)
	}
	c.failedAt = time.Time{}
	delete(c.warned, r.Base)
	if r.Forced {
		c.forced.Add(1)
		c.logger.Warn("commit log file deleted by force", "file", r.Path, "reason", r.Reason)
	} else {
		c.logger.Info("commit log file deleted", "file", r.Path, "reason", r.Reason)
	}
	return r.End - r.Base, nil
}

// noteKept counts the files that stay only because delayed messages wait, and logs when there
// begin to be some. The caller holds mu.
func (c *cleaner) reportKept(present retention.State) {
	without := c.policy
	without.KeepDelayed, without.Batch = false, len(present.Files)
	kept := without.Plan(present)
	if c.kept.Swap(int64(len(kept))) > 0 || len(kept) == 0 {
		return
	}
	messages, _, dueMs := waitingDelayed(c.delivery, kept[0].Base, kept[len(kept)-1].End)
	c.logger.Warn("the commit log keeps files for longer than it should, since delayed messages wait in them; with keepDelayed=off they are deleted, and the messages lost",
		"firstFile", kept[0].Path, "files", len(kept), "messages", messages, "firstDue", time.UnixMilli(dueMs), "reason", kept[0].Reason)
}

// missDelayed names the delayed messages that wait in a file which is to go now. Nobody can
// read them any more, even if the file itself stays for a while.
func (c *cleaner) reportLostDelayed(r retention.Deletion) {
	lost, _, dueMs := waitingDelayed(c.delivery, r.Base, r.End)
	if lost == 0 {
		return
	}
	c.lost.Add(lost)
	c.logger.Warn("delayed messages are deleted before they were delivered", "file", r.Path, "messages", lost, "firstDue", time.UnixMilli(dueMs), "reason", r.Reason)
}

// warnFilling logs, once until the disk is emptier, that a pass found nothing to delete on
// a disk that is fuller than it may be. The caller holds mu.
func (c *cleaner) warnFilling(disk retention.Disk) {
	p := &c.policy
	filling := disk.Percent > p.DiskMaxUsedPercent
	if filling && c.reaper.Backlog() > 0 {
		return // space is about to be free
	}
	if filling && !c.filling {
		c.logger.Warn("a disk fills up, and no file of the commit log can be deleted: none has expired, or only the last one is left; puts are refused above diskWarningPercent",
			"disk", disk.Path, "percent", disk.Percent, "diskMaxUsedPercent", p.DiskMaxUsedPercent, "fileReserved", p.FileReserved,
			"diskWarningPercent", c.warningPercent)
	}
	c.filling = filling
}

// begin starts the clock that ages are judged by. storeMs are times of records, the
// newest among them; those from the future are ignored.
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
	newest := time.UnixMilli(newestMs)
	if c.clock.Start(newest, now, now.Sub(c.began)) {
		c.logger.Info("nothing was stored for a while, or the clock was set forward; the ages of commit log files follow it an hour later", "now", now, "untilThen", newest)
	}
}

// makeRoom deletes expired files before Open changes anything else, as long as a
// disk is fuller than it may be: what follows in Open has to write. end is where the
// log will end. Above the limit from which files go by force the wall clock counts,
// right or wrong: the store may not open otherwise. A file that cannot be deleted is
// logged only: there may be room enough without it.
func (c *cleaner) makeRoom(now time.Time, end int64) {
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
		if c.clock = clock; used > c.policy.DiskCleanForciblyPercent {
			c.clock = retention.Clock{}
		}
		size, err := c.retire(now, false, end)
		if err != nil {
			c.logger.Warn("an expired commit log file cannot be deleted, though the disk is full; the store opens with it", "percent", used, "err", err)
		}
		if size == 0 || err != nil {
			return
		}
		c.reaper.Drain()
	}
}

// limit is the log offset below which only readers need the log.
func (c *cleaner) limit() int64 {
	limit := c.log.Flushed()
	if d := c.dispatch; d != nil {
		limit = min(limit, d.Offset())
	}
	return limit
}

// finish ends a pass: it deletes what points to records that are gone, and looks
// after deleted files that readers hold. The caller holds mu.
func (c *cleaner) finish(now time.Time) error {
	if c.stopped {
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

// behind are the queues whose files are still to be deleted, to a minimum of the log.
type pendingQueues struct {
	queues []consumequeue.NamedQueue
	first  int64
	failed bool // for one of them: all are tried again
}

// follow deletes what points to records below first, the log's minimum. The caller
// holds mu.
func (c *cleaner) cleanDerived(first int64, now time.Time) (err error) {
	if c.index != nil {
		_, err = c.index.DeleteBefore(first, now, c.grace)
	}
	if len(c.pending.queues) == 0 && first != c.minAt {
		c.pending = pendingQueues{queues: c.queues.All(), first: first}
	}
	return errors.Join(err, c.cleanQueues(now))
}

// followOn goes on with the queues that follow has left to do, until it has deleted files of
// a batch of them. So deletions in thousands of queues leave the disk time for other work.
// The caller holds mu.
func (c *cleaner) cleanQueues(now time.Time) error {
	b := &c.pending
	if len(b.queues) == 0 || c.stopped {
		return nil
	}
	var errs []error
	for cleaned := 0; len(b.queues) > 0 && cleaned < c.policy.Batch; b.queues = b.queues[1:] {
		e := b.queues[0]
		if c.queues.Get(e.Topic, e.ID) != e.Queue {
			continue // its topic was deleted
		}
		deleted, err := e.DeleteBefore(b.first, now)
		if deleted > 0 {
			cleaned++
		}
		b.failed = b.failed || err != nil
		errs = append(errs, err)
	}
	if len(b.queues) > 0 {
		c.nextAt = now.Add(c.pause)
	} else if !b.failed {
		c.minAt = b.first
	}
	return errors.Join(errs...)
}

// finishDeletions tries again the deletions of topics that failed, and forgets those
// that the log has left behind. It is no part of finish: what cannot be removed of one
// topic does not concern expired files. The caller holds mu.
func (c *cleaner) finishDeletions(now time.Time) error {
	if c.queues == nil || c.stopped {
		return nil
	}
	return errors.Join(c.queues.FinishDeletions(now), c.dispatch.PruneDeletions())
}

// deleteTopic deletes the queues of a topic. Holding mu keeps it from overlapping with a cleaning
// step or following Close.
func (c *cleaner) deleteTopic(topic string) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.stopped {
		return ErrClosing
	}
	return c.dispatch.DeleteTopic(topic)
}

// end refuses further deletions, by hand too, after the one that is under way: the file that
// readers hold up goes now, since queues and index no longer point to it.
func (c *cleaner) end() (err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.stopped = true
	if c.blocked {
		_, err = c.log.Retire(c.log.FileStates()[0].Base, time.Now(), false)
	}
	return err
}

// passesByHand is how many passes one DeleteExpired makes at most.
const manualBatches = 20

// deleteExpired implements Store.DeleteExpired. It stops pausing once closing is closed.
func (c *cleaner) deleteExpired(closing <-chan struct{}) (Deleted, error) {
	var d Deleted
	for range manualBatches * c.policy.Batch {
		c.mu.Lock()
		size, err := c.retire(time.Now(), true, c.limit())
		c.mu.Unlock()
		if err != nil {
			return d, fmt.Errorf("delete expired files: %w", err)
		}
		if size == 0 {
			break
		}
		d.Files++
		d.Bytes += size
		select {
		case <-time.After(c.pause):
		case <-closing:
		}
	}
	for more := true; more; {
		c.mu.Lock()
		err := c.finish(time.Now())
		more = len(c.pending.queues) > 0
		c.mu.Unlock()
		if err != nil {
			return d, fmt.Errorf("delete expired files: %w", err)
		}
		if more {
			time.Sleep(c.pause)
		}
	}
	return d, nil
}
