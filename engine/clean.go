package engine

import (
	"errors"
	"fmt"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/segment"
)

// A cleaner deletes what the store need not keep: files of the commit log as
// retention.plan (cleanplan.go) decides, then what points to them: files of the index, and
// files of queues whose last unit is below the log's minimum. The last file of each always
// stays. It is a service.
//
//	pass, every CleanIntervalMs:   plan ─► retire one ─► pause ─► plan ─► …   a batch at most
//	then, if the log's minimum moved:   index, queues: a batch ─► pause ─► a batch ─► …
//
// It plans again for every file, so that it stops as soon as a disk is empty
// enough. A retired file is off the log at once; taking it down is the reaper's. No
// more are retired while mostBacklog files wait for that.
type cleaner struct {
	store  *Store
	began  time.Time // with the monotonic clock
	policy retention

	mu      sync.Mutex
	clock   steadyClock    // guarded by mu
	passAt  time.Time      // guarded by mu; when the next pass begins
	left    int            // guarded by mu; files that this pass may still delete; 0: no pass
	nextAt  time.Time      // guarded by mu; the pause ends
	hungAt  time.Time      // guarded by mu; last attempt at a file that could not be removed
	minAt   int64          // guarded by mu; the log's minimum that the queues were cleaned to
	behind  behind         // guarded by mu
	blocked bool           // guarded by mu; readers hold up the first file, with destroy blocking
	filling bool           // guarded by mu; see warnFilling
	warned  map[int64]bool // guarded by mu; bases of files whose doubtful age was logged
	stopped bool           // guarded by mu; nothing is deleted any more

	forced atomic.Int64 // files deleted that had not expired
	held   atomic.Int64 // deleted files that readers hold
	lost   atomic.Int64 // delayed messages that were deleted and not delivered
	kept   atomic.Int64 // files that stay only because delayed messages wait, at the last pass
}

func newCleaner(s *Store) *cleaner {
	c := &cleaner{store: s, began: time.Now(), policy: s.opt.retention(), warned: make(map[int64]bool)}
	c.passAt = c.began.Add(ms(c.policy.CleanDelayMs))
	return c
}

// pause is the time between two files of a pass.
func (c *cleaner) pause() time.Duration { return ms(c.policy.DeleteFileIntervalMs) }

// force is how long readers may keep a deleted file.
func (c *cleaner) force() time.Duration { return ms(c.policy.DestroyForceMs) }

// Name implements service.Service.
func (c *cleaner) Name() string { return "clean" }

// tick is how often Step is to be called.
func (c *cleaner) tick() time.Duration { return min(ms(c.policy.CleanIntervalMs), c.pause()) }

// retryHanged is the time between attempts at a file that cannot be removed.
const retryHanged = 2 * time.Minute

// mostBacklog is how many files of the log may wait to be taken down. Each still has its
// space, a mapping and a descriptor: to delete faster than files are taken down would free
// nothing.
const mostBacklog = 32

// backlogged reports whether mostBacklog files or more wait to be taken down.
func (c *cleaner) backlogged() bool { return c.store.log.Waiting() >= mostBacklog }

// Step deletes at most one file of the commit log, and what points to it at the
// end of a pass. It reports no work: otherwise its loop would call it again without a pause.
func (c *cleaner) Step(now time.Time) (int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.store.opt.ByHand || now.Before(c.nextAt) {
		return 0, nil
	}
	if c.left == 0 {
		if now.Before(c.passAt) && (!c.oversize() || c.backlogged()) {
			return 0, c.followOn(now)
		}
		c.passAt, c.left = now.Add(ms(c.policy.CleanIntervalMs)), c.policy.batch
	}
	freed, err := c.retire(now, false, c.limit())
	c.nextAt = now.Add(c.pause())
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
	most := c.policy.MaxLogBytes
	return most > 0 && c.store.log.End()-c.store.log.Min() > most
}

// retire deletes the first file that the plan names, if any, and returns its size.
// A file that ends behind limit stays, and all stay while too many wait to be taken
// down. The caller holds mu.
func (c *cleaner) retire(now time.Time, asked bool, limit int64) (size int64, err error) {
	s := c.store
	if c.stopped {
		return 0, ErrClosing
	}
	settled, stepped := c.clock.at(now, now.Sub(c.began))
	if stepped {
		s.opt.Logger.Warn("the clock was set forward; the ages of commit log files follow it an hour later, unless it is set back", "now", now, "untilThen", settled)
	}
	disks, _ := s.disk.measure() // the disk watch logs what cannot be measured
	// A full disk needs the space more than the log needs files to recycle.
	reuse := fullest(disks).percent <= c.policy.DiskMaxUsedPercent
	if s.recycler != nil && !reuse {
		if err := s.recycler.Drop(); err != nil {
			return 0, err
		}
	}
	if c.backlogged() {
		return 0, nil
	}
	_, delayed, _ := s.waitingDelayed(s.log.Min(), math.MaxInt64)
	present := situation{
		now: now, ahead: now.Sub(settled), disks: disks, files: s.log.FileStates(), limit: limit, delayed: delayed, asked: asked, freeing: s.reaper.Backlog() > 0,
	}
	due := c.policy.plan(present)
	if len(due) == 0 {
		c.noteKept(present)
		c.warnFilling(fullest(disks))
		return 0, nil
	}
	r := due[0]
	if r.doubt != "" && !c.warned[r.Base] {
		c.warned[r.Base] = true
		s.opt.Logger.Warn("age of a commit log file is doubtful", "file", r.Path, "reason", r.doubt)
	}
	if r.Hanged && !c.hungAt.IsZero() && now.Sub(c.hungAt) < retryHanged {
		return 0, nil
	}
	if !r.Hanged {
		c.missDelayed(r)
	}
	if c.blocked = s.opt.Destroy == segment.DestroyBlocking && s.log.Withdraw(now, c.force()); c.blocked {
		return 0, nil
	}
	retired, err := s.log.Retire(r.Base, now, reuse)
	if !retired {
		c.hungAt = now
		return 0, err
	}
	if err != nil {
		s.opt.Logger.Warn("a deleted commit log file could not be unmapped or closed; its space may stay in use until the process ends", "err", err)
	}
	c.hungAt = time.Time{}
	delete(c.warned, r.Base)
	if r.forced {
		c.forced.Add(1)
		s.opt.Logger.Warn("commit log file deleted by force", "file", r.Path, "reason", r.reason)
	} else {
		s.opt.Logger.Info("commit log file deleted", "file", r.Path, "reason", r.reason)
	}
	return r.End - r.Base, nil
}

// noteKept counts the files that stay only because delayed messages wait, and logs when there
// begin to be some. The caller holds mu.
func (c *cleaner) noteKept(present situation) {
	without := c.policy
	without.KeepDelayed, without.batch = Off, len(present.files)
	kept := without.plan(present)
	if c.kept.Swap(int64(len(kept))) > 0 || len(kept) == 0 {
		return
	}
	messages, _, dueMs := c.store.waitingDelayed(kept[0].Base, kept[len(kept)-1].End)
	c.store.opt.Logger.Warn("the commit log keeps files for longer than it should, since delayed messages wait in them; with keepDelayed=off they are deleted, and the messages lost",
		"firstFile", kept[0].Path, "files", len(kept), "messages", messages, "firstDue", time.UnixMilli(dueMs), "reason", kept[0].reason)
}

// missDelayed names the delayed messages that wait in a file which is to go now. Nobody can
// read them any more, even if the file itself stays for a while.
func (c *cleaner) missDelayed(r retirement) {
	lost, _, dueMs := c.store.waitingDelayed(r.Base, r.End)
	if lost == 0 {
		return
	}
	c.lost.Add(lost)
	c.store.opt.Logger.Warn("delayed messages are deleted before they were delivered", "file", r.Path, "messages", lost, "firstDue", time.UnixMilli(dueMs), "reason", r.reason)
}

// warnFilling logs, once until the disk is emptier, that a pass found nothing to delete on
// a disk that is fuller than it may be. The caller holds mu.
func (c *cleaner) warnFilling(disk diskUse) {
	p := &c.policy
	filling := disk.percent > p.DiskMaxUsedPercent
	if filling && c.store.reaper.Backlog() > 0 {
		return // space is about to be free
	}
	if filling && !c.filling {
		c.store.opt.Logger.Warn("a disk fills up, and no file of the commit log can be deleted: none has expired, or only the last one is left; puts are refused above diskWarningPercent",
			"disk", disk.path, "percent", disk.percent, "diskMaxUsedPercent", p.DiskMaxUsedPercent, "fileReservedMs", p.FileReservedMs,
			"diskWarningPercent", p.DiskWarningPercent)
	}
	c.filling = filling
}

// begin starts the clock that ages are judged by. storeMs are times of records, the
// newest among them; those from the future are ignored.
func (c *cleaner) begin(now time.Time, storeMs ...int64) {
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
	if c.clock.begin(newest, now, now.Sub(c.began)) {
		c.store.opt.Logger.Info("nothing was stored for a while, or the clock was set forward; the ages of commit log files follow it an hour later", "now", now, "untilThen", newest)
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
	c.policy.CleanFileForcibly = Off
	defer func() { c.policy, c.clock = policy, clock }()
	for {
		disks, _ := c.store.disk.measure()
		used := fullest(disks).percent
		if used <= c.policy.DiskMaxUsedPercent {
			return
		}
		if c.clock = clock; used > c.policy.DiskCleanForciblyPercent {
			c.clock = steadyClock{}
		}
		size, err := c.retire(now, false, end)
		if err != nil {
			c.store.opt.Logger.Warn("an expired commit log file cannot be deleted, though the disk is full; the store opens with it", "percent", used, "err", err)
		}
		if size == 0 || err != nil {
			return
		}
		c.store.reaper.Drain()
	}
}

// limit is the log offset below which only readers need the log.
func (c *cleaner) limit() int64 {
	limit := c.store.log.Flushed()
	if d := c.store.dispatch; d != nil {
		limit = min(limit, d.complete())
	}
	return limit
}

// finish ends a pass: it deletes what points to records that are gone, and looks
// after deleted files that readers hold. The caller holds mu.
func (c *cleaner) finish(now time.Time) error {
	s := c.store
	if c.stopped {
		return ErrClosing
	}
	held, err := s.log.Reap(now, c.force())
	if c.blocked {
		held++
	}
	errs := []error{err}
	if s.queues != nil {
		errs = append(errs, c.follow(s.log.Min(), now))
		n, err := s.queues.Reap(now, c.force())
		held += n
		errs = append(errs, err)
	}
	c.held.Store(int64(held))
	return errors.Join(errs...)
}

// behind are the queues whose files are still to be deleted, to a minimum of the log.
type behind struct {
	queues []consumequeue.NamedQueue
	first  int64
	failed bool // for one of them: all are tried again
}

// follow deletes what points to records below first, the log's minimum. The caller
// holds mu.
func (c *cleaner) follow(first int64, now time.Time) (err error) {
	s := c.store
	if s.index != nil {
		_, err = s.index.DeleteBefore(first, now, c.force())
	}
	if len(c.behind.queues) == 0 && first != c.minAt {
		c.behind = behind{queues: s.queues.All(), first: first}
	}
	return errors.Join(err, c.followOn(now))
}

// followOn goes on with the queues that follow has left to do, until it has deleted files of
// a batch of them. So deletions in thousands of queues leave the disk time for other work.
// The caller holds mu.
func (c *cleaner) followOn(now time.Time) error {
	b := &c.behind
	if len(b.queues) == 0 || c.stopped {
		return nil
	}
	var errs []error
	for lost := 0; len(b.queues) > 0 && lost < c.policy.batch; b.queues = b.queues[1:] {
		e := b.queues[0]
		if c.store.queues.Get(e.Topic, e.ID) != e.Queue {
			continue // its topic was deleted
		}
		deleted, err := e.DeleteBefore(b.first, now)
		if deleted > 0 {
			lost++
		}
		b.failed = b.failed || err != nil
		errs = append(errs, err)
	}
	if len(b.queues) > 0 {
		c.nextAt = now.Add(c.pause())
	} else if !b.failed {
		c.minAt = b.first
	}
	return errors.Join(errs...)
}

// finishDeletions tries again the deletions of topics that failed, and forgets those
// that the log has left behind. It is no part of finish: what cannot be removed of one
// topic does not concern expired files. The caller holds mu.
func (c *cleaner) finishDeletions(now time.Time) error {
	s := c.store
	if s.queues == nil || c.stopped {
		return nil
	}
	return errors.Join(s.queues.FinishDeletions(now), s.dispatch.forgetForgotten(s.dir))
}

// end refuses further deletions, by hand too, after the one that is under way: the file that
// readers hold up goes now, since queues and index no longer point to it.
func (c *cleaner) end() (err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.stopped = true
	if c.blocked {
		_, err = c.store.log.Retire(c.store.log.FileStates()[0].Base, time.Now(), false)
	}
	return err
}

// Deleted is what a deletion by hand did.
type Deleted struct {
	Files int   `json:"files"` // of the commit log
	Bytes int64 `json:"bytes"`
}

// passesByHand is how many passes one DeleteExpired makes at most.
const passesByHand = 20

// DeleteExpired deletes expired files of the commit log now, whatever the hour,
// and what points to them in queues and index: at most 20 batches, with the usual
// pause after each file, and none while 32 files wait to be taken down: then the next
// call goes on. When it returns the files are off the log; their disk space follows
// by the option destroy. What has expired is as with the option
// fileReservedMs.
func (s *Store) DeleteExpired() (Deleted, error) {
	var d Deleted
	c := s.cleaner
	for range passesByHand * c.policy.batch {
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
		case <-time.After(c.pause()):
		case <-s.closing:
		}
	}
	for more := true; more; {
		c.mu.Lock()
		err := c.finish(time.Now())
		more = len(c.behind.queues) > 0
		c.mu.Unlock()
		if err != nil {
			return d, fmt.Errorf("delete expired files: %w", err)
		}
		if more {
			time.Sleep(c.pause())
		}
	}
	return d, nil
}
