package fsutil

import (
	"errors"
	"io/fs"
	"path/filepath"
	"syscall"
)

// Exchange swaps the directories at the paths a and b. If only one of them exists, it is moved to
// the other path. Call SyncDir to make the change durable.
//
// The swap is atomic if the file system supports that. On NFS and on systems other than Linux it
// takes three renames, and a crash may leave the second directory at the path a+".old".
func Exchange(a, b string) error {
	if _, err := Lstat(b); errors.Is(err, fs.ErrNotExist) {
		return Rename(a, b)
	}
	if _, err := Lstat(a); errors.Is(err, fs.ErrNotExist) {
		return Rename(b, a)
	}
	err := withOSPaths("exchange", a, b, func(a, b string) error { return asUnsupported(exchange(a, b)) })
	if !errors.Is(err, errors.ErrUnsupported) {
		return err
	}
	// There is no atomic exchange, so swap through a temporary name.
	if err := Rename(b, a+".old"); err != nil {
		return err
	}
	if err := Rename(a, b); err != nil {
		return errors.Join(err, Rename(a+".old", b)) // undo the first rename
	}
	return Rename(a+".old", a)
}

// Inode returns the inode number of path, or 0 if path cannot be examined. The number identifies a
// file across renames.
func Inode(path string) uint64 {
	info, err := Lstat(path)
	if err != nil {
		return 0
	}
	return info.Sys().(*syscall.Stat_t).Ino
}

// IsMountPoint reports whether a file system is mounted at path, following symbolic links. A mount
// point cannot be renamed. The result is false if path cannot be examined.
func IsMountPoint(path string) bool {
	path, err := RealPath(path)
	if err != nil {
		return false
	}
	if isMountPoint, known := isMountRoot(path); known {
		return isMountPoint
	}
	// Fall back to comparing devices, which misses bind mounts within one file system.
	var file, parent syscall.Stat_t
	if syscall.Stat(path, &file) != nil || syscall.Stat(filepath.Dir(path), &parent) != nil {
		return false
	}
	return file.Dev != parent.Dev
}
