package storedir

import (
	"errors"
	"io/fs"

	"commitlab/engine/fsutil"
)

// Locked is a store directory that is pinned and locked, for an open store or an offline operation.
// The staging directory of a repair uses the lock of the real store.
type Locked struct {
	*fsutil.DirLock
	Dir      Layout
	ModTimes *fsutil.ModTimes

	unpin        func()
	unpinSubdirs []func()
}

// Lock takes the lock of the store directory at path without writing to the directory; see
// fsutil.ReserveLock. It also pins the directory: until Release, the field Dir of the result refers
// to that directory even if it is renamed.
func Lock(path string) (*Locked, error) {
	dir, unpin := Pin(path)
	lock, err := fsutil.ReserveLock(dir.LockPath())
	if err != nil {
		unpin()
		return nil, err
	}
	return &Locked{DirLock: lock, Dir: dir, ModTimes: fsutil.NewModTimes(dir.CheckpointPath()), unpin: unpin}, nil
}

// FinishRepair completes an offline repair that was interrupted after its new files were complete
// but before they were all in place.
func (l *Locked) FinishRepair() error {
	if !l.Dir.StagingCommitted() {
		return nil
	}
	return l.Dir.FinishStaging(fsutil.SyncDir)
}

// IsStaging reports whether dir is the staging directory, in which an offline repair builds its
// files. dir must be either that directory or l.Dir.
func (l *Locked) IsStaging(dir Layout) bool { return dir != l.Dir }

// HoldSubdirectories protects the commit log directory of dir, and every subdirectory that is a
// symbolic link. It pins each one, so that its path keeps referring to the same directory until
// UnpinSubdirectories. It also locks each one, so that no other store can use it.
//
// dir is either l.Dir or the staging directory of a repair. A staging directory relies on the locks
// of the real store, so its subdirectories are only pinned.
func (l *Locked) HoldSubdirectories(dir Layout) error {
	for _, subdir := range dir.SeparableDirs() {
		unpin, err := fsutil.PinBelow(subdir)
		if errors.Is(err, fs.ErrNotExist) {
			continue // recovery creates it, or reports the broken link
		}
		if err != nil {
			return err
		}
		l.unpinSubdirs = append(l.unpinSubdirs, unpin)
		if !l.IsStaging(dir) {
			if err := l.Include(subdir); err != nil { // extends the lock to subdir
				return err
			}
		}
	}
	return nil
}

// UnpinSubdirectories lets the paths that HoldSubdirectories pinned refer to other directories
// again. The locks are kept. It must be called when the store closes, so that a repair can replace
// the subdirectories.
func (l *Locked) UnpinSubdirectories() {
	for _, unpin := range l.unpinSubdirs {
		unpin()
	}
	l.unpinSubdirs = nil
}

// Release unlocks and unpins the directory.
func (l *Locked) Release() error {
	defer l.unpin()
	return l.DirLock.Release()
}
