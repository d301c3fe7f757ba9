package fsutil

import (
	"errors"
	"fmt"
	"os"
	"syscall"
)

// Fallocate allocates disk blocks for the first size bytes of f, extending the file if necessary. A
// full disk is then reported here, instead of as a fault on a later write through a mapping;
// but see CopiesOnWrite. Existing data is kept, and new bytes read as zeros.
//
// If the disk is full, the error wraps syscall.ENOSPC; blocks allocated by then are freed when the
// file is removed. If the file system does not support allocation (EOPNOTSUPP, ENOSYS or EINVAL),
// the error wraps errors.ErrUnsupported and the caller can fall back to writing zeros.
func Fallocate(f *os.File, size int64) error {
	if size <= 0 {
		return fmt.Errorf("fsutil: allocate %s: size %d is not positive", f.Name(), size)
	}
	if err := withDescriptor(f, func(fd int) error { return fallocate(fd, size) }); err != nil {
		err = WithFreeSpace(f.Name(), asUnsupported(err))
		return fmt.Errorf("fsutil: allocate %d bytes of %s: %w", size, f.Name(), err)
	}
	return nil
}

// CopiesOnWrite reports whether the file system of f is known to need new space to overwrite a block,
// as Btrfs does. A write can then find the disk full although its blocks were allocated.
func CopiesOnWrite(f *os.File) (copies bool) {
	_ = withDescriptor(f, func(fd int) error { // nothing is known about a closed file
		copies = copiesOnWrite(fd)
		return nil
	})
	return copies
}

// PunchHole frees the disk blocks that lie entirely within the n bytes at off. The range then reads
// as zeros, including through mappings, and the length of f is unchanged. It returns the same
// errors as Fallocate.
func PunchHole(f *os.File, off, n int64) error {
	if off < 0 || n <= 0 {
		return fmt.Errorf("fsutil: punch hole in %s: invalid range of %d bytes at offset %d", f.Name(), n, off)
	}
	if err := withDescriptor(f, func(fd int) error { return punchHole(fd, off, n) }); err != nil {
		return fmt.Errorf("fsutil: punch hole of %d bytes at offset %d in %s: %w", n, off, f.Name(), asUnsupported(err))
	}
	return nil
}

// Evict asks the kernel to drop the n bytes at off from the page cache (POSIX_FADV_DONTNEED). The
// kernel silently keeps dirty pages, mapped pages, and pages that are only partly within the range.
func Evict(f *os.File, off, n int64) error {
	if err := withDescriptor(f, func(fd int) error { return evict(fd, off, n) }); err != nil {
		return fmt.Errorf("fsutil: evict %d bytes at offset %d of %s from the page cache: %w", n, off, f.Name(), err)
	}
	return nil
}

// asUnsupported makes EINVAL match errors.ErrUnsupported. Some file systems return EINVAL for a
// valid call that they do not implement.
func asUnsupported(err error) error {
	if errors.Is(err, errors.ErrUnsupported) { // includes EOPNOTSUPP and ENOSYS
		return err
	}
	if errors.Is(err, syscall.EINVAL) {
		return fmt.Errorf("%w: %w", err, errors.ErrUnsupported)
	}
	return err
}

// statBlockBytes is the unit in which stat reports the disk space of a file.
const statBlockBytes = 512

// AllocatedBytes returns the disk space that f occupies.
func AllocatedBytes(f *os.File) (int64, error) {
	var stat syscall.Stat_t
	err := withDescriptor(f, func(fd int) error { return syscall.Fstat(fd, &stat) })
	return stat.Blocks * statBlockBytes, err
}
