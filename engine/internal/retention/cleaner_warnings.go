package retention

import (
	"math"
	"time"
)

// reportDeleted counts and logs the deletion of a commit log file.
func (c *Cleaner) reportDeleted(file Deletion) {
	if !file.Forced {
		c.cfg.Logger.Info("commit log file deleted", "file", file.Path, "reason", file.Reason)
		return
	}
	c.forcedFiles.Add(1)
	c.cfg.Logger.Warn("commit log file deleted by force, because the disk is full",
		"file", file.Path, "reason", file.Reason)
}

// reportKeptForDelayed counts the files that are kept only because they hold or follow undelivered
// delayed messages. It warns about them once, and warns again only after the count has returned to
// zero. The caller holds the lock.
func (c *Cleaner) reportKeptForDelayed(state State) {
	keptFiles := c.keptForDelayed(state)
	c.keptFiles.Store(int64(len(keptFiles)))
	if len(keptFiles) == 0 {
		c.warnedKept = false
		return
	}
	if c.warnedKept {
		return
	}
	messages, dueMs := c.cfg.Delivery.CountWaiting(keptFiles[0].Base, keptFiles[len(keptFiles)-1].End)
	if messages == 0 {
		return // they have just been delivered, or their queue entries cannot be read
	}
	c.warnedKept = true
	c.cfg.Logger.Warn("commit log files are kept past their retention because they hold undelivered delayed messages",
		"firstFile", keptFiles[0].Path, "files", len(keptFiles), "messages", messages,
		"firstDue", time.UnixMilli(dueMs), "reason", keptFiles[0].Reason)
}

// keptForDelayed returns the files that would be deleted if no delayed message were waiting. It
// returns nil while the policy still has files to delete.
func (c *Cleaner) keptForDelayed(state State) []Deletion {
	if len(c.cfg.Policy.DueFiles(state)) > 0 {
		return nil
	}
	state.OldestDelayedPlusOne = 0
	unlimited := c.cfg.Policy
	unlimited.FilesPerPass = math.MaxInt
	if len(unlimited.DueFiles(state)) == 0 {
		return nil
	}
	// So far, state has listed only the oldest few files. Repeat with all of them.
	state.Files = c.cfg.Log.FileStates(math.MaxInt)
	return unlimited.DueFiles(state)
}

// reportLostDelayed counts and logs the undelivered delayed messages in a commit log file that is
// about to be deleted. These messages count as lost from now on, even if the file is removed only
// later.
func (c *Cleaner) reportLostDelayed(file Deletion) {
	lost, dueMs := c.cfg.Delivery.CountWaiting(file.Base, file.End)
	if lost == 0 {
		return
	}
	c.lostDelayed.Add(lost)
	c.cfg.Logger.Warn("deleting a commit log file that holds undelivered delayed messages; the messages are lost",
		"file", file.Path, "messages", lost, "firstDue", time.UnixMilli(dueMs), "reason", file.Reason)
}

// warnFilling logs a warning when a pass finds nothing to delete although disk usage is above
// DiskMaxUsedPercent. It does not warn again until usage has dropped. The caller holds the lock.
func (c *Cleaner) warnFilling(state State) {
	disk := Fullest(state.Disks)
	p := &c.cfg.Policy
	filling := disk.UsedPercent > p.DiskMaxUsedPercent
	if filling && c.cfg.Reaper.Backlog() > 0 {
		return // deleted files are about to free space
	}
	if filling && !c.warnedFilling {
		c.cfg.Logger.Warn("the disk is filling up, but no commit log file is due for deletion; puts are rejected above diskWarningPercent",
			"disk", disk.Path, "percent", disk.UsedPercent, "diskMaxUsedPercent", p.DiskMaxUsedPercent,
			"fileReserved", p.FileReserved, "diskWarningPercent", c.cfg.Disk.warningPercent, "logBytes", state.logBytes())
	}
	c.warnedFilling = filling
}
