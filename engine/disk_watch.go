package engine

import (
	"errors"
	"fmt"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"commitlab/engine/fsutil"
	"commitlab/engine/internal/retention"
)

// A diskWatch is the service that measures disk usage and rejects puts while a disk is too full. It
// is separate from the cleaner, because it matters most when deletion is slow.
//
// It starts to reject puts when usage exceeds DiskWarningPercent, and accepts them again when usage
// has fallen to DiskCleanForciblyPercent. The error names the fullest of the disks that are too
// full. A disk that cannot be measured keeps its previous state.
type diskWatch struct {
	paths             []string
	usage             func(path string) (fsutil.DiskUsage, error)
	warning, forcibly int

	mu   sync.Mutex
	full map[string]retention.Disk // guarded by mu; the disks that are too full, by path

	percent   atomic.Int64          // last measured usage of the fullest disk
	rejection atomic.Pointer[error] // the error for puts; nil while they are accepted
}

func newDiskWatch(o Options, paths ...string) *diskWatch {
	return &diskWatch{
		paths: paths, usage: o.diskUsage, warning: o.DiskWarningPercent, forcibly: o.DiskCleanForciblyPercent,
		full: make(map[string]retention.Disk),
	}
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

// Name implements service.Service.
func (d *diskWatch) Name() string { return "disk-watch" }

// measure returns the usage of every disk that can be measured, and an error for the others.
func (d *diskWatch) measure() (disks []retention.Disk, err error) {
	var errs []error
	for _, path := range d.paths {
		ratio := 0.0
		usage, err := d.usage(path)
		if err == nil {
			ratio, err = usage.Ratio()
		}
		if err != nil {
			errs = append(errs, fmt.Errorf("measure disk usage of %s: %w", path, err))
			continue
		}
		disks = append(disks, retention.Disk{Path: path, Percent: int(math.Round(ratio * 100))})
	}
	return disks, errors.Join(errs...)
}

// Step measures the disks once and decides whether puts are accepted.
func (d *diskWatch) Step(time.Time) (int, error) {
	disks, err := d.measure()
	if len(disks) > 0 {
		d.percent.Store(int64(retention.Fullest(disks).Percent))
	}
	d.evaluate(disks)
	return 0, err
}

// evaluate updates the set of disks that are too full, and with it the error for puts.
func (d *diskWatch) evaluate(disks []retention.Disk) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, u := range disks {
		if _, full := d.full[u.Path]; u.Percent > d.warning || full && u.Percent > d.forcibly {
			d.full[u.Path] = u
		} else {
			delete(d.full, u.Path)
		}
	}
	if len(d.full) == 0 {
		d.rejection.Store(nil)
		return
	}
	var full []retention.Disk
	for _, path := range d.paths {
		full = append(full, d.full[path])
	}
	err := fmt.Errorf("%w: %s; puts are rejected above diskWarningPercent (%d) until usage falls to diskCleanForciblyPercent (%d)",
		ErrDiskFull, retention.Fullest(full), d.warning, d.forcibly)
	d.rejection.Store(&err)
}

// check returns an error that wraps ErrDiskFull while puts are rejected, and nil otherwise.
func (d *diskWatch) check() error {
	if rejection := d.rejection.Load(); rejection != nil {
		return *rejection
	}
	return nil
}
