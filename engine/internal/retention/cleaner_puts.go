package retention

import "commitlab/engine/internal/segment"

// MustWait reports whether a put must wait for retention. Every put must call it, because it also
// wakes the Cleaner when the next decision is due. It never blocks.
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

// needsReview reports whether a new decision is due, because the log has reached the ReviewAt
// offset of the last one or a disk is out of space.
func (c *Cleaner) needsReview() bool {
	return c.Log.Appended() >= c.decision.Load().ReviewAt || c.outOfSpace()
}

// outOfSpace reports whether a disk has no room for puts, whatever the last decision allows.
func (c *Cleaner) outOfSpace() bool {
	return c.noSpace.Load() || c.Disk.Percent() > c.Disk.warningPercent
}

// ReportNoSpace is called by a put that has found the disk full. It measures the disks. If
// retention may be able to free space, it makes puts wait for as long as space is about to be
// freed.
func (c *Cleaner) ReportNoSpace() {
	disks, _ := c.Disk.measure() // the disk watch logs measurement errors
	c.markExhausted(disks)
	mayFreeSpace := Fullest(disks).Percent > c.Policy.urgentPercent() || c.decision.Load().Relief
	if mayFreeSpace && !c.Manual {
		c.noSpace.Store(true)
	}
}

// markExhausted sets the usage of the log's disk to 100 % if the next log file does not fit on it.
// A large file may not fit even though the real usage is below all configured thresholds.
func (c *Cleaner) markExhausted(disks []Disk) {
	for i, disk := range disks {
		if disk.Path != c.WholeFilesIn { // another disk, or log files take their blocks gradually
			continue
		}
		// The measurement counts the unused end of the last file as free.
		reservedBytes := c.Log.Reserved()
		freeBytes := disk.Capacity - disk.Used - reservedBytes
		hasNextFile := reservedBytes >= c.Policy.FileBytes
		if !hasNextFile && freeBytes < segment.RoomForWholeFile(c.Policy.FileBytes) {
			disks[i].Percent = 100
		}
	}
}
