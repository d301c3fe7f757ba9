//go:build !linux

package fsutil

import (
	"errors"
	"fmt"
	"os"

	"golang.org/x/sys/unix"
)

// The fcntl commands for open file description locks on macOS, which x/sys does not define.
const setLockCommand, getLockCommand = 90, 92

func fallocate(int, int64) error { return errors.ErrUnsupported }

func punchHole(int, int64, int64) error { return errors.ErrUnsupported }

func truncateUnshared(int, int64) error { return errors.ErrUnsupported }

func copiesOnWrite(int) bool { return false }

func syncfs(int) error { return errors.ErrUnsupported }

func disableReadAhead(int) {}

func evict(int, int64, int64) error { return errors.ErrUnsupported }

func createUnnamed(string) (*os.File, error) { return nil, errors.ErrUnsupported }

func publish(*os.File) error { return errors.ErrUnsupported }

func seekData(int, int64) (int64, error) { return 0, errors.ErrUnsupported }

func seekHole(int, int64) (int64, error) { return 0, errors.ErrUnsupported }

func statfs(path string) (DiskUsage, error) {
	var s unix.Statfs_t
	if err := unix.Statfs(path, &s); err != nil {
		return DiskUsage{}, err
	}
	unit := uint64(s.Bsize)
	return DiskUsage{Total: s.Blocks * unit, Free: s.Bfree * unit, Available: s.Bavail * unit}, nil
}

// MapCountLimit returns an error that wraps errors.ErrUnsupported on this platform.
func MapCountLimit() (int, error) {
	return 0, fmt.Errorf("fsutil: read vm.max_map_count: %w", errors.ErrUnsupported)
}

// OpenUncached opens a file or directory for reading. On this platform, reads do not bypass the
// page cache, so the result direct is always false.
func OpenUncached(path string) (f *os.File, direct bool, err error) {
	f, err = Open(path)
	return f, false, err
}

// WriteBack is not supported on this system.
func WriteBack(string, int64, int64) error { return errors.ErrUnsupported }

func identify(fd int, path string) (id fileID, err error) {
	var s unix.Stat_t
	if path == "" {
		err = unix.Fstat(fd, &s)
	} else {
		err = unix.Fstatat(fd, path, &s, 0)
	}
	return fileID{uint64(s.Dev), s.Ino}, err
}
