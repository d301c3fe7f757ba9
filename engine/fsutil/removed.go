package fsutil

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

// A fileID identifies a file, whatever its names are.
type fileID struct{ device, inode uint64 }

// Removed reports whether path no longer leads to the open file f, because the file was deleted,
// renamed or replaced. It returns false if that cannot be determined.
func Removed(f *os.File, path string) bool {
	named, err := identifyPath(path)
	if err != nil {
		return errors.Is(err, unix.ENOENT) || errors.Is(err, unix.ENOTDIR)
	}
	var opened fileID
	err = withDescriptor(f, func(fd int) (err error) {
		opened, err = identify(fd, "")
		return err
	})
	return err == nil && opened != named
}

// identifyPath returns the identity of the file at a path that may be pinned; see [Pin].
func identifyPath(path string) (id fileID, err error) {
	pinned, relativePath := findPin(path)
	if pinned == nil {
		return identify(unix.AT_FDCWD, path)
	}
	err = withDescriptor(pinned.dir, func(fd int) (err error) {
		id, err = identify(fd, relativePath)
		return err
	})
	return id, err
}
