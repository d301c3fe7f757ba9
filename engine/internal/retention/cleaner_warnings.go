package retention

import (
	"math"
	"time"
)

// reportDeleted counts and logs the deletion of a commit log file.
func (c *Cleaner) reportDeleted(file Deletion) {
	if !file.Forced {
		c.Logger.Info("commit log file deleted", "file", file.Path, "reason", file.Reason)
		return
	}
	c.forced.Add(1)
	c.Logger.Warn("commit log file deleted by force, because the disk is full", "file", file.Path, "reason", file.Reason)
}

// reportKept counts the files that are kept only because they hold or follow undelivered delayed
// messages. It logs one warning until that count is zero again. The caller holds the lock.
func (c *Cleaner) reportKept(present State) {
	without := c.Policy
	without.KeepDelayed, without.Batch = false, math.MaxInt
	var kept []Deletion
	if len(c.Policy.Plan(present)) == 0 && len(without.Plan(present)) > 0 {
		present.Files = c.Log.FileStates(math.MaxInt)
		kept = without.Plan(present)
	}
	c.kept.Store(int64(len(kept)))
	c.warnedKept = c.warnedKept && len(kept) > 0
	if c.warnedKept || len(kept) == 0 {
		return
	}
	messages, dueMs := waitingDelayed(c.Delivery, kept[0].Base, kept[len(kept)-1].End)
	c.warnedKept = messages > 0
	if !c.warnedKept {
		return // all are delivered, and the files are deleted once that progress is saved
	}
	c.Logger.Warn("commit log files are kept past their retention because they hold undelivered delayed messages; keepDelayed=off deletes the files and loses those messages",
		"firstFile", kept[0].Path, "files", len(kept), "messages", messages, "firstDue", time.UnixMilli(dueMs), "reason", kept[0].Reason)
}

// reportLostDelayed counts and logs the undelivered delayed messages in a commit log file that is
// about to be deleted. These messages count as lost from now on, even if the file is removed only
// later.
func (c *Cleaner) reportLostDelayed(r Deletion) {
	lost, dueMs := waitingDelayed(c.Delivery, r.Base, r.End)
	if lost == 0 {
		return
	}
	c.lost.Add(lost)
	c.Logger.Warn("deleting a commit log file that holds undelivered delayed messages; the messages are lost", "file", r.Path, "messages", lost, "firstDue", time.UnixMilli(dueMs), "reason", r.Reason)
}

// warnFilling logs a warning when a pass finds nothing to delete although disk usage is above
// DiskMaxUsedPercent. It does not warn again until usage has dropped. The caller holds the lock.
func (c *Cleaner) warnFilling(disk Disk) {
	p := &c.Policy
	filling := disk.Percent > p.DiskMaxUsedPercent
	if filling && c.Reaper.Backlog() > 0 {
		return // deleted files are about to free space
	}
	if filling && !c.filling {
		c.Logger.Warn("the disk is filling up, but no commit log file can be deleted because none has expired or only the last one is left; puts are rejected above diskWarningPercent",
			"disk", disk.Path, "percent", disk.Percent, "diskMaxUsedPercent", p.DiskMaxUsedPercent, "fileReserved", p.FileReserved,
			"diskWarningPercent", c.Disk.warning)
	}
	c.filling = filling
}

// reportIdle logs, once, that a commit log file is kept only because the time for which the store
// was idle before Open does not count toward its age yet. The caller holds the lock.
func (c *Cleaner) reportIdle(present State) {
	if !c.wasIdle || present.Ahead == 0 {
		return
	}
	trusted := present.Now.Add(-present.Ahead)
	present.Ahead = 0
	if kept := c.Policy.Plan(present); len(kept) > 0 {
		c.wasIdle = false
		c.Logger.Info("commit log files that expired while the store was closed or idle are kept for the first hour after it was opened, as a precaution against a wrong system time",
			"firstFile", kept[0].Path, "now", present.Now, "untilThen", trusted)
	}
}
