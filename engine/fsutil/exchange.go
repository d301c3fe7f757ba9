package fsutil

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
)

// Exchange swaps the directories at the paths a and b. If only one of them exists, it is moved to
// the other path. Call SyncDir to make the change durable.
//
// The swap is atomic if the file system supports that. On NFS and on systems other than Linux it
// takes three renames, and a crash may leave the second directory at the path a+".old".
func Exchange(a, b string) error {
	if _, err := os.Lstat(b); errors.Is(err, fs.ErrNotExist) {
		return os.Rename(a, b)
	}
	if _, err := os.Lstat(a); errors.Is(err, fs.ErrNotExist) {
		return os.Rename(b, a)
	}
	if err := asUnsupported(exchange(a, b)); !errors.Is(err, errors.ErrUnsupported) {
		if err != nil {
			return &os.LinkError{Op: "exchange", Old: a, New: b, Err: err}
		}
		return nil
	}
	if err := os.Rename(b, a+".old"); err != nil {
		return err
	}
	if err := os.Rename(a, b); err != nil {
		return errors.Join(err, os.Rename(a+".old", b))
	}
	return os.Rename(a+".old", a)
}

// Inode returns the inode number of path, or 0 if path does not exist. The number identifies a file
// across renames.
func Inode(path string) uint64 {
	key, _ := keyOf(os.Lstat(path))
	return key.inode
}

// IsMountPoint reports whether a file system is mounted at path. A mount point cannot be renamed.
func IsMountPoint(path string) bool {
	if mounted, known := isMountRoot(path); known {
		return mounted
	}
	key, err := keyOf(os.Stat(path))
	parent, parentErr := keyOf(os.Stat(filepath.Dir(path)))
	return err == nil && parentErr == nil && key.device != parent.device
}

// CopyFile copies a file to a path that must not exist. The copy is sparse and is not synced.
func CopyFile(from, to string) (err error) {
	source, err := os.OpenFile(from, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return err
	}
	defer source.Close()
	info, err := source.Stat()
	if err != nil {
		return err
	}
	target, err := CreateNew(to)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, target.Close()) }()
	block := make([]byte, min(info.Size(), 64<<10))
	for at := int64(0); ; at += int64(len(block)) {
		if at, err = NextData(source, at, info.Size()); err != nil {
			return err
		}
		if at >= info.Size() {
			return errors.Join(target.Truncate(info.Size()), target.Publish())
		}
		n, err := source.ReadAt(block, at)
		if err == nil || err == io.EOF {
			_, err = target.WriteAt(bytes.TrimRight(block[:n], "\x00"), at)
		}
		if err != nil {
			return fmt.Errorf("fsutil: copy %s: %w", from, WithFreeSpace(to, err))
		}
	}
}
