package retention

import "commitlab/engine/internal/segment"

// MustWait reports whether a put must wait for retention. Every put must call it, because it also
// wakes the Cleaner when the next decision is due. It never blocks.
func (c *Cleaner) MustWait() bool {
	if !c.needsReview() || c.Rejection() != nil {
		return false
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

// needsReview reports whether the log or the disk usage has outgrown the last decision.
func (c *Cleaner) needsReview() bool {
	return c.Log.Appended() >= c.decision.Load().ReviewAt || c.outOfSpace()
}

// outOfSpace reports whether a disk has no room for puts, whatever the last decision allows.
func (c *Cleaner) outOfSpace() bool { return c.noSpace.Load() || c.Disk.Percent() > c.Disk.warning }

// ReportNoSpace is for a put whose append has found the disk full. It measures the disks. If
// retention may help, puts must then wait until no more space is about to be freed.
func (c *Cleaner) ReportNoSpace() {
	disks, _ := c.Disk.measure() // the disk watch logs measurement errors
	c.markExhausted(disks)
	mayHelp := Fullest(disks).Percent > c.Policy.urgentPercent() || c.decision.Load().Relief
	if mayHelp && !c.Manual {
		c.noSpace.Store(true)
	}
}

// markExhausted counts the disk of the log as completely full if the next file does not fit on it.
// With large files, that happens below every threshold.
func (c *Cleaner) markExhausted(disks []Disk) {
	for i, disk := range disks {
		if disk.Path != c.WholeFilesIn {
			continue
		}
		// The measurement counts the unused end of the last file as free.
		reserved := c.Log.Reserved()
		free := disk.Capacity - disk.Used - reserved
		hasNextFile := reserved >= c.Policy.FileBytes
		if !hasNextFile && free < segment.RoomForWholeFile(c.Policy.FileBytes) {
			disks[i].Percent = 100
		}
	}
}
