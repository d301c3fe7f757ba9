package retention

import (
	"fmt"
	"math"
	"sync/atomic"

	"commitlab/engine/internal/commitlog"
)

// AdmissionConfig configures an Admission.
type AdmissionConfig struct {
	Policy      Policy
	Disk        *DiskWatch
	WakeCleaner func()
	// PreallocatedDir is the log directory if a new file takes all its blocks at once, or else
	// empty.
	PreallocatedDir string
}

// An Admission admits, delays or rejects puts, as the Cleaner last decided. It is safe for
// concurrent use.
type Admission struct {
	cfg             AdmissionConfig
	decision        atomic.Pointer[Decision]
	putFoundNoSpace atomic.Bool // see ReportNoSpace
}

// NewAdmission returns an Admission. Until a Cleaner decides, puts never wait for a deletion, and
// fail only if a disk is full.
func NewAdmission(cfg AdmissionConfig) *Admission {
	a := &Admission{cfg: cfg}
	a.decision.Store(&Decision{NextDecisionOffset: math.MaxInt64, PutsWaitOffset: math.MaxInt64, RejectPuts: true})
	return a
}

// MustWait reports whether a put must wait for retention. It never blocks.
//
// Each decision of the Cleaner lets the log grow only up to the offset PutsWaitOffset. MustWait
// wakes the Cleaner for the next decision before the log gets there, so every put must call it.
func (a *Admission) MustWait(logEnd int64) bool {
	if !a.needsNewDecision(logEnd) {
		return false
	}
	if a.Rejection() != nil {
		return false // the put fails instead of waiting
	}
	a.cfg.WakeCleaner()
	return logEnd >= a.decision.Load().PutsWaitOffset || a.outOfSpace()
}

// Rejection returns an error that wraps ErrDiskFull while puts must fail. It never blocks.
func (a *Admission) Rejection() error {
	decision := a.decision.Load()
	if !decision.RejectPuts {
		return nil
	}
	err := a.cfg.Disk.FullError()
	if err != nil && decision.Usage != "" {
		return fmt.Errorf("%w; %s", err, decision.Usage)
	}
	return err
}

func (a *Admission) needsNewDecision(logEnd int64) bool {
	return logEnd >= a.decision.Load().NextDecisionOffset || a.outOfSpace()
}

// outOfSpace reports whether a disk has no room for puts, whatever the last decision allows.
func (a *Admission) outOfSpace() bool {
	return a.putFoundNoSpace.Load() || a.cfg.Disk.UsedPercent() > a.cfg.Disk.warningPercent
}

// ReportNoSpace is called by a put that has found the disk full. If retention may be able to free
// space, it sets a.putFoundNoSpace, which makes puts wait. The Cleaner clears the flag as soon as
// it expects no more space to be freed.
func (a *Admission) ReportNoSpace() {
	disks, _ := a.cfg.Disk.measure() // the disk watch logs measurement errors
	a.markFullIfNoFileFits(disks)
	deletionIsUrgent := Fullest(disks).UsedPercent > a.cfg.Policy.urgentPercent()
	mayFreeSpace := deletionIsUrgent || a.decision.Load().FreesSpaceSoon
	if mayFreeSpace {
		a.putFoundNoSpace.Store(true)
	}
}

// markFullIfNoFileFits sets the usage of the log's disk to 100 % if the next log file does not fit
// on it. A large file may not fit even though the real usage is below all configured thresholds.
func (a *Admission) markFullIfNoFileFits(disks []Disk) {
	for i, disk := range disks {
		if disk.Path != a.cfg.PreallocatedDir { // "" unless new log files take all their blocks at once
			continue
		}
		// disk.UsedBytes omits the space that the log has allocated for future appends. A new file
		// cannot use that space.
		reservedBytes := a.cfg.Disk.reservedBytes()
		freeBytes := disk.CapacityBytes - disk.UsedBytes - reservedBytes
		nextFileAllocated := reservedBytes >= a.cfg.Policy.FileBytes
		if !nextFileAllocated && freeBytes < commitlog.RoomForWholeFile(a.cfg.Policy.FileBytes) {
			disks[i].UsedPercent = 100
		}
	}
}
