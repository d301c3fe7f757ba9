package retention

import "time"

// StartClock initializes the clock from which retention computes the age of files. The system time
// may be wrong after a reboot, so for the first hour the clock counts from the newest of the given
// store times; see [Clock]. Store times in the future are ignored.
func (c *Cleaner) StartClock(now time.Time, storeMs ...int64) {
	var newestMs int64
	for _, ms := range storeMs {
		if ms <= now.UnixMilli() {
			newestMs = max(newestMs, ms)
		}
	}
	if newestMs == 0 { // no usable store time, so the wall clock is trusted
		return
	}
	c.Lock()
	defer c.Unlock()
	c.downtimeUnreported = c.clock.Start(time.UnixMilli(newestMs), now, now.Sub(c.createdAt))
}

// MakeRoom frees disk space during Open, because recovery needs space to write. It deletes expired
// files below the log offset limit while disk usage is above DiskMaxUsedPercent. A failed deletion
// is only logged.
//
// Retention normally waits an hour before it counts downtime toward the age of a file. On a full
// disk MakeRoom counts the downtime at once, since the store might not open otherwise.
func (c *Cleaner) MakeRoom(now time.Time, limit int64) {
	c.Lock()
	defer c.Unlock()
	policy := c.Policy
	policy.CleanFileForcibly = false // a full disk alone is no reason to delete a file here
	for {
		state := c.measureState(now)
		// Recovery may not have set the end of the log yet, so use limit as a lower bound.
		state.DeletableBelow, state.LogEnd = limit, limit
		usedPercent := Fullest(state.Disks).UsedPercent
		if c.isFull(usedPercent) {
			state.UntrustedJump = 0 // count the downtime
		}
		file := policy.Decide(state).FileToDelete
		if usedPercent <= policy.DiskMaxUsedPercent || file == nil {
			return
		}
		deleted, err := c.tryDelete(state, *file)
		if err != nil {
			c.Logger.Warn("disk usage is above diskMaxUsedPercent, and an expired commit log file cannot be deleted; "+
				"the store opens anyway", "percent", usedPercent, "err", err)
		}
		if !deleted {
			return
		}
		c.reportDeleted(*file)
		c.Reaper.Drain() // free the file now, so that the next measurement shows the space
	}
}

// isFull reports whether a disk usage exceeds the level at which files are deleted by force, or the
// level at which puts are rejected. A usage of 100 % is full whatever those levels are.
func (c *Cleaner) isFull(percent int) bool {
	return percent > c.Policy.DiskCleanForciblyPercent || percent > c.Disk.warningPercent || percent >= 100
}

// DiskFull measures the disks and reports whether one of them is full.
func (c *Cleaner) DiskFull() bool {
	disks, _ := c.Disk.measure() // the disk watch logs measurement errors
	return c.isFull(Fullest(disks).UsedPercent)
}
