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

// Regardless of the umask, every file that this package creates gets the owner, group and mode of
// the file that it replaces, or else those of its directory. This lets root work in a broker's
// directory without leaving files that the broker cannot open. A process that is not allowed to
// change the owner keeps the file, and sets only the group if it is a member of that group.

// setOwner sets the mode of f, and gives f the owner and group of template. If the owner cannot be
// changed, setOwner still tries to set the group and mode.
func setOwner(f *os.File, template fs.FileInfo, mode fs.FileMode) error {
	info, err := f.Stat()
	if err != nil {
		return err
	}
	have, want := info.Sys().(*syscall.Stat_t), template.Sys().(*syscall.Stat_t)
	if have.Uid != want.Uid || have.Gid != want.Gid {
		if err = f.Chown(int(want.Uid), int(want.Gid)); err != nil {
			const keepOwner = -1
			_ = f.Chown(keepOwner, int(want.Gid)) // err already reports the failure
		}
	}
	const modeMask = fs.ModePerm | fs.ModeSetgid | fs.ModeSticky
	if info.Mode()&modeMask != mode&modeMask {
		err = errors.Join(err, f.Chmod(mode&modeMask))
	}
	return err
}

// inheritFromReplaced gives the new file f the owner and mode of the old file at path. If there is
// no old file, f inherits from the directory instead.
func inheritFromReplaced(f *os.File, path string) error {
	oldInfo, err := Stat(path)
	if err != nil {
		return inheritFromDir(f, path)
	}
	return ignoreNotPermitted(setOwner(f, oldInfo, oldInfo.Mode()))
}

// inheritFromDir gives the new file f the owner and mode of the directory that contains path.
func inheritFromDir(f *os.File, path string) error {
	const readWrite = 0o666
	dir, err := Stat(filepath.Dir(path))
	if err != nil {
		return err
	}
	return ignoreNotPermitted(setOwner(f, dir, inheritedMode(dir)&readWrite))
}

// inheritedMode returns the mode for a new subdirectory of dir, which is normally the mode of dir
// itself. If dir is sticky, like /tmp, other users do not get write permission.
func inheritedMode(dir fs.FileInfo) fs.FileMode {
	if dir.Mode()&fs.ModeSticky != 0 {
		const groupAndOtherWrite = 0o022
		return dir.Mode() &^ (fs.ModeSticky | groupAndOtherWrite)
	}
	return dir.Mode()
}

// ignoreNotPermitted returns nil if err means that an owner or mode cannot be set: the process is
// unprivileged, the ID is not mapped in its user namespace, or the file system has no owners. It
// returns other errors unchanged.
func ignoreNotPermitted(err error) error {
	if errors.Is(err, fs.ErrPermission) || errors.Is(err, syscall.EINVAL) || errors.Is(err, errors.ErrUnsupported) {
		return nil
	}
	return err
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

// Mkdir creates a directory with the owner and mode of its parent. If path exists, the error wraps
// fs.ErrExist. The name is durable after SyncDir.
func Mkdir(path string) error {
	parent, err := Stat(filepath.Dir(path))
	if err != nil {
		return err
	}
	mode := inheritedMode(parent)
	if err := withOSPath(path, func(osPath string) error { return os.Mkdir(osPath, mode.Perm()) }); err != nil {
		return err
	}
	dir, err := open(path, directoryFlags|syscall.O_NOFOLLOW, 0)
	if err != nil {
		return err
	}
	return errors.Join(ignoreNotPermitted(setOwner(dir, parent, mode)), dir.Close())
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

// createEmpty creates an empty file with the owner and mode of its directory.
func createEmpty(path string) error {
	f, err := CreateNew(path)
	if err != nil {
		return err
	}
	return errors.Join(f.Publish(), f.Close())
}

// OpenFile is like os.OpenFile, except that a newly created file inherits the owner and mode of its
// directory. os.O_EXCL is not supported; use CreateNew instead.
func OpenFile(path string, flags int) (*os.File, error) {
	f, err := open(path, flags&^os.O_CREATE, 0)
	mustCreate := flags&os.O_CREATE != 0 && errors.Is(err, fs.ErrNotExist)
	if !mustCreate {
		return f, err
	}
	err = createEmpty(path)
	if err != nil && !errors.Is(err, fs.ErrExist) { // a concurrent call may have created the file
		return nil, err
	}
	return open(path, flags&^os.O_CREATE, 0)
}
