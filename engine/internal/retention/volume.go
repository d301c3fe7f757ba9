package retention

import (
	"path/filepath"

	"commitlab/engine/fsutil"
	"commitlab/engine/internal/storedir"
)

// VolumeOf measures the volume that holds the commit log of dir, or that will hold it. The result
// is zero if the volume cannot be measured.
func VolumeOf(dir storedir.Layout, measure func(path string) (fsutil.DiskUsage, error)) Disk {
	// The directory may not exist yet, so try its parents too.
	for path := dir.CommitLogDir(); ; path = filepath.Dir(path) {
		usage, err := measure(path)
		isRoot := path == filepath.Dir(path)
		if err == nil || isRoot {
			volume, _ := NewDisk(path, usage) // zero if the measurement failed or is inconsistent
			return volume
		}
	}
}

// sameDevice reports whether two paths are on the same file system.
func sameDevice(a, b string) bool {
	// A path that cannot be examined gives device 0, which matches no real device.
	deviceA, _, _ := fsutil.DeviceAndSize(a)
	deviceB, _, _ := fsutil.DeviceAndSize(b)
	return deviceA == deviceB
}
