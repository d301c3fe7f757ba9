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
	name  string
	dir   *os.File // nil if the directory could not be opened
	err   error    // why dir is nil
	route string   // a path by which the operating system reaches dir
	users int      // guarded by pins.mu
}

// pins holds the pins of this process by name.
var pins = struct {
	mu     sync.RWMutex
	byName map[string]*pin // guarded by mu
}{byName: make(map[string]*pin)}

// Pin opens the directory at path and returns a name for it. Until unpin is called, the name and
// all paths below it refer to that directory in every function of this package, even if the process
// changes its working directory, or the directory or a parent is renamed or replaced, or a symbolic
// link in path is changed. Such paths must not be passed to package os.
//
// The name is the absolute form of path. If that is the name of another directory that is still
// pinned, a number is appended, as in "/data (2)". If the directory cannot be opened, every use of
// the name returns that error.
//
// Without /proc, only the opening of files follows a directory that was renamed. The other calls
// use the location that it had when it was pinned.
func Pin(path string) (name string, unpin func()) {
	path = filepath.Clean(path)
	absolute := path
	fd, err := uninterrupted(func() (int, error) { return unix.Open(path, directoryFlags, 0) })
	if !filepath.IsAbs(path) {
		// Unlike $PWD, which filepath.Abs uses, this has no symbolic link that ".." could cancel.
		wd, wdErr := syscall.Getwd()
		absolute = filepath.Join(wd, path)
		if wdErr != nil && err == nil {
			err = errors.Join(wdErr, unix.Close(fd))
		}
	}
	p := &pin{err: err}
	if err == nil {
		p = newPin(os.NewFile(uintptr(fd), absolute), filepath.EvalSymlinks)
	}

	pins.mu.Lock()
	defer pins.mu.Unlock()
	p.name = absolute
	for n := 2; p.nameTaken(); n++ {
		p.name = fmt.Sprintf("%s (%d)", absolute, n)
	}
	return p.name, p.register()
}

// PinBelow pins a subdirectory of a pinned directory under the name that it already has. This
// matters if the subdirectory is a symbolic link or may be replaced.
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

// newPin returns a pin without a name for the open directory. Without /proc, it calls locate to
// find the directory's present path.
func newPin(dir *os.File, locate func(name string) (string, error)) *pin {
	p := &pin{dir: dir, route: descriptorPath(dir)}
	if _, err := os.Stat(p.route + "/."); err != nil {
		p.route, p.err = locate(dir.Name())
	}
	return p
}

func descriptorPath(f *os.File) string { return fmt.Sprintf("/proc/self/fd/%d", f.Fd()) }

// nameTaken reports whether another directory is pinned under p's name. The caller holds pins.mu.
func (p *pin) nameTaken() bool {
	other := pins.byName[p.name]
	return other != nil && !other.sameAs(p)
}

func (p *pin) sameAs(other *pin) bool {
	a, errA := p.dir.Stat()
	b, errB := other.dir.Stat()
	return errA == nil && errB == nil && os.SameFile(a, b)
}

// register adds p to the table, or shares the pin that has its name. The caller holds pins.mu.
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

// findPin returns the pin with the longest name that path begins with, and the rest of path. If
// there is no such pin, it returns nil.
func findPin(path string) (p *pin, rest string) {
	pins.mu.RLock()
	defer pins.mu.RUnlock()
	if p := pins.byName[path]; p != nil {
		return p, "."
	}
	for end := len(path); end > 0; {
		end = strings.LastIndexByte(path[:end], '/')
		if p := pins.byName[path[:max(end, 0)]]; p != nil {
			return p, path[end+1:]
		}
	}
	return nil, path
}

// OpenDescriptor is like unix.Open, for a path that may be pinned. The descriptor is closed on
// exec, and the caller must close it.
func OpenDescriptor(path string, flags int, mode uint32) (fd int, err error) {
	flags |= unix.O_CLOEXEC
	p, rest := findPin(path)
	switch {
	case p == nil:
		return uninterrupted(func() (int, error) { return unix.Open(path, flags, mode) })
	case p.err != nil:
		return -1, p.err
	}
	var openErr error
	err = withDescriptor(p.dir, func(dir int) error {
		fd, openErr = uninterrupted(func() (int, error) { return unix.Openat(dir, rest, flags, mode) })
		return nil
	})
	if err != nil {
		return -1, err
	}
	return fd, openErr
}

// resolved calls a function that knows nothing of pins, with a path by which the operating system
// reaches the given one. If the call returns a *fs.PathError, it is made to show the given path.
func resolved[T any](path string, call func(route string) (T, error)) (result T, err error) {
	p, rest := findPin(path)
	if p == nil {
		return call(path)
	}
	unusable := p.err
	if unusable == nil {
		unusable = withDescriptor(p.dir, func(int) error { // keeps the route valid
			result, err = call(p.route + "/" + rest)
			return nil
		})
	}
	if unusable != nil {
		return result, &fs.PathError{Op: "open", Path: p.name, Err: unusable}
	}
	if failed, ok := err.(*fs.PathError); ok {
		if below, ok := strings.CutPrefix(failed.Path, p.route+"/"); ok {
			failed.Path = filepath.Join(p.name, below)
		}
	}
	return result, err
}

// resolve is like resolved, for a call that has no result.
func resolve(path string, call func(route string) error) error {
	_, err := resolved(path, func(route string) (struct{}, error) { return struct{}{}, call(route) })
	return err
}
