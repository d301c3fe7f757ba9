package mmap

import (
	"unsafe"

	"golang.org/x/sys/unix"

	"commitlab/engine/fsutil"
)

func fdatasync(fd int) error { return unix.Fdatasync(fd) }

// adviceNumbers maps each Advice to its madvise(2) constant.
var adviceNumbers = map[Advice]int{
	Normal:     unix.MADV_NORMAL,
	Random:     unix.MADV_RANDOM,
	Sequential: unix.MADV_SEQUENTIAL,
	WillNeed:   unix.MADV_WILLNEED,
	DontNeed:   unix.MADV_DONTNEED,
	Cold:       unix.MADV_COLD,
	HugePage:   unix.MADV_HUGEPAGE,
	SmallPage:  unix.MADV_NOHUGEPAGE,
}

func populate(mem []byte, m PopulateMode) error {
	if m == PopulateWrite {
		return unix.Madvise(mem, unix.MADV_POPULATE_WRITE)
	}
	return unix.Madvise(mem, unix.MADV_POPULATE_READ)
}

func openDirect(path string) (int, error) {
	return fsutil.OpenDescriptor(path, unix.O_RDONLY|unix.O_DIRECT, 0)
}

func startWriteback(fd int, off, n int64) error {
	return unix.SyncFileRange(fd, off, n, unix.SYNC_FILE_RANGE_WRITE)
}

// mincore fills pageStates with one byte per page of mem. The byte has residentBit set if the page
// is in memory.
func mincore(mem, pageStates []byte) error {
	_, _, errno := unix.Syscall(unix.SYS_MINCORE,
		uintptr(unsafe.Pointer(&mem[0])), uintptr(len(mem)), uintptr(unsafe.Pointer(&pageStates[0])))
	if errno != 0 {
		return errno
	}
	return nil
}
