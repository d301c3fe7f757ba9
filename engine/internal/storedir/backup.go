package storedir

import (
	"errors"
	"fmt"
	"os"

	"commitlab/engine/fsutil"
)

// ErrUnfinishedBackup means that a directory has the backup marker.
var ErrUnfinishedBackup = errors.New("the directory is a backup that is still being written or was interrupted, " +
	"and cannot be used; take a new backup")

// BackupMarkerPath returns the path of the backup marker, which exists until a backup is whole.
func (l Layout) BackupMarkerPath() string { return l.join("commitlab-unfinished-backup") }

// SetBackupMarker durably creates the backup marker, which must not exist.
func (l Layout) SetBackupMarker() error {
	f, err := fsutil.OpenFile(l.BackupMarkerPath(), os.O_WRONLY|os.O_CREATE|os.O_EXCL)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintln(f, ErrUnfinishedBackup) // earlier releases reject an unknown file only if it is not empty
	if err := errors.Join(err, f.Sync(), f.Close(), fsutil.SyncDir(string(l))); err != nil {
		return errors.Join(err, fsutil.Unlink(l.BackupMarkerPath()))
	}
	return nil
}

// CheckFinished returns ErrUnfinishedBackup if the directory has the backup marker.
func (l Layout) CheckFinished() error {
	if _, err := fsutil.Lstat(l.BackupMarkerPath()); err == nil {
		return ErrUnfinishedBackup
	}
	return nil // whoever reads the directory reports other errors
}
