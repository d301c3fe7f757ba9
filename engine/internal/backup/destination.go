package backup

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"commitlab/engine/fsutil"
	"commitlab/engine/internal/storedir"
)

// lostAndFound is the directory that a file system keeps at its root.
const lostAndFound = "lost+found"

// A Destination is the locked directory of an unfinished backup.
type Destination struct {
	*storedir.Locked
	created bool // it did not exist before
}

// IsInside reports whether path, which need not exist, is the directory of store or lies in it. That
// includes the subdirectories that are links.
func IsInside(path string, store storedir.Layout) bool {
	var own []fs.FileInfo
	for _, dir := range append(store.Subdirectories(), string(store)) {
		if info, err := fsutil.Stat(dir); err == nil {
			own = append(own, info)
		}
	}
	for path, _ = filepath.Abs(path); ; path = filepath.Dir(path) {
		if resolved, err := fsutil.RealPath(path); err == nil {
			path = resolved
		}
		info, err := fsutil.Stat(path)
		for _, dir := range own {
			if err == nil && os.SameFile(info, dir) {
				return true
			}
		}
		if path == filepath.Dir(path) {
			return false
		}
	}
}

// Create locks the directory at path and marks it as an unfinished backup of store. It must be empty or
// missing. The caller must call Finish or Discard.
func Create(path string, store storedir.Layout) (*Destination, error) {
	d := &Destination{created: storedir.Layout(path).Missing()}
	if d.created {
		if err := storedir.Layout(path).MakeLike(store); err != nil {
			return nil, err
		}
	}
	err := d.claim(path)
	if err != nil && d.created {
		_ = fsutil.Unlink(path) // fails if another program has begun to use it
	}
	return d, err
}

// claim locks and marks the directory if it is empty. After an error, it is unchanged.
func (d *Destination) claim(path string) (err error) {
	entries, err := fsutil.List(path)
	if err != nil {
		return err
	}
	for _, e := range entries {
		if e.Name() != lostAndFound {
			return fmt.Errorf("%w: the directory contains %s; expected a new or empty one", fs.ErrExist, e.Name())
		}
	}
	if d.Locked, err = storedir.Lock(path); err != nil {
		return err
	}
	// The marker precedes even the lock file, with which the directory would pass for a new store.
	if err := d.Dir().SetBackupMarker(); err != nil {
		return errors.Join(err, d.Release())
	}
	if err := d.Claim(); err != nil {
		if _, locked := errors.AsType[*fsutil.LockedError](err); !locked {
			_ = fsutil.Unlink(d.Dir().LockPath())
		}
		return errors.Join(err, fsutil.Remove(d.Dir().BackupMarkerPath()), d.Release())
	}
	return nil
}

// Finish makes the backup durable, removes its marker and unlocks it. After an error, it discards it.
func (d *Destination) Finish() error {
	err := syncTree(string(d.Dir()))
	if err == nil {
		err = fsutil.Remove(d.Dir().BackupMarkerPath())
	}
	if err != nil {
		return errors.Join(err, d.Discard())
	}
	return d.Release()
}

// Discard removes all that the backup has written, and unlocks the directory.
func (d *Destination) Discard() error {
	path, pathErr := fsutil.RealPath(string(d.Dir()))
	err := errors.Join(pathErr, d.empty(), d.Release())
	if err == nil && d.created {
		err = fsutil.Unlink(path) // which is possible only now that it is not pinned
	}
	if err != nil {
		return fmt.Errorf("remove the unfinished backup: %w", err)
	}
	return nil
}

// empty removes the contents of the directory. The marker is the last file to go.
func (d *Destination) empty() error {
	root, marker := string(d.Dir()), d.Dir().BackupMarkerPath()
	entries, err := fsutil.List(root)
	if err != nil {
		return err
	}
	for _, e := range entries {
		path := filepath.Join(root, e.Name())
		if path == marker || e.Name() == lostAndFound {
			continue
		}
		if err := fsutil.RemoveAll(path); err != nil {
			return err
		}
	}
	if err := fsutil.SyncDir(root); err != nil {
		return err
	}
	return fsutil.RemoveAll(marker)
}

// maxSeparateSyncs is the number of files and directories above which one sync of the file system
// replaces their own syncs. That sync also writes the data of other programs, and of the store itself.
const maxSeparateSyncs = 1000

// syncTree makes all files and directories below root durable.
func syncTree(root string) error {
	paths, err := listTree(root)
	if err != nil {
		return err
	}
	if len(paths) > maxSeparateSyncs && withOpen(root, fsutil.SyncFileSystem) == nil {
		return nil // an error may concern another program's file, which the separate syncs show
	}
	for _, path := range paths {
		if err := withOpen(path, (*os.File).Sync); err != nil {
			return err
		}
	}
	return nil
}

// listTree returns dir and all paths below it.
func listTree(dir string) (paths []string, err error) {
	entries, err := fsutil.List(dir)
	if err != nil {
		return nil, err
	}
	for _, e := range entries {
		below := []string{filepath.Join(dir, e.Name())}
		if e.Name() == lostAndFound {
			continue
		}
		if e.IsDir() {
			if below, err = listTree(below[0]); err != nil {
				return nil, err
			}
		}
		paths = append(paths, below...)
	}
	return append(paths, dir), nil
}

func withOpen(path string, use func(*os.File) error) error {
	f, err := fsutil.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(use(f), f.Close())
}
