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

// memoryState is the memory that this process may use, in bytes, and how much of it can be
// taken without paging out.
type memoryState struct{ total, available int64 }

func memory() (m memoryState, err error) {
	m.total, m.available, err = host.Memory()
	return m, err
}

// memoryReserve is the memory that is never taken: a tenth of all, at least 1 GiB.
func memoryReserve(total int64) int64 { return max(total/10, gib) }

// memoryRoom is how much memory may be taken: what is available less the reserve.
func memoryRoom(available, total int64) int64 { return max(available-memoryReserve(total), 0) }

// diskReserve is the disk space that is never taken: a fiftieth, at most 1 GiB.
func diskReserve(u fsutil.DiskUsage) int64 {
	return int64(min(u.Total/50, gib))
}

// diskRoom is how much of a disk may be taken.
func diskRoom(u fsutil.DiskUsage) int64 {
	return max(int64(u.Available)-diskReserve(u), 0)
}

// toRatio is how many bytes it takes until the disk is used to a ratio, as
// fsutil.DiskUsage.Ratio has it; 0 when it is already.
func bytesToRatio(u fsutil.DiskUsage, ratio float64) int64 {
	used := float64(u.Total - u.Free)
	usable := used + float64(u.Available)
	return max(int64(math.Ceil(ratio*usable-used)), 0)
}

// nameless creates a file without a name in dir: its space is free again when it is
// closed, however the process ends.
func unlinkedFile(dir string) (*os.File, error) {
	f, err := os.CreateTemp(dir, "pressure-")
	if err != nil {
		return nil, err
	}
	if err := os.Remove(f.Name()); err != nil {
		f.Close()
		return nil, fmt.Errorf("remove the name of the file: %w", err)
	}
	return f, nil
}
