package retention

import "commitlab/engine/internal/segment"

// MustWait reports whether a put must wait for retention. It never blocks.
//
// Each decision of the Cleaner lets the log grow only up to the offset WaitAt. MustWait wakes the
// Cleaner for the next decision before the log gets there, so every put must call it.
func (c *Cleaner) MustWait() bool {
	if !c.needsReview() {
		return false
	}
	if c.Rejection() != nil {
		return false // the put fails instead of waiting
	}
	c.Waker.Wake()
	return c.Log.Appended() >= c.decision.Load().WaitAt || c.outOfSpace()
}

// Rejection returns an error that wraps ErrDiskFull while puts must fail. It never blocks.
func (c *Cleaner) Rejection() error {
	if c.decision.Load().Reject {
		return c.Disk.Check()
	}
	return nil
}

func (c *Cleaner) needsReview() bool {
	return c.Log.Appended() >= c.decision.Load().ReviewAt || c.outOfSpace()
}

// outOfSpace reports whether a disk has no room for puts, whatever the last decision allows.
func (c *Cleaner) outOfSpace() bool {
	return c.noSpace.Load() || c.Disk.Percent() > c.Disk.warningPercent
}

// ReportNoSpace is called by a put that has found the disk full. If retention may be able to free
// space, it sets c.noSpace, which makes puts wait. The Cleaner clears the flag as soon as it
// expects no more space to be freed.
func (c *Cleaner) ReportNoSpace() {
	disks, _ := c.Disk.measure() // the disk watch logs measurement errors
	c.markExhausted(disks)
	deletionIsUrgent := Fullest(disks).Percent > c.Policy.urgentPercent()
	mayFreeSpace := deletionIsUrgent || c.decision.Load().Relief
	if mayFreeSpace && !c.Manual {
		c.noSpace.Store(true)
	}
}

// markExhausted sets the usage of the log's disk to 100 % if the next log file does not fit on it.
// A large file may not fit even though the real usage is below all configured thresholds.
func (c *Cleaner) markExhausted(disks []Disk) {
	for i, disk := range disks {
		if disk.Path != c.WholeFilesIn { // "" unless new log files take all their blocks at once
			continue
		}
		// disk.Used omits the space that the log has allocated for future appends. A new file
		// cannot use that space.
		reservedBytes := c.Log.Reserved()
		freeBytes := disk.Capacity - disk.Used - reservedBytes
		nextFileAllocated := reservedBytes >= c.Policy.FileBytes
		if !nextFileAllocated && freeBytes < segment.RoomForWholeFile(c.Policy.FileBytes) {
			disks[i].Percent = 100
		}
	}
}
