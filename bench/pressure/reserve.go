package pressure

import (
	"fmt"
	"math"
	"os"

	"commitlab/bench/host"
	"commitlab/engine/fsutil"
)

const (
	mib = 1 << 20
	gib = 1 << 30
)

// memoryState holds the number of bytes that this process may use, and how many of them are
// available without swapping.
type memoryState struct{ total, available int64 }

func memory() (m memoryState, err error) {
	m.total, m.available, err = host.Memory()
	return m, err
}

// memoryReserve returns the amount of memory that background loads always leave free: a tenth of
// the total, but at least 1 GiB.
func memoryReserve(total int64) int64 { return max(total/10, gib) }

// memoryRoom returns how many bytes of memory a background load may allocate: the available memory
// minus a safety reserve.
func memoryRoom(available, total int64) int64 { return max(available-memoryReserve(total), 0) }

// diskReserve returns the disk space that background loads always leave free: 2 % of the disk, but
// at most 1 GiB.
func diskReserve(u fsutil.DiskUsage) int64 {
	return int64(min(u.Total/50, gib))
}

// diskRoom returns how many bytes of disk space a background load may allocate.
func diskRoom(u fsutil.DiskUsage) int64 {
	return max(int64(u.Available)-diskReserve(u), 0)
}

// bytesToRatio returns how many bytes must be allocated to fill the disk to the given fraction. It
// returns 0 if the disk is already that full.
func bytesToRatio(u fsutil.DiskUsage, ratio float64) int64 {
	used := float64(u.Total - u.Free)
	usable := used + float64(u.Available)
	return max(int64(math.Ceil(ratio*usable-used)), 0)
}

// unlinkedFile creates a temporary file in dir and unlinks it, so that its space is freed when it
// is closed or the process dies.
func unlinkedFile(dir string) (*os.File, error) {
	f, err := os.CreateTemp(dir, "pressure-")
	if err != nil {
		return nil, err
	}
	if err := os.Remove(f.Name()); err != nil {
		f.Close()
		return nil, fmt.Errorf("unlink a temporary file: %w", err)
	}
	return f, nil
}
