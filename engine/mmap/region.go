package mmap

import (
	"errors"
	"fmt"
	"os"
	"sync"
	"syscall"

	"golang.org/x/sys/unix"
)

// region implements Region with a real memory mapping.
type region struct {
	// These fields are set by Map.
	mem  []byte // the mapping; starts on a page boundary
	name string // file name for error messages

	// mu is read-locked while a call uses the mapping and write-locked while the mapping is
	// removed, so that a call never touches addresses that have been reused.
	mu       sync.RWMutex
	file     *os.File        // nil for anonymous memory; guarded by mu
	conn     syscall.RawConn // keeps file's descriptor open during a call; guarded by mu
	unmapped bool            // guarded by mu
}

// Bytes returns the whole mapping, or nil after Unmap.
func (r *region) Bytes() []byte {
	r.mu.RLock()
	defer r.mu.RUnlock()
	if r.unmapped {
		return nil
	}
	return r.mem
}

func (r *region) Sync(off, n int64) error {
	return r.withFileRange("sync", off, n, func(mem []byte) error {
		return retryInterrupted(func() error { return unix.Msync(mem, unix.MS_SYNC) })
	})
}

func (r *region) SyncData(off, n int64) error {
	return r.withFileRange("sync data", off, n, func([]byte) error {
		return r.withDescriptor(fdatasync)
	})
}

func (r *region) WriteAt(p []byte, off int64) (written int, err error) {
	err = r.withFileRange("write", off, int64(len(p)), func([]byte) (err error) {
		written, err = r.file.WriteAt(p, off)
		return err
	})
	return written, err
}

func (r *region) ReadAt(p []byte, off int64) (read int, err error) {
	err = r.withFileRange("read", off, int64(len(p)), func([]byte) (err error) {
		read, err = r.file.ReadAt(p, off)
		return err
	})
	return read, err
}

func (r *region) SetFile(f *os.File) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if conn, err := f.SyscallConn(); err == nil { // fails only if f is nil
		r.file, r.conn = f, conn
	}
}

func (r *region) Unmap() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	length := int64(len(r.mem))
	if r.unmapped {
		return r.wrapError("unmap", 0, length, ErrUnmapped)
	}
	// Unregister first, because another mapping can reuse the address as soon as it is unmapped.
	liveRegions.Delete(r)
	if err := unix.Munmap(r.mem); err != nil {
		r.register() // it is still mapped
		return r.wrapError("unmap", 0, length, err)
	}
	r.unmapped = true
	return nil
}

// withFileRange is like withRange, but returns errors.ErrUnsupported for anonymous memory.
func (r *region) withFileRange(op string, off, n int64, call func(mem []byte) error) error {
	return r.withRange(op, off, n, func(mem []byte) error {
		if r.file == nil {
			return errors.ErrUnsupported
		}
		return call(mem)
	})
}

// withRange validates the range [off,off+n) and passes its bytes to the given function. The mapping
// cannot change meanwhile. The start of the range is rounded down to a page boundary, as the kernel
// requires. For an empty range the function is not called. op names the operation in errors.
func (r *region) withRange(op string, off, n int64, call func(mem []byte) error) error {
	r.mu.RLock()
	defer r.mu.RUnlock()
	if r.unmapped {
		return r.wrapError(op, off, n, ErrUnmapped)
	}
	length := int64(len(r.mem))
	negative := off < 0 || n < 0
	if negative || off > length || n > length-off {
		return r.wrapError(op, off, n, fmt.Errorf("%w (mapping size %d bytes)", ErrRange, length))
	}
	if n == 0 {
		return nil
	}
	if err := call(r.mem[pageStart(off) : off+n]); err != nil {
		return r.wrapError(op, off, n, err)
	}
	return nil
}

// withDescriptor passes the file's descriptor to call, and keeps the descriptor open until call
// returns. It repeats call after EINTR.
func (r *region) withDescriptor(call func(fd int) error) error {
	var callErr error
	err := r.conn.Control(func(fd uintptr) {
		callErr = retryInterrupted(func() error { return call(int(fd)) })
	})
	if err != nil {
		return os.ErrClosed // Control fails only if the file is closed
	}
	return callErr
}

func (r *region) wrapError(op string, off, n int64, err error) error {
	return fmt.Errorf("mmap: %s %d bytes at offset %d of %s: %w", op, n, off, r.name, err)
}

var pageSize = int64(os.Getpagesize())

// pageStart returns the start of the page that contains an offset.
func pageStart(off int64) int64 { return off &^ (pageSize - 1) }

func roundUpToPage(off int64) int64 { return pageStart(off + pageSize - 1) }

// retryInterrupted repeats a system call until it is not interrupted by a signal. EINTR is common
// because the Go runtime uses signals to preempt goroutines.
func retryInterrupted(call func() error) error {
	for {
		if err := call(); err != unix.EINTR {
			return err
		}
	}
}
