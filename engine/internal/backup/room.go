package backup

import (
	"cmp"
	"fmt"

	"commitlab/engine/fsutil"
	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/retention"
	"commitlab/engine/internal/storedir"
)

// maxMarginBytes is the room that a backup leaves for puts. On a small disk, it is one percent.
const maxMarginBytes = 256 << 20

// check returns an error if the backup must stop instead of writing n more bytes. It stops before
// the store would reject puts or delete unexpired messages because of it.
func (j *job) check(n int64) error {
	if err := j.checkOpen(); err != nil {
		return err
	}
	policy := j.src.Policy
	limit := min(policy.DiskWarningPercent, cmp.Or(policy.DiskCleanForciblyPercent, 100))
	for _, dir := range j.sharedDirs {
		if disk, fits := j.fits(dir, n, limit); !fits {
			return fmt.Errorf("%w: %v, and the copy would take the room that the store needs below %d %%; choose another disk",
				retention.ErrDiskFull, disk, limit)
		}
	}
	if disk, fits := j.fits(j.src.Dir.CommitLogDir(), 0, policy.DiskWarningPercent); !fits && j.holdsDeletedFiles() {
		return fmt.Errorf("%w: %v, and the store needs the space of deleted log files that are not copied yet; "+
			"try again with fewer puts or a faster destination", retention.ErrDiskFull, disk)
	}
	return nil
}

func (j *job) checkOpen() error {
	select {
	case <-j.src.Closing:
		return commitlog.ErrClosing
	default:
		return nil
	}
}

// fits reports whether n more bytes keep the disk of dir a margin below a usage of percent. It is true
// for a disk that cannot be measured, because the store ignores such a disk too.
func (j *job) fits(dir string, n int64, percent int) (disk retention.Disk, fits bool) {
	usage, err := j.src.DiskUsage(dir)
	if err == nil {
		disk, err = retention.NewDisk(dir, usage)
	}
	return disk, err != nil || disk.RoomBelow(percent) >= n+min(disk.BytesAt(1), maxMarginBytes)
}

// dirsOnDiskOf returns those directories of store that it watches, and that are on the disk of dest.
func dirsOnDiskOf(dest, store storedir.Layout) (dirs []string) {
	for _, dir := range []string{store.CommitLogDir(), store.ConsumeQueueDir()} {
		if sameDisk(dir, string(dest)) {
			dirs = append(dirs, dir)
		}
	}
	return dirs
}

// sameDisk reports whether two paths share their free space. The subvolumes of Btrfs do, although
// they have different devices.
func sameDisk(a, b string) bool {
	deviceA, _, _ := fsutil.DeviceAndSize(a)
	deviceB, _, _ := fsutil.DeviceAndSize(b)
	usageA, _ := fsutil.Usage(a)
	usageB, _ := fsutil.Usage(b)
	return deviceA == deviceB || usageA == usageB
}
