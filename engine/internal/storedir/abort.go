package storedir

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"

	"commitlab/engine/fsutil"
)

// An AbortMarker is a file that exists while the store is open, and after an unclean
// end. Only its existence counts; the process id in it is for people.
type AbortMarker struct{ path string }

// AbortMarker returns the marker of the store.
func (l Layout) AbortMarker() AbortMarker { return AbortMarker{l.Abort()} }

// Present reports whether the marker exists.
func (a AbortMarker) Present() (bool, error) {
	_, err := os.Stat(a.path)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	if err != nil {
		return false, fmt.Errorf("look for abort marker: %w", err)
	}
	return true, nil
}

// Set creates the marker durably. On a full disk it stays empty.
func (a AbortMarker) Set() error {
	f, err := fsutil.OpenFile(a.path, os.O_WRONLY|os.O_CREATE|os.O_TRUNC)
	if err != nil {
		return fmt.Errorf("set abort marker: %w", err)
	}
	_, writeErr := f.WriteString(strconv.Itoa(os.Getpid()))
	if fsutil.IsDiskFull(writeErr) {
		writeErr = f.Truncate(0)
	}
	if err := errors.Join(writeErr, f.Sync(), f.Close(), fsutil.SyncDir(filepath.Dir(a.path))); err != nil {
		return fmt.Errorf("set abort marker: %w", err)
	}
	return nil
}

// Clear removes the marker durably. Everything else must be durable before.
func (a AbortMarker) Clear() error {
	if err := fsutil.Remove(a.path); err != nil {
		return fmt.Errorf("clear abort marker: %w", err)
	}
	return nil
}
