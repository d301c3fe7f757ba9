package fsutil

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

// SyncFileSystem makes all files and directories of the file system that holds dir durable
// (syncfs). It is much cheaper than syncing thousands of files one by one. The error wraps
// errors.ErrUnsupported if the system has no such call, or one that does not report write errors.
func SyncFileSystem(dir string) error {
	f, err := os.Open(dir)
	if err != nil {
		return err
	}
	if err = syncfs(int(f.Fd())); err != nil {
		err = &os.PathError{Op: "syncfs", Path: dir, Err: err}
	}
	return errors.Join(err, f.Close())
}

// DeviceAndSize returns the device that holds a file, and the file's length in bytes. It follows
// symbolic links.
func DeviceAndSize(path string) (device uint64, size int64, err error) {
	var stat unix.Stat_t
	if err := unix.Stat(path, &stat); err != nil {
		return 0, 0, &os.PathError{Op: "stat", Path: path, Err: err}
	}
	return uint64(stat.Dev), stat.Size, nil
}
