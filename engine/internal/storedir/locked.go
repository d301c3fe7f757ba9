package storedir

import (
	"errors"
	"io/fs"

	"commitlab/engine/fsutil"
)

// Locked is a store directory that is pinned and locked, for an open store or a repair.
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

// HoldSubdirectories protects the commit log directory, and every subdirectory that is a
// symbolic link. It pins each one, so that its path keeps referring to the same directory until
// UnpinSubdirectories. It also locks each one, so that no other store can use it.
func (l *Locked) HoldSubdirectories() error {
	for _, subdir := range l.Dir.SeparableDirs() {
		unpin, err := fsutil.PinBelow(subdir)
		if errors.Is(err, fs.ErrNotExist) {
			continue // recovery creates it, or reports the broken link
		}
		if err != nil {
			return err
		}
		l.unpinSubdirs = append(l.unpinSubdirs, unpin)
		if err := l.Include(subdir); err != nil { // extends the lock to subdir
			return err
		}
	}
	return nil
}

// UnpinSubdirectories lets the paths that HoldSubdirectories pinned refer to other directories
// again. The locks are kept. It must be called when the store closes.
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
