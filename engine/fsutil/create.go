package fsutil

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"golang.org/x/sys/unix"
)

// These are the modes of new files and directories. They leave out other users, whatever the umask.
// The umask decides what the group may do.
const (
	fileMode = 0o660
	DirMode  = 0o770
)

// A NewFile is a file that has no name until Publish is called (O_TMPFILE). Other processes never
// see it incomplete, and a crash before Publish leaves no file.
//
// If the file system does not support unnamed files, or /proc is not mounted, the file has its name
// from the start.
type NewFile struct {
	*os.File // Name returns the path that Publish will create
	named    bool
}

// CreateNew creates an empty file that Publish will link at path, which must not exist. On a system
// without unnamed files (O_TMPFILE), it appears at path at once.
func CreateNew(path string) (*NewFile, error) {
	f, err := createUnnamed(path)
	needsName := errors.Is(err, errors.ErrUnsupported)
	if needsName {
		f, err = OpenFile(path, os.O_RDWR|os.O_CREATE|os.O_EXCL)
		if err != nil {
			return nil, err
		}
	} else if err != nil {
		return nil, &os.PathError{Op: "create", Path: path, Err: err}
	}
	return &NewFile{File: f, named: needsName}, nil
}

// Named reports whether the file is linked into its directory and will therefore survive Close.
func (f *NewFile) Named() bool { return f.named }

// Publish links the file into its directory. It fails if the path already exists. The name is not
// durable until SyncDir.
func (f *NewFile) Publish() error {
	if f.named {
		return nil
	}
	if err := publish(f.File); err != nil {
		return fmt.Errorf("link new file as %s: %w", f.Name(), err)
	}
	f.named = true
	return nil
}

// CheckWritable returns an error if the mode of path or a read-only file system keeps the process
// from reading and writing it. Other failures, such as a missing path, are ignored.
func CheckWritable(path string) error {
	err := withOSPath(path, func(osPath string) error {
		return unix.Faccessat(unix.AT_FDCWD, osPath, unix.R_OK|unix.W_OK, unix.AT_EACCESS)
	})
	if errors.Is(err, fs.ErrPermission) || errors.Is(err, syscall.EROFS) {
		return fmt.Errorf("%s is not writable: %w", path, err)
	}
	return nil
}

// Mkdir creates a directory. If path exists, the error wraps fs.ErrExist. The name is durable after
// SyncDir.
func Mkdir(path string) error {
	return withOSPath(path, func(osPath string) error { return os.Mkdir(osPath, DirMode) })
}

// MkdirAll creates path and any missing parent directories with Mkdir. It never creates a directory
// that was passed to [Pin], or the parents of that directory.
func MkdirAll(path string) error {
	if pinned, relativePath := findPin(path); pinned != nil && relativePath == "." { // path is itself pinned
		return pinned.err // nil if the directory could be opened
	}
	err := mkdirWithParents(path)
	// An existing path is an error only if it is not a directory.
	info, statErr := Stat(path)
	isDir := statErr == nil && info.IsDir()
	if isDir && errors.Is(err, fs.ErrExist) {
		return nil
	}
	return err
}

// mkdirWithParents calls Mkdir. If the parent is missing, it creates the parent and tries again.
func mkdirWithParents(path string) error {
	err := Mkdir(path)
	parent := filepath.Dir(path)
	parentMissing := errors.Is(err, fs.ErrNotExist) && parent != path
	if !parentMissing {
		return err
	}
	if err := MkdirAll(parent); err != nil {
		return err
	}
	return Mkdir(path)
}

// OpenFile is like os.OpenFile. A new file is closed to other users.
func OpenFile(path string, flags int) (*os.File, error) { return open(path, flags, fileMode) }

// CreateOrReuse opens a file for writing new contents, and creates it if necessary. A file that
// exists already keeps its blocks, but is closed to other users like a new one.
func CreateOrReuse(path string, flags int) (*os.File, error) {
	f, err := OpenFile(path, os.O_WRONLY|os.O_CREATE|flags)
	if err != nil {
		return nil, err
	}
	if info, err := f.Stat(); err == nil && info.Mode().Perm()&^DirMode != 0 {
		_ = f.Chmod(info.Mode() & fileMode) // fails for another owner, or a file system with fixed modes
	}
	return f, nil
}
