package study

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"commitlab/engine/fsutil"
)

// storeDir is a temporary directory for the store of one run:
//
//	ROOT/store-1234/loadgen.lock   locked by the generator until the run ends
//	ROOT/store-1234/files/         the store
//
// If no process holds the lock, the directory is stale: its process was killed. Only stale
// directories are cleaned up, and a matching name alone is never enough.
type storeDir struct {
	path string
	lock *fsutil.DirLock
}

const (
	storePrefix    = "store-"
	storeLockName  = "loadgen.lock"
	storeFilesName = "files"
)

// newStoreDir creates and locks a store directory under root, creating root if necessary. The
// directory is locked before it is renamed to its final name, so that no other process can mistake
// it for a stale one.
func newStoreDir(root string) (*storeDir, error) {
	wrapErr := func(err error) error { return fmt.Errorf("create a directory for the run's store: %w", err) }
	if err := os.MkdirAll(root, 0o777); err != nil {
		return nil, wrapErr(err)
	}
	hiddenPath, err := os.MkdirTemp(root, "."+storePrefix)
	if err != nil {
		return nil, wrapErr(err)
	}
	lock, err := fsutil.AcquireLock(filepath.Join(hiddenPath, storeLockName))
	if err != nil {
		return nil, errors.Join(wrapErr(err), os.RemoveAll(hiddenPath))
	}
	name := strings.TrimPrefix(filepath.Base(hiddenPath), ".")
	d := &storeDir{path: filepath.Join(root, name), lock: lock}
	if err := os.Rename(hiddenPath, d.path); err != nil {
		return nil, errors.Join(wrapErr(err), os.RemoveAll(hiddenPath), lock.Release())
	}
	if err := os.Mkdir(d.filesPath(), 0o777); err != nil {
		return nil, errors.Join(wrapErr(err), d.remove())
	}
	return d, nil
}

// checkWritable returns an error if a store cannot be created under root. It creates root if
// necessary.
func checkWritable(root string) error {
	d, err := newStoreDir(root)
	if err != nil {
		return err
	}
	return d.remove()
}

// filesPath returns the empty directory in which the run creates its store.
func (d *storeDir) filesPath() string { return filepath.Join(d.path, storeFilesName) }

// remove deletes the store directory, which also drops its files from the page cache. The lock file
// is deleted last, so that a later run can find and clean up a partly deleted store.
func (d *storeDir) remove() error {
	removeErr := os.RemoveAll(d.filesPath())
	if removeErr == nil {
		removeErr = os.RemoveAll(d.path) // includes the lock file
	}
	releaseErr := d.lock.Release()
	if err := errors.Join(removeErr, releaseErr); err != nil {
		return fmt.Errorf("remove the run's store: %w", err)
	}
	return nil
}

// staleStores returns the store directories left by killed runs in root and in its immediate
// subdirectories. It does not follow symbolic links out of root. If root cannot be opened, as
// before the first run, it finds none.
func staleStores(root string) []string {
	rootDir, err := os.OpenRoot(root)
	if err != nil {
		return nil
	}
	defer rootDir.Close()
	var stalePaths []string
	for _, pattern := range []string{storePrefix + "*", filepath.Join("*", storePrefix+"*")} {
		names, _ := fs.Glob(rootDir.FS(), pattern) // fails only for a malformed pattern
		for _, name := range names {
			if path := filepath.Join(root, name); isStale(path) {
				stalePaths = append(stalePaths, path)
			}
		}
	}
	return stalePaths
}

// isStale reports whether path is a directory created by newStoreDir whose lock no process holds.
// It returns false if the directory or the lock file is a symbolic link.
func isStale(path string) bool {
	dir, err := os.Lstat(path)
	if err != nil || !dir.IsDir() {
		return false
	}
	lockPath := filepath.Join(path, storeLockName)
	lock, err := os.Lstat(lockPath)
	if err != nil || !lock.Mode().IsRegular() {
		return false
	}
	return fsutil.CheckLock(lockPath) == nil // CheckLock fails if a process holds the lock
}

// RemoveStaleStores deletes the directories that killed runs left under root, and returns their
// paths. It continues after a failure, and returns all errors.
func RemoveStaleStores(root string) (removed []string, err error) {
	var errs []error
	for _, path := range staleStores(root) {
		lock, err := fsutil.AcquireLock(filepath.Join(path, storeLockName))
		if errors.As(err, new(*fsutil.LockedError)) || errors.Is(err, fs.ErrNotExist) {
			continue // another process is removing it
		}
		if err != nil {
			errs = append(errs, err)
			continue
		}
		stale := storeDir{path: path, lock: lock}
		if err := stale.remove(); err != nil {
			errs = append(errs, err)
			continue
		}
		removed = append(removed, path)
	}
	return removed, errors.Join(errs...)
}
