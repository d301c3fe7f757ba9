package mmap

import (
	"errors"
	"fmt"
	"os"

	"golang.org/x/sys/unix"
)

// Prot specifies whether a mapping is read-only or writable.
type Prot int

const (
	// ReadOnly maps a file for reading; writing to the mapping faults. The file need not be open
	// for writing.
	ReadOnly Prot = iota
	// ReadWrite maps a file for reading and writing. The file must be open for both.
	ReadWrite
)

var (
	// ErrRange means that a range does not lie within the mapping.
	ErrRange = errors.New("range outside of the mapping")
	// ErrUnmapped means that the Region has already been unmapped.
	ErrUnmapped = errors.New("already unmapped")
)

// A Mapper maps files into memory. [OS] is the implementation that uses mmap(2).
type Mapper interface {
	// Map creates a shared mapping of the first length bytes of f. The file must be at least that
	// long, because accessing a mapping past the end of its file would fault. The Region uses f for
	// SyncData, WriteAt and ReadAt, but never closes it. Once f is closed those methods
	// fail with os.ErrClosed; the mapping itself remains valid.
	Map(f *os.File, length int64, p Prot) (Region, error)
}

// A Region is a memory mapping created by Map or Anonymous. It is valid until Unmap.
//
// Offsets and lengths are in bytes and need not be aligned. Operations that work on pages apply to
// every page that overlaps the range, and an empty range is a no-op. Errors include the operation,
// the file and the range, and wrap [ErrRange], [ErrUnmapped] or the errno.
type Region interface {
	// Bytes returns the whole mapping, or nil if the Region has been unmapped. The slice is valid
	// until Unmap; using it later faults.
	Bytes() []byte

	// Sync writes the pages that overlap [off,off+n) to storage and waits for completion (msync
	// with MS_SYNC). The range must not be modified during the call. Concurrent writes to other
	// parts of those pages are allowed, and may or may not become durable.
	//
	// After an error, any data of the file that was not yet durable may be lost: the kernel may
	// discard the dirty pages, and it reports the failure only once. A later successful Sync does
	// not make that data durable.
	Sync(off, n int64) error

	// SyncData makes [off,off+n) durable with one fdatasync of the file, whether the data was
	// written through the mapping or with WriteAt. As with Sync, data may be lost after an error.
	SyncData(off, n int64) error

	// WriteAt writes p to the file at off with pwrite. The data is visible in the mapping when
	// WriteAt returns. Unlike a write through the mapping, it causes no page fault and returns an
	// error if the disk is full.
	WriteAt(p []byte, off int64) (int, error)

	// ReadAt reads from the file at off with pread. Unlike a read through the mapping, it cannot
	// fault: it returns an error for an unreadable block, and io.EOF if the file was truncated.
	ReadAt(p []byte, off int64) (int, error)

	// Gather reads several ranges and bypasses the page cache (O_DIRECT). It opens the file again,
	// under the given path, and reads concurrently where the system allows. The offsets, and the
	// lengths and addresses of the buffers, must be multiples of DirectAlignment. A range may extend
	// past the end of the mapping, but Gather fails unless it has read all bytes within it. If the
	// file system has no direct I/O, the error wraps errors.ErrUnsupported.
	Gather(path string, reads []Read) error

	// StartWriteback starts writing the dirty pages of [off,off+n) to storage and does not wait for
	// them (sync_file_range). It makes nothing durable, and leaves any error for Sync to report.
	// On overlayfs it succeeds, but does nothing.
	StartWriteback(off, n int64) error

	// Resident reports whether all pages of [off,off+n) are in memory (mincore).
	Resident(off, n int64) (bool, error)

	// Advise tells the kernel how [off,off+n) will be used (madvise).
	Advise(off, n int64, a Advice) error

	// Populate faults in the pages of [off,off+n) in advance (MADV_POPULATE_READ or
	// MADV_POPULATE_WRITE), so that later accesses cause no page fault. If the kernel does not
	// support this, the error wraps errors.ErrUnsupported. EFAULT means that storage cannot provide
	// a page, for example because the file has a hole and the disk is full.
	Populate(off, n int64, m PopulateMode) error

	// Lock locks the pages of [off,off+n) in memory with mlock. The kernel still writes locked
	// pages back, and the next write to such a page still causes a minor fault. The error includes
	// the value of RLIMIT_MEMLOCK, which is the usual cause of failure.
	Lock(off, n int64) error

	// Unlock unlocks pages locked by Lock. Unmap also unlocks them.
	Unlock(off, n int64) error

	// SetFile replaces the descriptor that was passed to Map with f, which must refer to the same
	// file.
	SetFile(f *os.File)

	// Unmap removes the mapping. Slices returned by Bytes must not be used once it is called. If it
	// fails, the Region is still mapped and Unmap may be retried. After it succeeds, further calls
	// fail with ErrUnmapped.
	Unmap() error
}

// OS is the Mapper that uses the mmap system call.
var OS Mapper = osMapper{}

type osMapper struct{}

// Map creates a shared mapping of the first length bytes of f, which must be at least that long.
func (osMapper) Map(f *os.File, length int64, p Prot) (Region, error) {
	if err := checkLength(length); err != nil {
		return nil, fmt.Errorf("mmap: map %s: %w", f.Name(), err)
	}
	info, err := f.Stat()
	if err != nil {
		return nil, fmt.Errorf("mmap: map %s: %w", f.Name(), err)
	}
	if info.Size() < length {
		return nil, fmt.Errorf("mmap: map %s: %w: want %d bytes, the file has %d",
			f.Name(), ErrRange, length, info.Size())
	}
	conn, err := f.SyscallConn()
	if err != nil {
		return nil, fmt.Errorf("mmap: map %s: %w", f.Name(), err)
	}
	r := &region{file: f, conn: conn, name: f.Name()}
	var mapErr error
	err = conn.Control(func(fd uintptr) {
		r.mem, mapErr = unix.Mmap(int(fd), 0, int(length), protection(p), unix.MAP_SHARED)
	})
	if err := errors.Join(err, mapErr); err != nil {
		return nil, fmt.Errorf("mmap: map %d bytes of %s: %w%s", length, f.Name(), err, mapHint(err))
	}
	r.register()
	return r, nil
}

// noFile is the descriptor that mmap takes for anonymous memory.
const noFile = -1

// Anonymous maps length bytes of private, zeroed memory outside the Go heap. It is meant for
// buffers that are locked in memory or should not count toward garbage collection. On the returned
// Region, Sync, SyncData, WriteAt and ReadAt return errors.ErrUnsupported, and Advise
// with DontNeed resets whole pages to zero.
func Anonymous(length int64) (Region, error) {
	if err := checkLength(length); err != nil {
		return nil, fmt.Errorf("mmap: map anonymous memory: %w", err)
	}
	r := &region{name: "anonymous memory"}
	var err error
	r.mem, err = unix.Mmap(noFile, 0, int(length), protection(ReadWrite), unix.MAP_PRIVATE|unix.MAP_ANON)
	if err != nil {
		return nil, fmt.Errorf("mmap: map %d bytes of anonymous memory: %w%s", length, err, mapHint(err))
	}
	r.register()
	return r, nil
}

// checkLength returns ErrRange unless length is positive and fits in an int.
func checkLength(length int64) error {
	if length <= 0 || int64(int(length)) != length {
		return fmt.Errorf("%w: invalid length %d", ErrRange, length)
	}
	return nil
}

func protection(p Prot) int {
	if p == ReadWrite {
		return unix.PROT_READ | unix.PROT_WRITE
	}
	return unix.PROT_READ
}

// mapHint returns text that lists the possible causes if mmap failed with ENOMEM, for use in the
// error message.
func mapHint(err error) string {
	if errors.Is(err, unix.ENOMEM) {
		return " (out of address space or memory, or vm.max_map_count reached)"
	}
	return ""
}
