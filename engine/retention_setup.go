package engine

import (
	"commitlab/engine/internal/retention"
	"commitlab/engine/internal/segment"
)

// deleteFileBatch is the maximum number of commit log files that one retention pass deletes.
const deleteFileBatch = 10

// cleanerSettings extracts the settings of the cleaner from resolved options.
func (o Options) cleanerSettings() cleanerSettings {
	hours, err := retention.ParseHours(o.DeleteWhen)
	if err != nil {
		panic("engine: resolved options have an invalid deleteWhen: " + o.DeleteWhen)
	}
	return cleanerSettings{
		policy: retention.Policy{
			FileReserved: o.FileReserved, Hours: hours, MaxLogBytes: o.MaxLogBytes, Batch: deleteFileBatch,
			DiskMaxUsedPercent: o.DiskMaxUsedPercent, DiskCleanForciblyPercent: o.DiskCleanForciblyPercent,
			CleanFileForcibly: !o.DisableCleanFileForcibly, KeepDelayed: !o.DisableKeepDelayed,
		},
		fileBytes: o.CommitLogFileBytes, interval: o.CleanInterval, pause: o.DeleteFileInterval, grace: o.DestroyForceAfter,
		manual: o.manual, blocking: o.Destroy == DestroyBlocking, onDestroy: o.OnDestroy,
	}
}

// prepareRetention creates the components that unmap deleted files and monitor disk usage.
func (s *Store) prepareRetention() {
	s.reaper = segment.NewReaper(segment.ReaperOptions{
		Destroy: segment.Destruction(s.opt.Destroy), Observe: s.opt.destroyObserver(), Wake: s.wakers.reaper.Wake,
		Gradual: s.opt.Flush == FlushSync && s.opt.Destroy == DestroyBackground,
	})
	s.disk = newDiskWatch(s.opt, s.diskPaths()...)
	if s.disk.usage == nil {
		s.disk.usage = s.diskUsage
	}
}

// logRetention logs the retention settings.
func (s *Store) logRetention() {
	o := s.opt
	s.opt.Logger.Info("commit log retention settings", "store", string(s.dir), "fileReserved", o.FileReserved, "deleteWhen", o.DeleteWhen, "maxLogBytes", o.MaxLogBytes,
		"diskMaxUsedPercent", o.DiskMaxUsedPercent, "diskCleanForciblyPercent", o.DiskCleanForciblyPercent,
		"diskWarningPercent", o.DiskWarningPercent, "cleanFileForcibly", !o.DisableCleanFileForcibly, "keepDelayed", !o.DisableKeepDelayed, "destroy", string(o.Destroy))
}
