package fsutil

import (
	"errors"
	"fmt"
	"path/filepath"
	"syscall"
)

// SyncDir makes all earlier creations, renames and removals of files in dir durable.
func SyncDir(dir string) error {
	d, err := Open(dir)
	if err != nil {
		return fmt.Errorf("fsutil: sync directory: %w", err)
	}
	if err := errors.Join(SyncFile(d), d.Close()); err != nil {
		return fmt.Errorf("fsutil: sync directory %s: %w", dir, err)
	}
	return nil
}

// Remove deletes a file and syncs its directory, so that the deletion survives a power failure. If
// the file does not exist, the error wraps fs.ErrNotExist.
func Remove(path string) error {
	if err := Unlink(path); err != nil {
		return fmt.Errorf("fsutil: %w", err)
	}
	return SyncDir(filepath.Dir(path))
}

// ReplaceFile atomically and durably replaces the contents of the file at path with data. Even
// after a power failure, the file has either all of its old or all of its new contents.
//
// The data is first written to path+".tmp", so calls for the same path must not overlap. A crash
// may leave that temporary file; the next call overwrites it in place, reusing its blocks.
func ReplaceFile(path string, data []byte) error {
	temporary := path + ".tmp"
	if err := writeSynced(temporary, data); err != nil {
		err = fmt.Errorf("fsutil: replace %s: write %d bytes: %w", path, len(data), WithFreeSpace(path, err))
		return errors.Join(err, unlinkIfExists(temporary))
	}
	if err := Rename(temporary, path); err != nil {
		return errors.Join(fmt.Errorf("fsutil: replace %s: %w", path, err), unlinkIfExists(temporary))
	}
	return SyncDir(filepath.Dir(path))
}

// AppendFile durably adds data to the end of an existing file. After an error, it tries to restore
// the file's length. A crash can leave a part of data.
func AppendFile(path string, data []byte) (err error) {
	f, err := OpenFile(path, syscall.O_WRONLY|syscall.O_APPEND|syscall.O_NOFOLLOW)
	if err != nil {
		return fmt.Errorf("fsutil: append: %w", err)
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	before, err := f.Stat()
	if err != nil {
		return fmt.Errorf("fsutil: append: %w", err)
	}
	if _, err = f.Write(data); err == nil {
		err = SyncFile(f)
	}
	if err != nil {
		return errors.Join(fmt.Errorf("fsutil: append %d bytes: %w", len(data), err), f.Truncate(before.Size()))
	}
	return nil
}

// writeSynced makes data the contents of the file at path, and syncs that file.
func writeSynced(path string, data []byte) error {
	f, err := CreateOrReuse(path, syscall.O_NOFOLLOW)
	if err != nil {
		return err
	}
	if _, err := f.Write(data); err != nil {
		return errors.Join(err, f.Close())
	}
	// Truncate only after the write, which can then reuse the file's blocks on a full disk.
	return errors.Join(f.Truncate(int64(len(data))), SyncFile(f), f.Close())
}

func unlinkIfExists(path string) error {
	return ignoreNotExist(Unlink(path))
}
