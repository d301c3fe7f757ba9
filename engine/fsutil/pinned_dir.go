package fsutil

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"

	"golang.org/x/sys/unix"
)

// A pin is an open directory that has a name. While the pin exists, the functions of this package
// resolve every path that begins with that name through the open directory.
//
// Note: os.Root cannot do this job, because it does not follow symbolic links that leave the root.
// Names are used instead of handles so that a file has one string for system calls, errors and
// reports alike.
type pin struct {
	name   string
	dir    *os.File // nil if the directory could not be opened
	err    error    // why dir is nil or osPath is unknown
	osPath string   // a path by which the operating system reaches dir
	users  int      // guarded by pins.mu
}

// pins holds the pins of this process by name.
var pins = struct {
	mu     sync.RWMutex
	byName map[string]*pin // guarded by mu
}{byName: make(map[string]*pin)}

// Pin opens the directory at path, and returns a name that keeps referring to it until unpin is
// called. The name stays valid if the directory or a parent is renamed or replaced, a symbolic link
// in path is changed, or the process changes its working directory. Only the functions of this
// package understand the name and the paths below it, so do not pass them to package os.
//
// The name is a key in this package's table of open directories. It is the absolute form of path,
// with a number if another directory has that key, as in "/data (2)". If the directory cannot be
// opened, every use of the name returns that error.
//
// Most calls reach the open directory through /proc. On a system without /proc, they use the
// location that the directory had when it was pinned. Only the opening of files then follows a
// rename.
func Pin(path string) (name string, unpin func()) {
	fd, absolutePath, err := openDirectory(filepath.Clean(path))
	p := &pin{err: err} // a failed pin is registered too, so that each use reports the error
	if err == nil {
		p = newPin(os.NewFile(uintptr(fd), absolutePath), filepath.EvalSymlinks)
	}

	pins.mu.Lock()
	defer pins.mu.Unlock()
	p.name = absolutePath
	for n := 2; p.nameTaken(); n++ {
		p.name = fmt.Sprintf("%s (%d)", absolutePath, n)
	}
	return p.name, p.register()
}

// openDirectory opens a directory, ignoring any pins. absolutePath is set even if it fails.
func openDirectory(path string) (fd int, absolutePath string, err error) {
	fd, err = retryInterruptedValue(func() (int, error) { return unix.Open(path, directoryFlags, 0) })
	if filepath.IsAbs(path) {
		return fd, path, err
	}
	// filepath.Abs uses $PWD, which may contain symbolic links. A ".." in path would then lead to
	// the wrong directory.
	wd, wdErr := syscall.Getwd()
	if wdErr != nil && err == nil {
		err = errors.Join(wdErr, unix.Close(fd))
	}
	return fd, filepath.Join(wd, path), err
}

// PinBelow pins a subdirectory of a pinned directory, using the subdirectory's path as the name of
// the pin. Use it for a subdirectory that is a symbolic link or may be replaced.
func PinBelow(name string) (unpin func(), err error) {
	dir, err := open(name, directoryFlags, 0)
	if err != nil {
		return nil, err
	}
	p := newPin(dir, RealPath)
	p.name = name
	pins.mu.Lock()
	defer pins.mu.Unlock()
	return p.register(), nil
}

const directoryFlags = unix.O_RDONLY | unix.O_DIRECTORY | unix.O_CLOEXEC

// newPin returns an unregistered pin for an open directory. The pin reaches the directory through
// /proc/self/fd or, if /proc is not mounted, through the result of realPath.
func newPin(dir *os.File, realPath func(name string) (string, error)) *pin {
	p := &pin{dir: dir, osPath: descriptorPath(dir)}
	if _, err := os.Stat(p.osPath + "/."); err != nil {
		p.osPath, p.err = realPath(dir.Name())
	}
	return p
}

func descriptorPath(f *os.File) string { return fmt.Sprintf("/proc/self/fd/%d", f.Fd()) }

// nameTaken reports whether another directory is pinned under p's name. The caller holds pins.mu.
func (p *pin) nameTaken() bool {
	other := pins.byName[p.name]
	return other != nil && !other.sameDirectory(p)
}

// sameDirectory reports whether both pins are open and refer to the same directory.
func (p *pin) sameDirectory(other *pin) bool {
	a, errA := p.dir.Stat()
	b, errB := other.dir.Stat()
	return errA == nil && errB == nil && os.SameFile(a, b)
}

// register adds p to the table of pins, and returns a function that releases it. If a pin with the
// same name exists, p is closed and the existing pin gains a user instead. The caller holds
// pins.mu.
func (p *pin) register() (unpin func()) {
	if existing := pins.byName[p.name]; existing != nil {
		_ = p.dir.Close() // it was only read
		p = existing
	}
	pins.byName[p.name] = p
	p.users++
	return sync.OnceFunc(func() {
		pins.mu.Lock()
		defer pins.mu.Unlock()
		p.users--
		if p.users == 0 {
			delete(pins.byName, p.name)
			_ = p.dir.Close() // takes effect when the calls in progress have returned
		}
	})
}

// findPin returns the pin of the innermost pinned directory that contains path, and the path
// relative to that directory. If no pinned directory contains path, the pin is nil.
func findPin(path string) (p *pin, relativePath string) {
	pins.mu.RLock()
	defer pins.mu.RUnlock()
	if p := pins.byName[path]; p != nil {
		return p, "."
	}
	// Try the ancestors from the longest to the shortest: for "/a/b/c", first "/a/b", then "/a".
	for end := len(path); end > 0; {
		end = strings.LastIndexByte(path[:end], '/')
		ancestor := path[:max(end, 0)] // end is -1 if no slash is left
		if p := pins.byName[ancestor]; p != nil {
			return p, path[end+1:]
		}
	}
	return nil, path
}

// OpenDescriptor is like unix.Open, but opens a path in a pinned directory relative to the
// descriptor of that directory; see [Pin]. The returned descriptor is closed on exec, and the
// caller must close it.
func OpenDescriptor(path string, flags int, mode uint32) (fd int, err error) {
	flags |= unix.O_CLOEXEC
	pinned, relativePath := findPin(path)
	switch {
	case pinned == nil:
		return retryInterruptedValue(func() (int, error) { return unix.Open(path, flags, mode) })
	case pinned.err != nil:
		return -1, pinned.err
	}
	var openErr error // kept apart, because withDescriptor would wrap the errno
	err = withDescriptor(pinned.dir, func(dirFD int) error {
		openAt := func() (int, error) { return unix.Openat(dirFD, relativePath, flags, mode) }
		fd, openErr = retryInterruptedValue(openAt)
		return nil
	})
	if err != nil {
		return -1, err
	}
	return fd, openErr
}

// withOSPathValue runs call on a path that may lie in a pinned directory; see [Pin]. It translates
// the path for the operating system. For example, if "/data" is pinned with descriptor 7, then
// "/data/index" becomes "/proc/self/fd/7/index". A path in a *fs.PathError from call is translated
// back.
func withOSPathValue[T any](path string, call func(osPath string) (T, error)) (result T, err error) {
	pinned, relativePath := findPin(path)
	if pinned == nil {
		return call(path)
	}
	if pinned.err != nil {
		return result, &fs.PathError{Op: "open", Path: pinned.name, Err: pinned.err}
	}
	pinErr := withDescriptor(pinned.dir, func(int) error { // keeps the /proc path valid
		result, err = call(pinned.osPath + "/" + relativePath)
		return nil // err is handled below
	})
	if pinErr != nil {
		return result, &fs.PathError{Op: "open", Path: pinned.name, Err: pinErr}
	}
	if pathErr, ok := err.(*fs.PathError); ok {
		if suffix, ok := strings.CutPrefix(pathErr.Path, pinned.osPath+"/"); ok {
			pathErr.Path = filepath.Join(pinned.name, suffix)
		}
	}
	return result, err
}

// withOSPath is like withOSPathValue, for a call that returns only an error.
func withOSPath(path string, call func(osPath string) error) error {
	_, err := withOSPathValue(path, func(osPath string) (struct{}, error) { return struct{}{}, call(osPath) })
	return err
}
