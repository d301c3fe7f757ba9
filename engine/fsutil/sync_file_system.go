package fsutil

import (
	"os"

	"golang.org/x/sys/unix"
)

// SyncFileSystem makes all files and directories of the file system that holds dir durable
// (syncfs). It is much cheaper than syncing thousands of files one by one. The error wraps
// errors.ErrUnsupported if the system has no such call, or one that does not report write errors,
// as on overlayfs and FUSE.
//
// It reports the write errors of any file on the file system since dir was opened, or since the
// last call. Open dir before writing: a new descriptor misses an error that another process has
// already been told about.
func SyncFileSystem(dir *os.File) error {
	if err := syncfs(int(dir.Fd())); err != nil {
		return &os.PathError{Op: "syncfs", Path: dir.Name(), Err: err}
	}
	return nil
}

// DeviceAndSize returns the device that holds a file, and the file's length in bytes. It follows
// symbolic links.
func DeviceAndSize(path string) (device uint64, size int64, err error) {
	var stat unix.Stat_t
	if err := withOSPath(path, func(osPath string) error { return unix.Stat(osPath, &stat) }); err != nil {
		return 0, 0, &os.PathError{Op: "stat", Path: path, Err: err}
	}
	return uint64(stat.Dev), stat.Size, nil
}
