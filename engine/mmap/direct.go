package mmap

import (
	"errors"
	"fmt"
	"io"
	"unsafe"

	"golang.org/x/sys/unix"
)

// DirectAlignment is the required alignment, in bytes, of the offset, length and buffer address of
// a direct read. It covers the block size of all common devices.
const DirectAlignment = 4096

// Aligned returns a zeroed buffer of n bytes whose address suits Region.ReadDirect.
func Aligned(n int) []byte {
	b := make([]byte, n+DirectAlignment-1)
	skip := int(-uintptr(unsafe.Pointer(unsafe.SliceData(b))) % DirectAlignment)
	return b[skip : skip+n : skip+n]
}

func (r *region) ReadDirect(path string, p []byte, off int64) (read int, err error) {
	want := min(int64(len(p)), int64(len(r.mem))-off)
	err = r.withFile("read directly", off, want, func([]byte) error {
		var fd int
		err := retry(func() (err error) { fd, err = openDirect(path); return err })
		if err != nil {
			return err
		}
		defer unix.Close(fd)
		return retry(func() (err error) { read, err = unix.Pread(fd, p, off); return err })
	})
	if errors.Is(err, unix.EINVAL) {
		err = fmt.Errorf("%w: %w", err, errors.ErrUnsupported)
	}
	if read = max(read, 0); err == nil && int64(read) < want {
		err = r.wrapError("read directly", off, want, io.ErrUnexpectedEOF)
	}
	return read, err
}

func (r *region) StartWriteback(off, n int64) error {
	return r.withFile("start writeback", off, n, func([]byte) error {
		return r.withDescriptor(func(fd int) error { return startWriteback(fd, off, n) })
	})
}

func (r *region) Resident(off, n int64) (all bool, err error) {
	all = true
	err = r.withRange("check residency", off, n, func(mem []byte) error {
		var pages [512]byte
		for all && len(mem) > 0 {
			part := min(int64(len(mem)), int64(len(pages))*pageSize)
			if err := mincore(mem[:part], pages[:]); err != nil {
				return err
			}
			for _, state := range pages[:(part+pageSize-1)/pageSize] {
				all = all && state&1 != 0
			}
			mem = mem[part:]
		}
		return nil
	})
	return all && err == nil, err
}
