//go:build !linux

package mmap

import (
	"errors"

	"golang.org/x/sys/unix"
)

func fdatasync(fd int) error { return unix.Fsync(fd) }

// adviceNumbers maps each Advice to its madvise(2) constant.
var adviceNumbers = map[Advice]int{
	Normal:     unix.MADV_NORMAL,
	Random:     unix.MADV_RANDOM,
	Sequential: unix.MADV_SEQUENTIAL,
	WillNeed:   unix.MADV_WILLNEED,
	DontNeed:   unix.MADV_DONTNEED,
}

func populate([]byte, PopulateMode) error { return errors.ErrUnsupported }

func openDirect(string) (int, error) { return -1, errors.ErrUnsupported }

func startWriteback(int, int64, int64) error { return errors.ErrUnsupported }

func mincore(_, _ []byte) error { return errors.ErrUnsupported }

func readConcurrently(int, []Read) (got [ConcurrentReads]int) { return got }

// CountFaults makes the call and returns 0, because only Linux counts the faults of a thread.
func CountFaults(call func()) int64 {
	call()
	return 0
}

// HugePagesEnabled returns false, because only Linux has transparent huge pages.
func HugePagesEnabled() bool { return false }

func lockedBytes() (int64, bool) { return 0, false }
