package retention

import (
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"commitlab/engine/internal/commitlog"
)

// A schedule spreads the deletions that are not urgent over time.
type schedule struct {
	nextPassAt  time.Time // start of the next pass
	pausedUntil time.Time // end of the current pause
	filesLeft   int       // files that this pass may still delete; 0 between passes
}

// A Cleaner is the service that applies a Policy. It works in passes. A pass deletes commit log
// files, with a new decision before each one. It ends by deleting the index and consume queue files
// that point only to deleted records. The last file of each kind is always kept.
//
// A deleted file leaves the log at once. If it is large or readers hold it, segment.Reaper frees it
// later. A Cleaner is safe for concurrent use.
type Cleaner struct {
	cfg       Config
	queueEnds *QueueEnds
	createdAt time.Time // includes a monotonic clock reading

	// The lock is held during every deletion. It guards the fields of this group.
	mu                 sync.Mutex
	schedule           schedule
	clock              Clock
	clockMark          time.Time // the saved mark that is not trusted yet, or zero; see startClock
	growth             growth
	unreclaimed        Unreclaimed
	logEndAtLastFree   int64 // see State.LogEndAtLastFree
	freedBelow         int64 // log offset below which the files had been freed at the last decision
	decisionMayChange  bool  // even without a put
	lastDeleteFailed   bool
	blockedByReaders   bool      // with WaitForReaders: readers still hold the oldest file
	deleteBeganAt      time.Time // time of the first attempt to delete the oldest file
	deleteFailedAt     time.Time // time of the last failed deletion
	retrySyncAt        time.Time // when a failure of preserveOffsets may be retried
	queuesCleanedBelow int64     // start of the log when the queues were last cleaned
	toClean            pendingQueues
	warnedKept         bool   // see reportKeptForDelayed
	downtimeUnreported bool   // see noteUntrustedTime
	warnedFilling      bool   // see warnFilling
	warnedAgePath      string // path of the last file with a logged AgeWarning

	// These fields are reported by Stats.
	forcedFiles, heldFiles, keptFiles atomic.Int64
	lostDelayed                       atomic.Int64
	stallReason                       atomic.Pointer[string]
}

// NewCleaner returns the Cleaner of a recovered store. It decides how far puts may proceed, and
// looks for files to delete in its first Step.
//
// MakeRoom had to keep the records whose queue entries were not durable. If a disk is still full,
// NewCleaner therefore deletes more expired files before it returns. It also deletes those that have
// missed a deletion hour.
func NewCleaner(cfg Config, queueEnds *QueueEnds) *Cleaner {
	now := time.Now()
	c := &Cleaner{cfg: cfg, queueEnds: queueEnds}
	c.startClock(now)
	if cfg.Policy.DiskFull(cfg.Disk) {
		c.makeRoom(now, c.deletableBelow(), c.preserveAndDelete)
	}
	c.logEndAtLastFree = cfg.Log.Appended()
	c.growth = growth{logEnd: c.logEndAtLastFree, seenAt: now}
	c.deleteOverdue(now)
	state, _ := c.updateDecision(now)
	c.noteUntrustedTime(state)
	return c
}

// Name implements service.Service.
func (c *Cleaner) Name() string { return "clean" }

// Tick returns how often Step must be called unless the Cleaner is idle.
func (c *Cleaner) Tick() time.Duration { return min(c.cfg.PassInterval, c.cfg.Pause) }

// Idle returns for how long the Cleaner will have no work; see service.Options.Idle.
func (c *Cleaner) Idle() time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.hasWork() {
		return 0
	}
	return time.Until(c.schedule.nextPassAt)
}

// hasWork reports whether Step has work before the next scheduled pass (round of deletions). The
// caller holds the lock.
func (c *Cleaner) hasWork() bool {
	inPass := c.schedule.filesLeft > 0 || len(c.toClean.queues) > 0
	return inPass || c.decisionMayChange || c.cfg.Admission.needsNewDecision(c.cfg.Log.Appended())
}

// Step applies the policy and deletes at most one commit log file. It returns 1 if it should be
// called again at once, and otherwise 0.
//
// Deletions are grouped into passes, which c.schedule tracks across calls. A pass starts every
// c.cfg.PassInterval and deletes up to Policy.FilesPerPass files, with a pause after each. If space is
// short, a deletion is urgent and waits for neither a pass nor a pause. Between passes, Step
// continues to delete obsolete consume queue files.
func (c *Cleaner) Step(now time.Time) (again int, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.growth.observe(c.cfg.Log.Appended(), now)
	passDue := !now.Before(c.schedule.nextPassAt)
	idle := !passDue && !c.hasWork()
	if idle || c.closing() {
		return 0, nil
	}
	state, decision := c.updateDecision(now)
	// A failed flush does not end the step. Its error is returned with the result.
	var flushErr error
	if decision.Urgent && c.cfg.Log.Flushed() < state.Files[0].End { // only a flushed file can be deleted
		flushErr = c.cfg.Log.Flush()
		c.lastDeleteFailed = flushErr != nil
		state, decision = c.updateDecision(now)
	}
	deleteNow := decision.Urgent && decision.FileToDelete != nil
	if !deleteNow && now.Before(c.schedule.pausedUntil) {
		return 0, flushErr
	}
	if c.schedule.filesLeft == 0 { // between passes
		if !deleteNow && !passDue {
			return 0, errors.Join(flushErr, c.cleanQueues(now))
		}
		c.schedule = schedule{nextPassAt: now.Add(c.cfg.PassInterval), filesLeft: c.cfg.Policy.FilesPerPass} // start a pass
	}
	deleted, passErr := c.continuePass(state, decision.FileToDelete)
	if deleted && deleteNow {
		c.schedule.pausedUntil = now // no pause: deleting the queue and index files is urgent too
		again = 1
	}
	return again, errors.Join(flushErr, passErr)
}

// RunPass runs a whole pass that begins at now, whether or not one is due. It advances now instead
// of pausing. The tests of a whole store call it in place of the background loop.
func (c *Cleaner) RunPass(now time.Time) error {
	c.mu.Lock()
	c.schedule = schedule{}
	c.mu.Unlock()
	for more := true; more; now = now.Add(c.cfg.Pause) {
		if _, err := c.Step(now); err != nil {
			return err
		}
		c.mu.Lock()
		more = c.schedule.filesLeft > 0
		c.mu.Unlock()
	}
	return nil
}

// continuePass deletes the given file, if there is one, and schedules a pause. If nothing was
// deleted or the pass has reached its limit of files, it ends the pass by cleaning the queues, the
// index and the deleted topics. The caller holds the lock.
func (c *Cleaner) continuePass(state State, file *Deletion) (deleted bool, err error) {
	deleted, err = c.deleteOrReport(state, file)
	c.schedule.pausedUntil = state.Now.Add(c.cfg.Pause)
	c.schedule.filesLeft--
	if deleted && c.schedule.filesLeft > 0 {
		return true, err
	}
	c.schedule.filesLeft = 0 // marks the pass as ended
	finishErr := c.finishPass(state.Now)
	if errors.Is(finishErr, commitlog.ErrClosing) { // being interrupted by Close is not a failure
		return deleted, err
	}
	return deleted, errors.Join(err, finishErr, c.finishTopicDeletions())
}

// updateDecision applies the policy to the current state. It publishes the decision for puts to
// obey, and sets the rate at which the reaper frees deleted files. The caller holds the lock.
func (c *Cleaner) updateDecision(now time.Time) (State, Decision) {
	// Read the flag first, so that it is never cleared because of an older measurement.
	noSpace := c.cfg.Admission.putFoundNoSpace.Load()
	state := c.measureState(now, c.deletableBelow())
	if len(state.Files) > 0 && c.cfg.Dispatch.BlockedBefore(state.Files[0].End) {
		state.DeletionBlocked = true // dispatch of the oldest file has failed, or waits for replication
	}
	if noSpace {
		state.PutFoundNoSpace = true
		c.cfg.Admission.markFullIfNoFileFits(state.Disks)
	}
	decision := c.cfg.Policy.Decide(state)
	c.cfg.Reaper.SetMinFreeRate(decision.MinFreeRate)
	c.cfg.Admission.decision.Store(&decision)
	c.decisionMayChange = decision.Urgent || state.DiskFull || decision.FreesSpaceSoon
	if noSpace && !decision.FreesSpaceSoon {
		c.cfg.Admission.putFoundNoSpace.Store(false)
	}
	return state, decision
}

// observedFiles is the number of files that a decision inspects, however long the log is. The later
// ones only help to date the first.
const observedFiles = 8

// oldestFiles returns the files that a decision inspects. These are more than observedFiles if
// impossible store times leave the first one without a date.
func (c *Cleaner) oldestFiles(now time.Time) []commitlog.FileState {
	for n := observedFiles; ; n *= 2 {
		files := c.cfg.Log.FileStates(n)
		if len(files) < n || !isImpossible(files[n-1].FirstMs, now) {
			return files
		}
	}
}

// measureState returns the current state of the log, the disks and the clock, as input for the
// policy. It logs a forward jump of the clock. The caller holds the lock.
func (c *Cleaner) measureState(now time.Time, deletableBelow int64) State {
	trustedNow, jumped := c.clock.TrustedTime(now, now.Sub(c.createdAt))
	if jumped {
		c.cfg.Logger.Warn("the system clock jumped forward; for one hour, retention computes file ages as if it had not, "+
			"in case the jump is a mistake", "now", now, "untilThen", trustedNow)
	}
	state := State{
		Now:             now,
		UntrustedJump:   now.Sub(trustedNow),
		LogEnd:          c.cfg.Log.Appended(),
		GrowthRate:      c.growth.bytesPerSecond,
		UnfreedFiles:    c.cfg.Log.FilesAwaitingReaper(),
		DeletionBlocked: c.lastDeleteFailed,
		DeletableBelow:  deletableBelow,
	}
	if logOffset, ok := c.cfg.Delivery.OldestUndelivered(c.cfg.Log.MinOffset()); ok {
		state.OldestDelayedPlusOne = logOffset + 1
	}
	c.trackFreedFiles(state.UnfreedFiles, state.LogEnd)
	state.LogEndAtLastFree = c.logEndAtLastFree

	// Set FreeingSpace before measuring the disks. In the opposite order, a file that is freed in
	// between could make a disk look full, with no space about to be freed.
	state.FreeingSpace = state.UnfreedFiles > 0 || c.cfg.Reaper.Backlog() > 0
	state.Disks, _ = c.cfg.Disk.measure() // the disk watch logs measurement errors
	state.DiskFull = c.cfg.Disk.FullError() != nil
	state.Files = c.oldestFiles(now)
	if c.cfg.Admission.putFoundNoSpace.Load() || c.cfg.Policy.isFull(Fullest(state.Disks).UsedPercent) {
		c.setDeletableBytes(state.Disks)
	}
	c.unreclaimed = c.unreclaimed.observe(state)
	state.Unreclaimed = c.unreclaimed
	return state
}

// setDeletableBytes sets the field DeletableBytes of each disk. The index is assumed to be on the
// disk of the log.
func (c *Cleaner) setDeletableBytes(disks []Disk) {
	var queueBytes int64
	for _, q := range c.cfg.Queues.All() {
		queueBytes += q.FullFileBytes()
	}
	onLogDisk := max(c.cfg.Log.LastFileEnd()-c.cfg.Policy.FileBytes-c.cfg.Log.MinOffset(), 0)
	if c.cfg.Index != nil {
		onLogDisk += c.cfg.Index.FullFileBytes()
	}
	if !slices.ContainsFunc(disks, func(d Disk) bool { return d.QueuesOnly }) {
		onLogDisk += queueBytes
	}
	for i, disk := range disks {
		disks[i].DeletableBytes = onLogDisk
		if disk.QueuesOnly {
			disks[i].DeletableBytes = queueBytes
		}
	}
}

// trackFreedFiles remembers logEnd if the space of a deleted file has been freed since the last
// call. The caller holds the lock.
func (c *Cleaner) trackFreedFiles(unfreedFiles int, logEnd int64) {
	unfreedBytes := int64(unfreedFiles) * c.cfg.Policy.FileBytes
	freedBelow := c.cfg.Log.MinOffset() - unfreedBytes
	if freedBelow > c.freedBelow {
		c.logEndAtLastFree = logEnd
	}
	c.freedBelow = freedBelow
}

// deletableBelow returns the log offset below which all records are flushed and dispatched. Only
// files below it may be deleted.
func (c *Cleaner) deletableBelow() int64 {
	return min(c.cfg.Log.Flushed(), c.cfg.Dispatch.CompleteBelow())
}

// Stats are the counters of a Cleaner.
type Stats struct {
	ForcedFiles int64  // unexpired files deleted because the disk was full
	HeldFiles   int64  // deleted files that readers still hold
	KeptFiles   int64  // files that the last pass kept only for delayed messages
	LostDelayed int64  // delayed messages deleted before delivery
	StallReason string // why the next offset of a queue keeps the oldest file; usually empty
}

// Stats returns the current counters. It never blocks.
func (c *Cleaner) Stats() Stats {
	s := Stats{
		ForcedFiles: c.forcedFiles.Load(),
		HeldFiles:   c.heldFiles.Load(),
		KeptFiles:   c.keptFiles.Load(),
		LostDelayed: c.lostDelayed.Load(),
	}
	if reason := c.stallReason.Load(); reason != nil {
		s.StallReason = *reason
	}
	return s
}

func (c *Cleaner) closing() bool {
	select {
	case <-c.cfg.Closing:
		return true
	default:
		return false
	}
}

// End is called while the store closes, and waits for any deletion in progress. If readers have
// been blocking the deletion of the oldest log file, End deletes that file now, because the queues
// and the index no longer point to it.
func (c *Cleaner) End() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.dropFutureMark(time.Now())
	if !c.blockedByReaders {
		return nil
	}
	oldestFile := c.cfg.Log.FileStates(1)[0]
	_, err := c.cfg.Log.DeleteOldest(oldestFile.Base)
	return err
}
