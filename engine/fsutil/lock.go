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

// lockContent is the text of a store's lock file. It has no effect on locking, which uses a record
// lock on the first byte of the file.
const lockContent = "lock"

// LockedError reports that a store's lock is already held, by this process or another.
type LockedError struct {
	Path      string // path of the lock file, as given by the caller
	HolderPID int    // process that holds the lock; 0 if unknown
}

func (e *LockedError) Error() string {
	if e.HolderPID == 0 {
		return fmt.Sprintf("fsutil: %s is locked by another process", e.Path)
	}
	return fmt.Sprintf("fsutil: %s is locked by process %d", e.Path, e.HolderPID)
}

// A DirLock is the exclusive lock on a store directory. Obtain one from AcquireLock or ReserveLock.
type DirLock struct {
	path string
	file *os.File // nil until Claim if the lock file did not exist
	key  fileKey
}

// fileKey identifies a file independently of its path.
type fileKey struct{ device, inode uint64 }

// held is the registry of the store locks that this process owns. It is needed because POSIX record
// locks are per process: the kernel would grant the same lock twice, and closing either descriptor
// would release it.
var held = struct {
	mu    sync.Mutex
	locks map[fileKey]*DirLock // guarded by mu
}{locks: make(map[fileKey]*DirLock)}

// AcquireLock takes the exclusive lock on a store without waiting. The lock is a POSIX record lock
// (fcntl) on the first byte of the file at path, which is created if necessary and contains the
// text "lock". A RocketMQ broker takes the same lock, so the two exclude each other. Release does
// not delete the file, and a file left by a killed process does not block anyone.
//
// If this process or another already holds the lock, even through a different path, the error is a
// *LockedError.
//
// While the lock is held, no other code in this process may open and close the file, because
// closing any descriptor of a file releases the process's record locks on it. Open file description
// locks do not have this problem, but they do not report the PID of the holder.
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

// ReserveLock takes a store's lock without modifying its directory. The caller completes the
// acquisition with Claim. If the lock file does not exist yet, nothing is locked, but Claim fails
// if another process opens the store in the meantime. A successful Claim therefore guarantees that
// the store has not changed since ReserveLock.
func ReserveLock(path string) (*DirLock, error) {
	held.mu.Lock()
	defer held.mu.Unlock()
	l := &DirLock{path: path}
	// Check before opening the file, because closing it again would release the lock.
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

// Claim completes the acquisition that ReserveLock began, by creating and writing the lock file.
// The caller must call Release even if Claim fails.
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

// create creates the lock file and locks it before linking it into the directory. The caller holds
// held.mu.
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

// take locks f, and closes it on failure. The caller holds held.mu.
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

// Release releases the lock. Releasing an acquired lock twice returns os.ErrClosed.
func (l *DirLock) Release() error {
	held.mu.Lock()
	defer held.mu.Unlock()
	if l.file == nil {
		return nil
	}
	if held.locks[l.key] == l {
		delete(held.locks, l.key)
	}
	if err := l.file.Close(); err != nil { // closing releases the lock
		return fmt.Errorf("fsutil: release lock: %w", err)
	}
	return nil
}

// CheckLock returns a *LockedError if a store's lock is held, and nil if the lock is free or the
// file does not exist. It neither takes the lock nor modifies the file, so the result may already
// be out of date when it returns.
func CheckLock(path string) error {
	held.mu.Lock() // prevents AcquireLock while the file is open below
	defer held.mu.Unlock()
	key, err := keyOf(os.Stat(path))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("fsutil: check lock: %w", err)
	}
	if held.locks[key] != nil {
		return &LockedError{Path: path, HolderPID: os.Getpid()}
	}
	f, err := os.Open(path)
	if err != nil {
		return fmt.Errorf("fsutil: check lock: %w", err)
	}
	defer f.Close()
	lock, err := recordLock(f, unix.F_GETLK)
	if err != nil {
		return fmt.Errorf("fsutil: check lock %s: %w", path, err)
	}
	if lock.Type == unix.F_UNLCK {
		return nil
	}
	return &LockedError{Path: path, HolderPID: max(int(lock.Pid), 0)}
}

// recordLock runs an fcntl locking command for a write lock on the first byte of f.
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

// lockFirstByte takes the record lock on f. It returns a *LockedError if another process holds it.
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
