package fsutil

import (
	"io/fs"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// The functions in this file are those of package os for paths that may be pinned; see [Pin].

// Open is like os.Open.
func Open(path string) (*os.File, error) { return open(path, os.O_RDONLY, 0) }

// open is like os.OpenFile. It also saves the four system calls that package os would make to find
// out that a regular file cannot be polled.
func open(path string, flags int, mode uint32) (*os.File, error) {
	fd, err := OpenDescriptor(path, flags, mode)
	if err != nil {
		return nil, &fs.PathError{Op: "open", Path: path, Err: err}
	}
	return os.NewFile(uintptr(fd), path), nil
}

// ReadFile is like os.ReadFile.
func ReadFile(path string) ([]byte, error) { return withOSPathValue(path, os.ReadFile) }

// Stat is like os.Stat.
func Stat(path string) (fs.FileInfo, error) { return withOSPathValue(path, os.Stat) }

// Lstat is like os.Lstat. A pinned directory is never reported as a symbolic link.
func Lstat(path string) (fs.FileInfo, error) { return withOSPathValue(path, os.Lstat) }

// List is like os.ReadDir. The Info method of an entry may be called only while the pin exists.
func List(dir string) ([]fs.DirEntry, error) { return withOSPathValue(dir, os.ReadDir) }

// Readlink is like os.Readlink.
func Readlink(path string) (string, error) { return withOSPathValue(path, os.Readlink) }

// RealPath returns the path that a file has at the moment, without symbolic links. The result is
// absolute if path is pinned, and is meant for the operating system or for [Pin].
func RealPath(path string) (string, error) { return withOSPathValue(path, filepath.EvalSymlinks) }

// Unlink is like os.Remove. Unlike [Remove], it does not sync the directory.
func Unlink(path string) error { return withOSPath(path, os.Remove) }

// RemoveAll is like os.RemoveAll, for a path below a pinned directory. It syncs nothing.
func RemoveAll(path string) error { return withOSPath(path, os.RemoveAll) }

// Rename is like os.Rename. The change is durable after SyncDir.
func Rename(from, to string) error { return withOSPaths("rename", from, to, unix.Rename) }

// withOSPaths is like withOSPath, for a system call that takes two paths. It retries on EINTR, and
// reports a failure as an *os.LinkError with the operation op.
func withOSPaths(op, a, b string, call func(a, b string) error) error {
	err := withOSPath(a, func(osPathA string) error {
		callWithB := func(osPathB string) error { return call(osPathA, osPathB) }
		return retryInterrupted(func() error { return withOSPath(b, callWithB) })
	})
	if err != nil {
		return &os.LinkError{Op: op, Old: a, New: b, Err: err}
	}
	return nil
}
