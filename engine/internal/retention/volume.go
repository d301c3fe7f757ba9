package retention

import (
	"path/filepath"

	"commitlab/engine/fsutil"
	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/storedir"
)

// VolumeOf measures the volume that holds the commit log of dir, or that will hold it. The result
// is zero if the volume cannot be measured.
func VolumeOf(dir storedir.Layout) Disk {
	// The directory may not exist yet, so try its parents too.
	for path := dir.CommitLogDir(); ; path = filepath.Dir(path) {
		usage, err := fsutil.Usage(path)
		isRoot := path == filepath.Dir(path)
		if err == nil || isRoot {
			volume, _ := NewDisk(path, usage) // zero if the measurement failed or is inconsistent
			return volume
		}
	}
}

// UsageWithoutReserve measures the disk that holds path. Space that the log has allocated there for
// future appends (its reserve) counts as free.
func UsageWithoutReserve(log *commitlog.Log, dir storedir.Layout, path string) (fsutil.DiskUsage, error) {
	reservedBefore := log.ReservedBytes() // it may grow or shrink during the measurement
	usage, err := fsutil.Usage(path)
	if err != nil {
		return usage, err
	}
	// A path that cannot be examined gives device 0, which matches no real device.
	device, _, _ := fsutil.DeviceAndSize(path)
	logDevice, _, _ := fsutil.DeviceAndSize(dir.CommitLogDir())
	if device == logDevice {
		reserved := uint64(max(reservedBefore, log.ReservedBytes()))
		used := usage.Total - usage.Free
		// The consume queues cannot use the reserve, so a disk with no other room must still count
		// as full. The available space is therefore at most doubled.
		reserved = min(reserved, usage.Available, used)
		usage.Free += reserved
		usage.Available += reserved
	}
	return usage, nil
}
