package retention

import (
	"fmt"

	"commitlab/engine/internal/segment"
)

// MustWait reports whether a put must wait for retention. It never blocks.
//
// Each decision of the Cleaner lets the log grow only up to the offset PutsWaitOffset. MustWait
// wakes the Cleaner for the next decision before the log gets there, so every put must call it.
func (c *Cleaner) MustWait() bool {
	if !c.needsNewDecision() {
		return false
	}
	if c.Rejection() != nil {
		return false // the put fails instead of waiting
	}
	c.Waker.Wake()
	return c.Log.Appended() >= c.decision.Load().PutsWaitOffset || c.outOfSpace()
}

// Rejection returns an error that wraps ErrDiskFull while puts must fail. It never blocks.
func (c *Cleaner) Rejection() error {
	decision := c.decision.Load()
	if !decision.RejectPuts {
		return nil
	}
	err := c.Disk.FullError()
	if err != nil && decision.Usage != "" {
		return fmt.Errorf("%w; %s", err, decision.Usage)
	}
	return err
}

func (c *Cleaner) needsNewDecision() bool {
	return c.Log.Appended() >= c.decision.Load().NextDecisionOffset || c.outOfSpace()
}

// outOfSpace reports whether a disk has no room for puts, whatever the last decision allows.
func (c *Cleaner) outOfSpace() bool {
	return c.putFoundNoSpace.Load() || c.Disk.UsedPercent() > c.Disk.warningPercent
}

// ReportNoSpace is called by a put that has found the disk full. If retention may be able to free
// space, it sets c.putFoundNoSpace, which makes puts wait. The Cleaner clears the flag as soon as
// it expects no more space to be freed.
func (c *Cleaner) ReportNoSpace() {
	disks, _ := c.Disk.measure() // the disk watch logs measurement errors
	c.markFullIfNoFileFits(disks)
	deletionIsUrgent := Fullest(disks).UsedPercent > c.Policy.urgentPercent()
	mayFreeSpace := deletionIsUrgent || c.decision.Load().FreesSpaceSoon
	if mayFreeSpace && !c.Manual {
		c.putFoundNoSpace.Store(true)
	}
}

// markFullIfNoFileFits sets the usage of the log's disk to 100 % if the next log file does not fit
// on it. A large file may not fit even though the real usage is below all configured thresholds.
func (c *Cleaner) markFullIfNoFileFits(disks []Disk) {
	for i, disk := range disks {
		if disk.Path != c.PreallocatedDir { // "" unless new log files take all their blocks at once
			continue
		}
		// disk.UsedBytes omits the space that the log has allocated for future appends. A new file
		// cannot use that space.
		reservedBytes := c.Log.ReservedBytes()
		freeBytes := disk.CapacityBytes - disk.UsedBytes - reservedBytes
		nextFileAllocated := reservedBytes >= c.Policy.FileBytes
		if !nextFileAllocated && freeBytes < segment.RoomForWholeFile(c.Policy.FileBytes) {
			disks[i].UsedPercent = 100
		}
	}
}
