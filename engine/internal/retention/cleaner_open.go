package retention

import (
	"errors"
	"time"
)

// MakeRoom frees disk space for recovery, by deleting expired files below the log offset limit. It
// saves no queue offsets, so recovery must be able to find them without those files. It does not
// use cfg.Dispatch.
func MakeRoom(cfg Config, limit int64) {
	now := time.Now()
	c := &Cleaner{cfg: cfg}
	c.startClock(now)
	c.makeRoom(now, limit, c.tryDelete)
}

// makeRoom deletes expired files below the log offset limit while disk usage is above
// DiskMaxUsedPercent. A failed deletion is only logged. c must not be shared yet.
//
// Retention normally waits an hour before it counts downtime toward the age of a file. With forced
// deletion on a full disk, makeRoom counts it at once, because unexpired files may then go too.
func (c *Cleaner) makeRoom(now time.Time, limit int64, deleteFile func(State, Deletion) (bool, error)) {
	policy := c.cfg.Policy
	policy.DiskCleanForciblyPercent = 0 // a full disk alone is no reason to delete a file here
	for {
		state := c.measureState(now, limit)
		// Recovery may not have set the end of the log yet, so use limit as a lower bound.
		state.LogEnd = limit
		usedPercent := Fullest(state.Disks).UsedPercent
		if c.cfg.Policy.DiskCleanForciblyPercent > 0 && c.cfg.Policy.isFull(usedPercent) {
			state.UntrustedJump = 0 // count the downtime
		}
		file := policy.Decide(state).FileToDelete
		if usedPercent <= policy.DiskMaxUsedPercent || file == nil {
			return
		}
		deleted, err := deleteFile(state, *file)
		if err != nil {
			c.cfg.Logger.Warn("disk usage is above diskMaxUsedPercent, and an expired commit log file cannot be deleted; "+
				"the store opens anyway", "percent", usedPercent, "err", err)
		}
		if !deleted {
			return
		}
		c.reportDeleted(*file)
		c.cfg.Reaper.Drain() // free the file now, so that the next measurement shows the space
	}
}

// maxCatchUpTime is how long deleteOverdue may delay Open.
const maxCatchUpTime = time.Second

// deleteOverdue deletes the expired files that have missed a deletion hour, without pauses. A
// program may close the store too soon for the passes to do that. They delete what is left here, and
// retry after a failure. c must not be shared yet.
func (c *Cleaner) deleteOverdue(now time.Time) {
	logStart := c.cfg.Log.MinOffset()
	var err error
	for more := true; more && time.Since(now) < maxCatchUpTime; {
		state := c.measureState(now, c.deletableBelow())
		file := c.cfg.Policy.Decide(state).FileToDelete
		if file == nil || !file.Overdue {
			break
		}
		more, err = c.deleteOrReport(state, file)
	}
	if c.cfg.Log.MinOffset() > logStart {
		err = errors.Join(err, c.finishPass(now))
	}
	if err != nil {
		c.cfg.Logger.Warn("expired files cannot be deleted; the store opens anyway", "err", err)
	}
}

// isFull reports whether a disk usage exceeds the level at which files are deleted by force, or the
// level at which puts are rejected. A usage of 100 % is full whatever those levels are.
func (p Policy) isFull(percent int) bool {
	return percent > p.forcePercent() || percent > p.DiskWarningPercent || percent >= 100
}

// DiskFull measures the disks and reports whether one of them is full.
func (p Policy) DiskFull(watch *DiskWatch) bool {
	disks, _ := watch.measure() // the disk watch logs measurement errors
	return p.isFull(Fullest(disks).UsedPercent)
}
