package storedir

import (
	"cmp"
	"errors"
	"io/fs"

	"commitlab/engine/fsutil"
)

// Locked is a store directory that is pinned and locked, for an open store or a repair.
type Locked struct {
	lock         *fsutil.DirLock
	dir          Layout
	unpin        func()
	unpinSubdirs []func()
}

// Lock takes the lock of the store directory at path without writing to the directory; see
// fsutil.ReserveLock. If the store belongs to another user, the error wraps fs.ErrPermission. An
// unfinished backup is rejected.
func Lock(path string) (*Locked, error) {
	dir, unpin := Pin(path)
	if err := cmp.Or(dir.CheckFinished(), dir.checkUser()); err != nil {
		unpin()
		return nil, err
	}
	lock, err := fsutil.ReserveLock(dir.LockPath())
	if err != nil {
		unpin()
		return nil, ExplainPermission(err)
	}
	return &Locked{lock: lock, dir: dir, unpin: unpin}, nil
}

// Dir returns the directory. Until Release, its paths stay valid even if it is renamed.
func (l *Locked) Dir() Layout { return l.dir }

// Claim completes the lock before the first write to the directory; see fsutil.DirLock.Claim.
func (l *Locked) Claim() error { return l.lock.Claim() }

// HoldSubdirectories protects the commit log directory, and every subdirectory that is a
// symbolic link. It pins each one, so that its path keeps referring to the same directory until
// UnpinSubdirectories. It also locks each one, so that no other store can use it.
func (l *Locked) HoldSubdirectories() error {
	for _, subdir := range l.dir.SeparableDirs() {
		unpin, err := fsutil.PinBelow(subdir)
		if errors.Is(err, fs.ErrNotExist) {
			continue // recovery creates it, or reports the broken link
		}
		if err != nil {
			return err
		}
		l.unpinSubdirs = append(l.unpinSubdirs, unpin)
		if err := l.lock.Include(subdir); err != nil { // extends the lock to subdir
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
	return l.lock.Release()
}
