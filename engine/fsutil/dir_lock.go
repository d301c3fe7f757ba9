package fsutil

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// lockContent is the text of a store's lock file. It has no effect on locking.
const lockContent = "lock"

// LockSignature marks a lock file whose text [DirLock.Claim] leaves unchanged.
const LockSignature = "closed by commitlab"

// LockedError reports that a store's lock is already held, by this process or another.
type LockedError struct {
	Path      string // the lock file, or a directory that another store also uses
	HolderPID int    // process that holds the lock, in its own PID namespace; 0 if unknown
}

func (e *LockedError) Error() string {
	if e.HolderPID == 0 {
		return fmt.Sprintf("fsutil: %s is locked by another process", e.Path)
	}
	return fmt.Sprintf("fsutil: %s is locked by process %d", e.Path, e.HolderPID)
}

// A DirLock is the exclusive lock on a store directory. Obtain one from AcquireLock or ReserveLock.
// It is not safe for concurrent use.
//
// It consists of open file description locks (fcntl F_OFD_SETLK). Unlike POSIX record locks, they
// also exclude the process that holds them, and survive when it closes another descriptor of the
// file. The lock on the lock file conflicts with RocketMQ's POSIX lock on the first byte. The lock
// on the directory itself still excludes other DirLocks if the file is deleted or replaced.
type DirLock struct {
	path string
	file *os.File            // nil until Claim if the lock file did not exist
	dirs map[string]*os.File // the locked directories, by path
}

// AcquireLock locks the directory of the lock file at path, without waiting. The file is created if
// necessary. Release does not delete it, and a file left by a killed process does not block anyone.
//
// If this process or another already holds the lock, even through a different path, the error is a
// *LockedError. On a system without open file description locks, it wraps errors.ErrUnsupported.
func AcquireLock(path string) (*DirLock, error) {
	l, err := ReserveLock(path)
	if err != nil {
		return nil, err
	}
	if err := l.Claim(); err != nil {
		return nil, errors.Join(err, l.Release())
	}
	return l, nil
}

// ReserveLock is the first half of AcquireLock, for a caller that wants to inspect a store before
// modifying its directory. Claim is the second half. A successful Claim guarantees that the store
// has not changed since ReserveLock:
//
//   - If the lock file at path exists, ReserveLock locks it at once.
//   - Otherwise nothing is locked yet, but Claim fails if another process has created the file.
func ReserveLock(path string) (*DirLock, error) {
	l := &DirLock{path: path, dirs: make(map[string]*os.File)}
	if err := l.lockIfExists(); err != nil {
		return nil, errors.Join(err, l.Release())
	}
	return l, nil
}

// lockIfExists locks the lock file and its directory. If the file does not exist, it only checks
// that nobody holds the lock. The caller must call Release even after an error.
func (l *DirLock) lockIfExists() error {
	f, err := open(l.path, os.O_RDWR, 0)
	if errors.Is(err, fs.ErrNotExist) {
		return CheckLock(l.path) // the directory may be locked even without a lock file
	}
	if err != nil {
		return fmt.Errorf("fsutil: lock: %w", err)
	}
	l.file = f
	if err := setLock(f, unix.F_WRLCK); err != nil {
		return err
	}
	return l.Include(filepath.Dir(l.path))
}

// Claim completes the acquisition that ReserveLock began, by creating and writing the lock file.
// The caller must call Release even if Claim fails.
func (l *DirLock) Claim() error {
	if l.file == nil { // ReserveLock found no lock file
		err := l.createAndLock()
		if errors.Is(err, fs.ErrExist) { // someone else has opened the store since
			return &LockedError{Path: l.path}
		}
		if err != nil {
			return err
		}
	}
	if err := writeLockContent(l.file); err != nil {
		return fmt.Errorf("fsutil: lock %s: %w", l.path, err)
	}
	return nil
}

// createAndLock creates the lock file and locks it before linking it into the directory.
// It then locks the directory too.
func (l *DirLock) createAndLock() error {
	f, err := CreateNew(l.path)
	if err != nil {
		return fmt.Errorf("fsutil: lock: %w", err)
	}
	l.file = f.File
	if err := setLock(f.File, unix.F_WRLCK); err != nil {
		return err
	}
	if err := f.Publish(); err != nil {
		return err
	}
	return l.Include(filepath.Dir(l.path))
}

// Include extends the lock to another directory. It returns a *LockedError if another DirLock
// includes that directory. The caller must call Release even if Include fails.
func (l *DirLock) Include(dir string) error {
	if l.dirs[dir] != nil {
		return nil
	}
	f, err := open(dir, directoryFlags, 0)
	if err != nil {
		return fmt.Errorf("fsutil: lock: %w", err)
	}
	l.dirs[dir] = f
	// An exclusive lock needs a descriptor that is open for writing, which a directory cannot have.
	// So take a shared lock, and then check that nobody else has one. If two processes do this at
	// the same time, both may fail, but they cannot both succeed.
	if err := setLock(f, unix.F_RDLCK); err != nil {
		return err
	}
	return checkUnlocked(f)
}

// Release releases the lock. Releasing an acquired lock twice returns os.ErrClosed.
func (l *DirLock) Release() (err error) {
	// Unlock the directories first, because the next holder of the lock file needs them.
	for _, dir := range l.dirs {
		err = errors.Join(err, unlock(dir))
	}
	if l.file != nil {
		err = errors.Join(err, unlock(l.file))
	}
	if err != nil {
		return fmt.Errorf("fsutil: release lock: %w", err)
	}
	return nil
}

// unlock unlocks and closes f. Closing alone is not enough, because a child process that is being
// started shares the lock until it calls exec.
func unlock(f *os.File) error { return errors.Join(setLock(f, unix.F_UNLCK), f.Close()) }

// CheckLock returns a *LockedError if the lock file at path or its directory is locked. CheckLock
// takes no lock and modifies nothing, so the result may already be out of date when it returns.
func CheckLock(path string) error {
	for _, fileOrDir := range []string{path, filepath.Dir(path)} {
		f, err := Open(fileOrDir)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return fmt.Errorf("fsutil: check lock: %w", err)
		}
		if err := errors.Join(checkUnlocked(f), f.Close()); err != nil {
			return err
		}
	}
	return nil
}

// setLock locks or unlocks f without waiting. lockType is F_RDLCK, F_WRLCK or F_UNLCK. If a
// conflicting lock is held, the error is a *LockedError.
func setLock(f *os.File, lockType int16) error {
	// The kernel does not report who holds an open file description lock. Store the process ID as
	// the length of the locked range, where checkUnlocked can read it.
	lock := unix.Flock_t{Type: lockType, Whence: io.SeekStart, Len: int64(os.Getpid())}
	err := fcntlLock(f, setLockCommand, &lock)
	if errors.Is(err, unix.EAGAIN) || errors.Is(err, unix.EACCES) {
		if err := checkUnlocked(f); err != nil { // identifies the holder
			return err
		}
		return &LockedError{Path: f.Name()} // the holder has just released it
	}
	if err != nil {
		return fmt.Errorf("fsutil: lock %s: %w", f.Name(), err)
	}
	return nil
}

// checkUnlocked returns a *LockedError if the first byte of the file is locked. A lock that was
// taken through the descriptor f itself is ignored.
func checkUnlocked(f *os.File) error {
	// Ask whether a write lock could be taken. The kernel overwrites lock with a conflicting lock,
	// or sets its type to F_UNLCK if there is none.
	lock := unix.Flock_t{Type: unix.F_WRLCK, Whence: io.SeekStart, Len: 1}
	err := fcntlLock(f, getLockCommand, &lock)
	switch {
	case err != nil:
		return fmt.Errorf("fsutil: check lock %s: %w", f.Name(), err)
	case lock.Type == unix.F_UNLCK:
		return nil
	case lock.Pid == -1: // an open file description lock; setLock stores the PID as its length
		return &LockedError{Path: f.Name(), HolderPID: int(lock.Len)}
	}
	// A POSIX lock, such as RocketMQ's. A HolderPID of 0 means that the holder is unknown.
	return &LockedError{Path: f.Name(), HolderPID: max(int(lock.Pid), 0)}
}

// writeLockContent replaces the contents of f with lockContent, unless they have the LockSignature.
func writeLockContent(f *os.File) error {
	const readBytes = 64
	content, err := io.ReadAll(io.NewSectionReader(f, 0, readBytes))
	if err != nil {
		return err
	}
	if string(content) == lockContent || bytes.Contains(content, []byte(LockSignature)) {
		return nil
	}
	if err := f.Truncate(0); err != nil {
		return err
	}
	_, err = f.WriteAt([]byte(lockContent), 0)
	return err
}

// fcntlLockCall is a variable so that tests can simulate a system without the lock commands.
var fcntlLockCall = unix.FcntlFlock

// fcntlLock runs a command for open file description locks. There is no safe substitute for them.
// flock does not exclude RocketMQ, and a POSIX lock ends when the program closes any descriptor of
// the file.
func fcntlLock(f *os.File, command int, lock *unix.Flock_t) error {
	err := withDescriptor(f, func(fd int) error { return fcntlLockCall(uintptr(fd), command, lock) })
	if errors.Is(err, unix.EINVAL) {
		return fmt.Errorf("%w: a store needs open file description locks (fcntl F_OFD_SETLK), but the system answered %q; "+
			"use Linux 3.15 or later, outside a sandbox that omits these locks, as old versions of gVisor do",
			errors.ErrUnsupported, err)
	}
	return err
}
