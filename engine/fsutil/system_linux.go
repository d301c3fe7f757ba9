package fsutil

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// The fcntl commands for open file description locks.
const setLockCommand, getLockCommand = unix.F_OFD_SETLK, unix.F_OFD_GETLK

// fallocateCall is a variable so that tests can simulate a file system without fallocate.
var fallocateCall = unix.Fallocate

// fallocate allocates the first size bytes of a file. It uses smaller calls in two cases:
//
//   - XFS wants free space for the whole range of a call, even for blocks that the file already has.
//     It can thus report a full disk although the missing blocks fit.
//   - On tmpfs in older kernels, any signal undoes the whole call. Under a CPU profile, a long call
//     would never succeed.
func fallocate(fd int, size int64) error {
	const bytesPerCallIfFull, minBytesPerCall = 1 << 20, 4 << 10
	for off, bytesPerCall := int64(0), size; off < size; {
		n := min(bytesPerCall, size-off)
		switch err := fallocateCall(fd, 0, off, n); { // mode 0 also extends the file
		case err == nil:
			off += n
		case err == unix.EINTR:
			bytesPerCall = max(n/2, minBytesPerCall)
		case IsDiskFull(err) && n > bytesPerCallIfFull && missingBlocksFit(fd, size):
			bytesPerCall = bytesPerCallIfFull
		default:
			return err
		}
	}
	return nil
}

// missingBlocksFit reports whether the disk has enough free space to grow the file's allocation to
// size bytes. It returns false if that cannot be determined.
func missingBlocksFit(fd int, size int64) bool {
	var file unix.Stat_t
	var disk unix.Statfs_t
	if unix.Fstat(fd, &file) != nil || unix.Fstatfs(fd, &disk) != nil {
		return false
	}
	missingBytes := size - file.Blocks*statBlockBytes
	return missingBytes <= int64(disk.Bavail)*int64(disk.Bsize)
}

func punchHole(fd int, off, n int64) error {
	return fallocateCall(fd, unix.FALLOC_FL_PUNCH_HOLE|unix.FALLOC_FL_KEEP_SIZE, off, n)
}

// kernelAtLeast reports whether Linux is known to have the given version or a later one.
func kernelAtLeast(wantMajor, wantMinor int) bool {
	var uname unix.Utsname
	var major, minor int
	if unix.Uname(&uname) == nil {
		release := unix.ByteSliceToString(uname.Release[:])
		_, _ = fmt.Sscanf(release, "%d.%d", &major, &minor) // an unknown version counts as 0.0
	}
	if major != wantMajor {
		return major > wantMajor
	}
	return minor >= wantMinor
}

// fileSystemType returns the magic number of the file system that holds a file, or 0 if it is unknown.
func fileSystemType(fd int) uint32 {
	var disk unix.Statfs_t
	if retryInterrupted(func() error { return unix.Fstatfs(fd, &disk) }) != nil {
		return 0
	}
	return uint32(disk.Type)
}

// holdsItsOwnFiles reports whether the file system is known to hold its files itself. Others, such
// as overlayfs and FUSE, pass the work on, and do not see all that happens to a file.
func holdsItsOwnFiles(fd int) bool {
	switch fileSystemType(fd) {
	case unix.EXT4_SUPER_MAGIC, unix.XFS_SUPER_MAGIC, unix.BTRFS_SUPER_MAGIC, unix.F2FS_SUPER_MAGIC, unix.TMPFS_MAGIC:
		return true
	}
	return false
}

func copiesOnWrite(fd int) bool {
	fsType := fileSystemType(fd)
	return fsType == unix.BTRFS_SUPER_MAGIC || fsType == unix.BCACHEFS_SUPER_MAGIC
}

func syncfs(fd int) error {
	if !kernelAtLeast(5, 8) || !holdsItsOwnFiles(fd) { // the call would not report write errors
		return errors.ErrUnsupported
	}
	err := unix.Syncfs(fd)
	if errors.Is(err, unix.EPERM) { // forbidden by a seccomp filter
		return errors.ErrUnsupported
	}
	return err
}

func evict(fd int, off, n int64) error {
	return unix.Fadvise(fd, off, n, unix.FADV_DONTNEED)
}

func disableReadAhead(fd int) {
	_ = unix.Fadvise(fd, 0, 0, unix.FADV_RANDOM) // only a hint
}

// createUnnamed creates an unnamed file (O_TMPFILE) in the directory of path.
// The error matches errors.ErrUnsupported if the system cannot create or later link such a file.
func createUnnamed(path string) (*os.File, error) {
	fd, err := OpenDescriptor(filepath.Dir(path), unix.O_TMPFILE|unix.O_RDWR, fileMode)
	switch {
	case errors.Is(err, unix.EOPNOTSUPP), errors.Is(err, unix.EISDIR), errors.Is(err, unix.EINVAL):
		return nil, errors.ErrUnsupported
	case err != nil:
		return nil, err
	}
	f := os.NewFile(uintptr(fd), path)
	if _, err := os.Lstat(descriptorPath(f)); err != nil { // linking the file needs /proc
		return nil, errors.Join(errors.ErrUnsupported, f.Close())
	}
	return f, nil
}

// publish links the unnamed file f into its directory as f.Name().
func publish(f *os.File) error {
	return withOSPath(f.Name(), func(osPath string) error {
		return unix.Linkat(unix.AT_FDCWD, descriptorPath(f), unix.AT_FDCWD, osPath, unix.AT_SYMLINK_FOLLOW)
	})
}

func seekData(fd int, off int64) (int64, error) { return unix.Seek(fd, off, unix.SEEK_DATA) }

func seekHole(fd int, off int64) (int64, error) { return unix.Seek(fd, off, unix.SEEK_HOLE) }

func statfs(path string) (DiskUsage, error) {
	var s unix.Statfs_t
	err := retryInterrupted(func() error { return unix.Statfs(path, &s) })
	if err != nil {
		return DiskUsage{}, err
	}
	// Block counts are in units of the fragment size. Some file systems report only a block size.
	unit := uint64(s.Frsize)
	if unit == 0 {
		unit = uint64(s.Bsize)
	}
	return DiskUsage{Total: s.Blocks * unit, Free: s.Bfree * unit, Available: s.Bavail * unit}, nil
}

// MapCountLimit returns the maximum number of memory mappings per process (vm.max_map_count). Each
// mapped file counts once, plus once for each part that is locked or advised differently.
func MapCountLimit() (int, error) {
	const path = "/proc/sys/vm/max_map_count"
	text, err := os.ReadFile(path)
	if err != nil {
		return 0, fmt.Errorf("fsutil: read vm.max_map_count: %w", err)
	}
	limit, err := strconv.Atoi(strings.TrimSpace(string(text)))
	if err != nil {
		return 0, fmt.Errorf("fsutil: parse %s: %w", path, err)
	}
	return limit, nil
}

// OpenUncached opens a file or directory for reading in a way that disturbs the page cache as
// little as possible. The result direct reports whether reads bypass the page cache (O_DIRECT). If
// so, the offset, length and buffer address of each read must be multiples of the device's block
// size. Otherwise reads use the page cache, with read-ahead disabled. Reads do not update the
// access time if the caller owns the file or is root.
func OpenUncached(path string) (f *os.File, direct bool, err error) {
	const flags = os.O_RDONLY | unix.O_NONBLOCK // a named pipe must not block
	f, err = open(path, flags|unix.O_NOATIME, 0)
	if errors.Is(err, unix.EPERM) { // O_NOATIME is only for the owner and root
		f, err = open(path, flags, 0)
	}
	if err != nil {
		return nil, false, err
	}
	err = withDescriptor(f, func(fd int) error {
		disableReadAhead(fd)
		statusFlags, err := unix.FcntlInt(uintptr(fd), unix.F_GETFL, 0)
		if err != nil {
			return err
		}
		_, err = unix.FcntlInt(uintptr(fd), unix.F_SETFL, statusFlags|unix.O_DIRECT)
		return err
	})
	direct = err == nil // the file is still usable without O_DIRECT
	return f, direct, nil
}

// WriteBack writes the dirty pages of [off, off+n) of a file to the disk and waits for the writes,
// which does not make them durable. It uses its own descriptor, so that a write error is still
// reported to the file's other descriptors. On overlayfs it does nothing.
func WriteBack(path string, off, n int64) error {
	file, err := OpenFile(path, os.O_RDONLY)
	if err != nil {
		return err
	}
	defer file.Close()
	return unix.SyncFileRange(int(file.Fd()), off, n, unix.SYNC_FILE_RANGE_WRITE|unix.SYNC_FILE_RANGE_WAIT_AFTER)
}

// identify returns the identity of the file at path, relative to fd. An empty path means fd itself.
// Unlike stat, it does not query the file's times, which would make the next write update the inode.
func identify(fd int, path string) (fileID, error) {
	var s unix.Statx_t
	err := unix.Statx(fd, path, unix.AT_EMPTY_PATH|unix.AT_STATX_DONT_SYNC, unix.STATX_INO, &s)
	return fileID{unix.Mkdev(s.Dev_major, s.Dev_minor), s.Ino}, err
}
