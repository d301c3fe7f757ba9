package fsutil

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"sync"

	"golang.org/x/sys/unix"
)

// lockContent is what the lock file of a store holds. It only informs: what excludes
// others is the record lock on its first byte.
const lockContent = "lock"

// LockedError reports that the lock is held, by another process or in this one.
type LockedError struct {
	Path      string // of the lock file, as asked for
	HolderPID int    // process that holds it; 0 if it is unknown
}

func (e *LockedError) Error() string {
	if e.HolderPID == 0 {
		return fmt.Sprintf("fsutil: %s is locked by another process", e.Path)
	}
	return fmt.Sprintf("fsutil: %s is locked by process %d", e.Path, e.HolderPID)
}

// DirLock is a held lock. The zero value is of no use.
type DirLock struct {
	path string
	file *os.File // nil while it is only reserved
	key  fileKey
}

// fileKey identifies a file whatever path led to it.
type fileKey struct{ device, inode uint64 }

// held are the locks of this process. Record locks belong to the process: the
// system would grant a second one, and closing that one would drop the first.
var held = struct {
	mu    sync.Mutex
	locks map[fileKey]*DirLock // guarded by mu
}{locks: make(map[fileKey]*DirLock)}

// AcquireLock takes the exclusive lock of a store, without waiting: a POSIX record
// lock (fcntl) on the byte [0,1) of the file at path, which is created if missing and
// then holds exactly "lock". A Java broker takes the same lock, so it keeps out and
// is kept out. The file stays after Release; existence means nothing, and a file left
// by a killed process is no lock.
//
// If it is held, in this process or another, by this path or through a link, the error
// is a *LockedError.
//
// While the lock is held no other code of this process may open and close that file:
// the system drops a process's record locks with any descriptor of the file.
//
// Note: an open file description lock would not have that trap, but its holder cannot
// be named, and the reader of the error wants to know whom to stop.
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

// ReserveLock is the first half of AcquireLock, and changes nothing. If the file exists it takes
// the lock. If not, nobody has the store open, and Claim fails if anybody has opened it since. So
// what the caller reads between the two calls is valid once Claim succeeds.
func ReserveLock(path string) (*DirLock, error) {
	held.mu.Lock()
	defer held.mu.Unlock()
	l := &DirLock{path: path}
	// Before the file is opened: to close it again would drop the lock.
	if key, err := keyOf(os.Stat(path)); err == nil && held.locks[key] != nil {
		return nil, &LockedError{Path: path, HolderPID: os.Getpid()}
	}
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if errors.Is(err, fs.ErrNotExist) {
		return l, nil
	}
	if err != nil {
		return nil, fmt.Errorf("fsutil: lock: %w", err)
	}
	if err := l.take(f); err != nil {
		return nil, err
	}
	return l, nil
}

// Claim is the second half of AcquireLock: it creates and writes the file. The caller must call
// Release whatever the result.
func (l *DirLock) Claim() error {
	held.mu.Lock()
	defer held.mu.Unlock()
	if l.file == nil {
		if err := l.create(); errors.Is(err, fs.ErrExist) {
			return &LockedError{Path: l.path}
		} else if err != nil {
			return err
		}
	}
	if err := writeLockContent(l.file); err != nil {
		return fmt.Errorf("fsutil: lock %s: %w", l.path, err)
	}
	return nil
}

// create creates the file, locked before it has its name. The caller holds held.mu.
func (l *DirLock) create() error {
	f, err := CreateNew(l.path)
	if err != nil {
		return fmt.Errorf("fsutil: lock: %w", err)
	}
	if err := l.take(f.File); err != nil {
		return err
	}
	return f.Publish()
}

// take locks f, or closes it. The caller holds held.mu.
func (l *DirLock) take(f *os.File) error {
	key, err := keyOf(f.Stat())
	if err != nil {
		return errors.Join(fmt.Errorf("fsutil: lock %s: %w", l.path, err), f.Close())
	}
	if err := lockFirstByte(f, l.path); err != nil {
		return errors.Join(err, f.Close())
	}
	l.file, l.key = f, key
	held.locks[key] = l
	return nil
}

// Release releases the lock. If it was taken, a second call fails with os.ErrClosed.
func (l *DirLock) Release() error {
	held.mu.Lock()
	defer held.mu.Unlock()
	if l.file == nil {
		return nil
	}
	if held.locks[l.key] == l {
		delete(held.locks, l.key)
	}
	if err := l.file.Close(); err != nil { // drops the lock
		return fmt.Errorf("fsutil: release lock: %w", err)
	}
	return nil
}

// CheckLock returns a *LockedError if the lock of a store is held, nil if it is free or
// the file is missing. It takes no lock and changes nothing. The result may be outdated
// when it returns.
func CheckLock(path string) error {
	held.mu.Lock() // also keeps AcquireLock out while the descriptor below exists
	defer held.mu.Unlock()
	key, err := keyOf(os.Stat(path))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("fsutil: look at lock: %w", err)
	}
	if held.locks[key] != nil {
		return &LockedError{Path: path, HolderPID: os.Getpid()}
	}
	f, err := os.Open(path)
	if err != nil {
		return fmt.Errorf("fsutil: look at lock: %w", err)
	}
	defer f.Close()
	lock, err := recordLock(f, unix.F_GETLK)
	if err != nil {
		return fmt.Errorf("fsutil: look at lock %s: %w", path, err)
	}
	if lock.Type == unix.F_UNLCK {
		return nil
	}
	return &LockedError{Path: path, HolderPID: max(int(lock.Pid), 0)}
}

// recordLock calls fcntl with a command about the record lock on the first byte of f.
func recordLock(f *os.File, command int) (unix.Flock_t, error) {
	lock := unix.Flock_t{Type: unix.F_WRLCK, Whence: io.SeekStart, Start: 0, Len: 1}
	err := withDescriptor(f, func(fd int) error { return unix.FcntlFlock(uintptr(fd), command, &lock) })
	return lock, err
}

func keyOf(info os.FileInfo, err error) (fileKey, error) {
	if err != nil {
		return fileKey{}, err
	}
	return statKey(info)
}

// lockFirstByte takes the record lock. If another process has it, the error is a
// *LockedError.
func lockFirstByte(f *os.File, path string) error {
	_, err := recordLock(f, unix.F_SETLK)
	if !errors.Is(err, unix.EAGAIN) && !errors.Is(err, unix.EACCES) {
		if err != nil {
			return fmt.Errorf("fsutil: lock %s: %w", path, err)
		}
		return nil
	}
	locked := &LockedError{Path: path}
	if lock, err := recordLock(f, unix.F_GETLK); err == nil && lock.Type != unix.F_UNLCK {
		locked.HolderPID = max(int(lock.Pid), 0)
	}
	return locked
}

func writeLockContent(f *os.File) error {
	content, err := io.ReadAll(io.NewSectionReader(f, 0, int64(len(lockContent))+1))
	if err != nil || string(content) == lockContent {
		return err
	}
	if err := f.Truncate(0); err != nil {
		return err
	}
	_, err = f.WriteAt([]byte(lockContent), 0)
	return err
}
