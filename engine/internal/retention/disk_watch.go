package retention

import (
	"errors"
	"fmt"
	"sync"
	"sync/atomic"

	"commitlab/engine/fsutil"
)

// ErrDiskFull is wrapped by the error for a put on a disk that is too full.
var ErrDiskFull = errors.New("disk is full")

// A DiskWatch measures disk usage. It is separate from the Cleaner, so that it
// stops puts even while a deletion hangs. It is safe for concurrent use.
//
// A disk is too full while its usage exceeds DiskWarningPercent. A disk that cannot be measured keeps
// its previous state.
type DiskWatch struct {
	paths          []string
	usage          func(path string) (fsutil.DiskUsage, error)
	reservedBytes  func() int64
	warningPercent int

	mu         sync.Mutex
	fullByPath map[string]Disk // guarded by mu; the disks that are too full

	usedPercent atomic.Int64          // last measured usage of the fullest disk
	rejection   atomic.Pointer[error] // the error for puts; nil unless a disk is too full
}

// NewDiskWatch returns a DiskWatch that measures the given paths with the function usage. The
// first path is that of the commit log. reservedBytes returns the space that the log has allocated
// for future appends.
func NewDiskWatch(
	p Policy, usage func(path string) (fsutil.DiskUsage, error), reservedBytes func() int64, paths ...string,
) *DiskWatch {
	return &DiskWatch{
		reservedBytes:  reservedBytes,
		paths:          paths,
		usage:          usage,
		warningPercent: p.DiskWarningPercent,
		fullByPath:     make(map[string]Disk),
	}
}

// Check measures the disks once.
func (d *DiskWatch) Check() error {
	_, err := d.measure()
	return err
}

// measure returns the usage of every disk that can be measured, and an error for the others. It
// also updates the results of FullError and UsedPercent.
func (d *DiskWatch) measure() (disks []Disk, err error) {
	d.mu.Lock() // also while measuring, so that an older result never replaces a newer one
	defer d.mu.Unlock()
	var errs []error
	for _, path := range d.paths {
		disk, err := d.measurePath(path)
		if err != nil {
			errs = append(errs, fmt.Errorf("measure disk usage of %s: %w", path, err))
			continue
		}
		disks = append(disks, disk)
	}
	d.updateRejection(disks)
	if len(disks) > 0 { // otherwise keep the last known usage
		d.usedPercent.Store(int64(Fullest(disks).UsedPercent))
	}
	return disks, errors.Join(errs...)
}

// measurePath returns the usage of the disk that holds path. Space that the log has allocated there
// for future appends (its reserve) counts as free.
func (d *DiskWatch) measurePath(path string) (Disk, error) {
	reservedBefore := d.reservedBytes() // it may grow or shrink during the measurement
	usage, err := d.usage(path)
	if err != nil {
		return Disk{}, err
	}
	if !sameDevice(path, d.paths[0]) {
		disk, err := NewDisk(path, usage)
		disk.QueuesOnly = true
		return disk, err
	}
	reserved := uint64(max(reservedBefore, d.reservedBytes()))
	// The consume queues cannot use the reserve, so a disk with no other room must still count as
	// full. The available space is therefore at most doubled.
	reserved = min(reserved, usage.Available, usage.Total-usage.Free)
	usage.Free += reserved
	usage.Available += reserved
	disk, err := NewDisk(path, usage)
	disk.ReservedBytes = int64(reserved)
	return disk, err
}

// UsedPercent returns the last measured usage of the fullest disk.
func (d *DiskWatch) UsedPercent() int { return int(d.usedPercent.Load()) }

// updateRejection updates the set of disks that are too full, and with it the error for puts. The
// caller holds mu.
func (d *DiskWatch) updateRejection(disks []Disk) {
	for _, disk := range disks {
		if disk.UsedPercent > d.warningPercent {
			d.fullByPath[disk.Path] = disk
		} else {
			delete(d.fullByPath, disk.Path)
		}
	}
	if len(d.fullByPath) == 0 {
		d.rejection.Store(nil)
		return
	}
	var fullDisks []Disk
	for _, path := range d.paths {
		fullDisks = append(fullDisks, d.fullByPath[path]) // a zero Disk if it is not full
	}
	err := fmt.Errorf("%w: %s; puts are rejected above diskWarningPercent (%d)",
		ErrDiskFull, Fullest(fullDisks), d.warningPercent)
	d.rejection.Store(&err)
}

// FullError returns an error that wraps ErrDiskFull while a disk is too full, and nil otherwise.
func (d *DiskWatch) FullError() error {
	if rejection := d.rejection.Load(); rejection != nil {
		return *rejection
	}
	return nil
}
