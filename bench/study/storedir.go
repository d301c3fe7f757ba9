package study

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"commitlab/engine/fsutil"
)

// storeDir is a fresh directory for the files of one run:
//
//	ROOT/store-1234/loadgen.lock   locked by the process of the run, as long as it lives
//	ROOT/store-1234/files/         the store
//
// A directory whose lock nobody holds was left by a process that was killed. Nothing
// else is ever removed: neither by its name, nor from another run.
type storeDir struct {
	path string
	lock *fsutil.DirLock
}

const (
	storePrefix = "store-"
	storeLock   = "loadgen.lock"
	storeFiles  = "files"
)

// newStoreDir creates a directory below root, which is created if missing.
//
// Note: it is locked before it gets its name, so that no other process takes it for one that
// was left.
func newStoreDir(root string) (*storeDir, error) {
	if err := os.MkdirAll(root, 0o777); err != nil {
		return nil, fmt.Errorf("create a directory for the run's store: %w", err)
	}
	path, err := os.MkdirTemp(root, "."+storePrefix)
	if err != nil {
		return nil, fmt.Errorf("create a directory for the run's store: %w", err)
	}
	lock, err := fsutil.AcquireLock(filepath.Join(path, storeLock))
	if err != nil {
		return nil, errors.Join(fmt.Errorf("create a directory for the run's store: %w", err), os.RemoveAll(path))
	}
	d := &storeDir{path: filepath.Join(root, filepath.Base(path)[1:]), lock: lock}
	if err := os.Rename(path, d.path); err != nil {
		return nil, errors.Join(fmt.Errorf("create a directory for the run's store: %w", err), os.RemoveAll(path), lock.Release())
	}
	return d, nil
}

// CheckRoot returns an error if no store can be created below root, which is created if
// missing.
func CheckRoot(root string) error {
	d, err := newStoreDir(root)
	if err != nil {
		return err
	}
	return d.remove()
}

// files is the directory of the store, which does not exist yet.
func (d *storeDir) files() string { return filepath.Join(d.path, storeFiles) }

// remove removes the directory, the lock file last, so that the next start finds what could
// not be removed. Removing a file also drops its pages from the page cache. A second call
// does nothing.
func (d *storeDir) remove() error {
	if d.lock == nil {
		return nil
	}
	err := os.RemoveAll(d.files())
	if err == nil {
		err = os.RemoveAll(d.path)
	}
	err = errors.Join(err, d.lock.Release())
	d.lock = nil
	if err != nil {
		return fmt.Errorf("remove the run's store: %w", err)
	}
	return nil
}

// LeftStores lists the directories that killed runs have left, in root and in the results
// below it. It follows no link out of root.
func StaleStores(root string) []string {
	inside, err := os.OpenRoot(root)
	if err != nil {
		return nil
	}
	defer inside.Close()
	var left []string
	for _, pattern := range []string{storePrefix + "*", filepath.Join("*", storePrefix+"*")} {
		found, _ := fs.Glob(inside.FS(), pattern) // the only error is of the pattern
		for _, name := range found {
			if path := filepath.Join(root, name); isStale(path) {
				left = append(left, path)
			}
		}
	}
	return left
}

// isLeft reports whether newStoreDir created the directory at path and nobody holds its
// lock. Neither the directory nor the lock file may be a symbolic link.
func isStale(path string) bool {
	dir, dirErr := os.Lstat(path)
	lock, lockErr := os.Lstat(filepath.Join(path, storeLock))
	return dirErr == nil && lockErr == nil && dir.IsDir() && lock.Mode().IsRegular() &&
		fsutil.CheckLock(filepath.Join(path, storeLock)) == nil
}

// RemoveLeftStores removes what LeftStores lists, and returns what it removed.
func RemoveStaleStores(root string) (removed []string, err error) {
	for _, path := range StaleStores(root) {
		lock, lockErr := fsutil.AcquireLock(filepath.Join(path, storeLock))
		if errors.As(lockErr, new(*fsutil.LockedError)) || errors.Is(lockErr, fs.ErrNotExist) {
			continue // another start removes it
		}
		if lockErr == nil {
			lockErr = (&storeDir{path: path, lock: lock}).remove()
		}
		if lockErr == nil {
			removed = append(removed, path)
		}
		err = errors.Join(err, lockErr)
	}
	return removed, err
}
