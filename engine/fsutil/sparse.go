package fsutil

import (
	"errors"
	"fmt"
	"os"
	"syscall"
)

// NextData returns the first offset at or after off where f may contain nonzero bytes (SEEK_DATA),
// or size, the length of the file, if there is none. It skips holes and allocated but unwritten
// blocks if the file system reports them. Unwritten blocks count as data once they have been read
// into the page cache. NextData changes the file offset of f.
func NextData(f *os.File, off, size int64) (int64, error) {
	return seekDataOrHole(f, off, size, seekData, off) // without SEEK_DATA, assume that there is data at off
}

// NextHole returns the offset of the first hole in f at or after off (SEEK_HOLE), or size if there
// is none. It changes the file offset of f.
func NextHole(f *os.File, off, size int64) (int64, error) {
	return seekDataOrHole(f, off, size, seekHole, size) // without SEEK_HOLE, assume that there is no hole
}

// seekDataOrHole returns the offset that lseek, which is seekData or seekHole, finds in f. It
// returns size, the length of the file, if there is none, and fallback if lseek is unsupported.
func seekDataOrHole(
	f *os.File, off, size int64, lseek func(fd int, off int64) (int64, error), fallback int64,
) (int64, error) {
	if off >= size {
		return size, nil
	}
	next := off
	err := withDescriptor(f, func(fd int) (err error) {
		next, err = lseek(fd, off)
		return err
	})
	switch {
	case errors.Is(err, syscall.ENXIO): // the rest of the file is a hole
		return size, nil
	case errors.Is(err, syscall.EINVAL), errors.Is(err, errors.ErrUnsupported):
		return fallback, nil
	case err != nil:
		return 0, fmt.Errorf("fsutil: seek for data or holes in %s from offset %d: %w", f.Name(), off, err)
	}
	return min(next, size), nil
}
