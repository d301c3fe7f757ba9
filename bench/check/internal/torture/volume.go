package torture

import (
	"commitlab/engine/enginetest"
	"commitlab/engine/fsutil"
)

// These are levels of usage of the simulated volume.
const (
	forcePercent = 85 // above it, files are deleted by force if the store is told to do so
	fullPercent  = 93 // the store rejects puts
)

// LeastForcedLogBytes is the smallest Options.MaxLogBytes for Options.Force. The usage of the volume
// includes the unwritten parts of the last files, so the log is shorter than the limit.
const LeastForcedLogBytes = 2 * LeastMaxLogBytes

// shareVolume makes the store see a volume that other programs have nearly filled. The store gets
// its default thresholds of disk usage, and with Force also forced deletion.
func (c *child) shareVolume() {
	o := &c.options
	o.DiskMaxUsedPercent, o.DiskWarningPercent = 0, 0
	if c.Force {
		o.MaxLogBytes = noLogLimit // the volume limits the log instead
	}
	if c.Force || c.Fault == faultForceDeletion {
		o.DiskCleanForciblyPercent = forcePercent
	}
	*o = enginetest.WithDiskUsage(*o, c.volumeUsage)
}

// volumeUsage measures the simulated volume. With Force, its usage exceeds forcePercent once the
// log's files exceed MaxLogBytes. Otherwise it always does so by one byte, so that a store that
// deletes by force would lose messages at once.
func (c *child) volumeUsage(string) (fsutil.DiskUsage, error) {
	onePercent := max(c.MaxLogBytes, 16<<20)
	if c.Session.Backup != "" { // which needs room on the same volume
		onePercent = max(onePercent, 1<<40)
	}
	used := forcePercent*onePercent + 1
	switch {
	case c.volumeFull.Load():
		used = fullPercent * onePercent
	case c.Force:
		files, err := c.Image.logFiles()
		if err != nil {
			return fsutil.DiskUsage{}, err
		}
		used = forcePercent*onePercent - c.MaxLogBytes + int64(len(files))*c.options.CommitLogFileBytes
	}
	total := uint64(100 * onePercent)
	free := total - min(uint64(used), total)
	return fsutil.DiskUsage{Total: total, Free: free, Available: free}, nil
}
