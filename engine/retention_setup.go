package engine

import (
	"commitlab/engine/fsutil"
	"commitlab/engine/internal/retention"
	"commitlab/engine/internal/segment"
)

// deleteFileBatch is the maximum number of commit log files that one retention pass deletes.
const deleteFileBatch = 10

// retentionPolicy extracts the rules of retention from resolved options.
func (o Options) retentionPolicy() retention.Policy {
	hours, err := retention.ParseHours(o.DeleteWhen)
	if err != nil {
		panic("engine: resolved options have an invalid deleteWhen: " + o.DeleteWhen)
	}
	return retention.Policy{
		FileReserved:             o.FileReserved,
		Hours:                    hours,
		FileBytes:                o.CommitLogFileBytes,
		MaxLogBytes:              o.MaxLogBytes,
		DiskMaxUsedPercent:       o.DiskMaxUsedPercent,
		DiskCleanForciblyPercent: o.DiskCleanForciblyPercent,
		DiskWarningPercent:       o.DiskWarningPercent,
		CleanFileForcibly:        !o.DisableCleanFileForcibly,
		KeepDelayed:              !o.DisableKeepDelayed,
		Batch:                    deleteFileBatch,
	}
}

// prepareRetention creates the components that free deleted files and monitor disk usage.
func (s *Store) prepareRetention() {
	s.reaper = segment.NewReaper(segment.ReaperOptions{
		Destroy: segment.Destruction(s.opt.Destroy), Observe: s.opt.destroyObserver(), Wake: s.wakers.reaper.Wake,
		Gradual: s.opt.Destroy == DestroyBackground && s.offline == nil,
	})
	usage := s.opt.diskUsage
	if usage == nil {
		usage = s.diskUsage
	}
	s.disk = retention.NewDiskWatch(s.opt.retentionPolicy(), usage, s.diskPaths()...)
}

// newCleaner connects a cleaner to the log, the queues and the index, which must be loaded.
func (s *Store) newCleaner() *retention.Cleaner {
	var wholeFilesIn string
	if s.opt.WarmUp || s.opt.MemoryLock {
		wholeFilesIn = s.dir.CommitLog()
	}
	return retention.NewCleaner(retention.Config{
		Log:       s.log,
		Disk:      s.disk,
		Reaper:    s.reaper,
		Ends:      retention.NewQueueEnds(s.dir, s.log, s.queues),
		Queues:    s.queues,
		Dispatch:  s.dispatch,
		Index:     s.index,
		Logger:    s.opt.Logger,
		Waker:     s.wakers.cleaner,
		Closing:   s.closing,
		OnDestroy: s.opt.destroyObserver(),
		Policy:    s.opt.retentionPolicy(),
		Interval:  s.opt.CleanInterval,
		Pause:     s.opt.DeleteFileInterval,
		Grace:     s.opt.DestroyForceAfter,
		Manual:    s.opt.manual,
		Blocking:  s.opt.Destroy == DestroyBlocking,

		WholeFilesIn: wholeFilesIn,
	})
}

// diskUsage measures the disk that holds path, and counts the space that the log has reserved there
// as free. Only the log can use that space, so it at most doubles the available bytes, and a disk
// without room for the queues is still full.
func (s *Store) diskUsage(path string) (fsutil.DiskUsage, error) {
	before := s.log.Reserved() // it may grow or shrink during the measurement
	u, err := fsutil.Usage(path)
	device, _, _ := fsutil.DeviceAndSize(path)
	if logDevice, _, _ := fsutil.DeviceAndSize(s.dir.CommitLog()); device == logDevice {
		reserved := min(uint64(max(before, s.log.Reserved())), u.Available, u.Total-u.Free)
		u.Free, u.Available = u.Free+reserved, u.Available+reserved
	}
	return u, err
}

// logRetention logs the retention settings, and warns if the existing files are too large for them.
func (s *Store) logRetention() {
	o := s.opt
	if err := o.checkFileSize(volumeOf(s.dir)); err != nil && s.offline == nil {
		o.Logger.Warn("the existing commit log files are too large; the log may exceed its limit or fill the disk",
			"store", string(s.dir), "reason", err)
	}
	s.opt.Logger.Info("commit log retention settings", "store", string(s.dir), "fileReserved", o.FileReserved, "deleteWhen", o.DeleteWhen, "maxLogBytes", o.MaxLogBytes,
		"diskMaxUsedPercent", o.DiskMaxUsedPercent, "diskCleanForciblyPercent", o.DiskCleanForciblyPercent,
		"diskWarningPercent", o.DiskWarningPercent, "cleanFileForcibly", !o.DisableCleanFileForcibly, "keepDelayed", !o.DisableKeepDelayed, "destroy", string(o.Destroy))
}
