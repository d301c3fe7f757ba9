package engine

import (
	"time"

	"commitlab/engine/internal/retention"
)

// reportKept counts the files that are kept only because they hold or follow undelivered delayed
// messages. It logs one warning until that count is zero again. The caller holds mu.
func (c *cleaner) reportKept(present retention.State) {
	without := c.policy
	without.KeepDelayed, without.Batch = false, len(present.Files)
	kept := without.Plan(present)
	c.kept.Store(int64(len(kept)))
	if c.warnedKept = c.warnedKept && len(kept) > 0; c.warnedKept || len(kept) == 0 {
		return
	}
	messages, dueMs := waitingDelayed(c.delivery, kept[0].Base, kept[len(kept)-1].End)
	if c.warnedKept = messages > 0; !c.warnedKept {
		return // all are delivered, and the files are deleted once that progress is saved
	}
	c.logger.Warn("commit log files are kept past their retention because they hold undelivered delayed messages; keepDelayed=off deletes the files and loses those messages",
		"firstFile", kept[0].Path, "files", len(kept), "messages", messages, "firstDue", time.UnixMilli(dueMs), "reason", kept[0].Reason)
}

// reportLostDelayed counts and logs the undelivered delayed messages in a commit log file that is
// about to be deleted. These messages count as lost from now on, even if the file is removed only
// later.
func (c *cleaner) reportLostDelayed(r retention.Deletion) {
	lost, dueMs := waitingDelayed(c.delivery, r.Base, r.End)
	if lost == 0 {
		return
	}
	c.lost.Add(lost)
	c.logger.Warn("deleting a commit log file that holds undelivered delayed messages; the messages are lost", "file", r.Path, "messages", lost, "firstDue", time.UnixMilli(dueMs), "reason", r.Reason)
}

// warnFilling logs a warning when a pass finds nothing to delete although disk usage is above
// DiskMaxUsedPercent. It does not warn again until usage has dropped. The caller holds mu.
func (c *cleaner) warnFilling(disk retention.Disk) {
	p := &c.policy
	filling := disk.Percent > p.DiskMaxUsedPercent
	if filling && c.reaper.Backlog() > 0 {
		return // deleted files are about to free space
	}
	if filling && !c.filling {
		c.logger.Warn("the disk is filling up, but no commit log file can be deleted because none has expired or only the last one is left; puts are rejected above diskWarningPercent",
			"disk", disk.Path, "percent", disk.Percent, "diskMaxUsedPercent", p.DiskMaxUsedPercent, "fileReserved", p.FileReserved,
			"diskWarningPercent", c.disk.warning)
	}
	c.filling = filling
}

// reportIdle logs, once, that a commit log file is kept only because the time for which the store
// was idle before Open does not count toward its age yet. The caller holds mu.
func (c *cleaner) reportIdle(present retention.State) {
	if !c.wasIdle || present.Ahead == 0 {
		return
	}
	trusted := present.Now.Add(-present.Ahead)
	present.Ahead = 0
	if kept := c.policy.Plan(present); len(kept) > 0 {
		c.wasIdle = false
		c.logger.Info("commit log files that expired while the store was closed or idle are kept for the first hour after it was opened, as a precaution against a wrong system time",
			"firstFile", kept[0].Path, "now", present.Now, "untilThen", trusted)
	}
}
