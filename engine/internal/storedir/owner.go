package storedir

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"commitlab/engine/fsutil"
)

const rootUser = 0

// checkUser returns an error that wraps fs.ErrPermission if the store belongs to another user, who
// might be unable to write the files that this process creates.
func (l Layout) checkUser() error {
	path, info := l.fileOfUser()
	if info == nil {
		return nil // a new store, or one of root, who can write any file
	}
	owner, user := ownerOf(info), os.Geteuid()
	if user == owner {
		return nil
	}
	// On Kubernetes, a service may get a new user ID and reach its old files through their group.
	sharesGroup := user != rootUser && writableForGroup(info)
	created, err := statNewFile(filepath.Dir(path))
	switch {
	case errors.Is(err, fs.ErrPermission):
		err = nil // adds nothing to the refusal
	case err != nil:
	case ownerOf(created) == owner: // the file system has fixed owners, or maps several users to one
		return nil
	case sharesGroup && writableForGroup(created) && groupOf(created) == groupOf(info):
		return nil
	}
	remedy := fmt.Sprintf("run as user %d", owner)
	if sharesGroup {
		remedy += fmt.Sprintf(", or in group %d with umask 002", groupOf(info))
	}
	return errors.Join(fmt.Errorf("%w: %s belongs to user %d, who may be unable to write the files that user %d creates; "+
		"%s, or give the whole store to the right user with chown -R", fs.ErrPermission, path, owner, user, remedy), err)
}

// fileOfUser returns the file whose owner is the store's user. That is the checkpoint, or else the
// oldest log file. Files of root do not count. info is nil if there is no such file. Read errors are
// ignored, because opening the store reports them.
func (l Layout) fileOfUser() (path string, info fs.FileInfo) {
	paths := []string{l.CheckpointPath()}
	entries, _ := fsutil.List(l.CommitLogDir())
	for _, e := range entries {
		if isDataFile(e) {
			paths = append(paths, filepath.Join(l.CommitLogDir(), e.Name()))
			break
		}
	}
	for _, path := range paths {
		if info, err := fsutil.Stat(path); err == nil && ownerOf(info) != rootUser {
			return path, info
		}
	}
	return "", nil
}

// isDataFile reports whether e is named like a file of the log, a queue or the index.
func isDataFile(e fs.DirEntry) bool { return !e.IsDir() && strings.Trim(e.Name(), "0123456789") == "" }

// statNewFile returns the owner, group and mode that a new file in dir gets. It leaves no file.
func statNewFile(dir string) (fs.FileInfo, error) {
	f, err := fsutil.CreateNew(filepath.Join(dir, ".owner-"+rand.Text()))
	if err != nil {
		return nil, err
	}
	info, err := f.Stat()
	err = errors.Join(err, f.Close())
	if f.Named() {
		err = errors.Join(err, fsutil.Unlink(f.Name()))
	}
	return info, err
}

func ownerOf(info fs.FileInfo) int { return int(info.Sys().(*syscall.Stat_t).Uid) }
func groupOf(info fs.FileInfo) int { return int(info.Sys().(*syscall.Stat_t).Gid) }

func writableForGroup(info fs.FileInfo) bool { return info.Mode()&0o020 != 0 }

// ExplainPermission adds the way out to an error with which the system has denied access to a file
// of the store. It returns other errors unchanged.
func ExplainPermission(err error) error {
	if !errors.Is(err, syscall.EACCES) {
		return err
	}
	return fmt.Errorf("%w; user %d must be able to write the whole store, so check its modes and owners "+
		"(after a run as root, give it back to its user with chown -R)", err, os.Geteuid())
}
