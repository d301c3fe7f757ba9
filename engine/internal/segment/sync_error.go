package segment

import (
	"errors"
	"io/fs"
	"os"
	"syscall"

	"commitlab/engine/fsutil"
)

// A syncError is the failure of a sync system call, as opposed to a failure before that call.
type syncError struct{ error }

func (e syncError) Unwrap() error { return e.error }

// WritesLost reports whether err comes from a failed fsync, fdatasync or msync. The kernel may then
// have dropped the dirty pages, and a later sync could succeed without writing them. After any
// other error, such as a failure to open or map the file, the operation can safely be repeated.
func WritesLost(err error) bool { return errors.As(err, new(syncError)) }

// asSyncError marks the error of a sync system call for WritesLost.
func asSyncError(err error) error {
	if err == nil || errors.Is(err, os.ErrClosed) { // no call was made
		return err
	}
	return syncError{err}
}

// syncDir syncs a directory. If the sync itself fails, WritesLost is true for the error. If the
// directory cannot be opened, WritesLost is false.
func (o *Options) syncDir(dir string) error {
	err := o.Disk.SyncDir(dir)
	cannotOpen := errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) || errors.Is(err, fs.ErrPermission)
	if cannotOpen || fsutil.IsShortage(err) {
		return err
	}
	return asSyncError(err)
}
