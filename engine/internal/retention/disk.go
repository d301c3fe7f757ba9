package retention

import (
	"fmt"
	"math"

	"commitlab/engine/fsutil"
)

// A Disk describes how full the file system that contains Path is.
type Disk struct {
	Path        string
	UsedPercent int  // rounded up as df does
	QueuesOnly  bool // it holds the consume queues, and the commit log is elsewhere

	UsedBytes, CapacityBytes int64 // without the free blocks that are reserved for root
	ReservedBytes            int64 // allocated for future appends, and not part of UsedBytes

	// DeletableBytes is the size of the store's full files on this disk. The Cleaner sets it only
	// if the disk is short of space.
	DeletableBytes int64
}

// allocatedBytes returns the usage as df reports it. Unlike UsedBytes, it falls only when the file
// system frees blocks.
func (d Disk) allocatedBytes() int64 { return d.UsedBytes + d.ReservedBytes }

// NewDisk converts a measurement of the file system that contains path. It fails if the measurement
// is inconsistent.
func NewDisk(path string, usage fsutil.DiskUsage) (Disk, error) {
	ratio, err := usage.Ratio()
	if err != nil {
		return Disk{}, err
	}
	// Cap both values, so that they and their sum fit in an int64.
	used := int64(min(usage.Total-usage.Free, unlimitedBytes))
	available := int64(min(usage.Available, unlimitedBytes))
	percent := int(math.Round(ratio * 100))
	return Disk{Path: path, UsedPercent: percent, UsedBytes: used, CapacityBytes: used + available}, nil
}

// BytesAt returns the bytes in use at a usage of percent.
func (d Disk) BytesAt(percent int) int64 { return d.CapacityBytes / 100 * int64(percent) }

// RoomBelow returns the bytes that can be written until the usage reaches percent, or 0.
func (d Disk) RoomBelow(percent int) int64 { return max(d.BytesAt(percent)-d.UsedBytes, 0) }

func (d Disk) String() string {
	return fmt.Sprintf("the disk of %s is %d %% full", d.Path, d.UsedPercent)
}

// Fullest returns the disk with the highest usage, or the zero Disk if there is none.
func Fullest(disks []Disk) (fullest Disk) {
	for _, d := range disks {
		if d.UsedPercent > fullest.UsedPercent {
			fullest = d
		}
	}
	return fullest
}
