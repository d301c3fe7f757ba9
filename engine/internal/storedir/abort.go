package storedir

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strconv"

	"commitlab/engine/fsutil"
)

// An AbortMarker is the file named "abort", which exists while the store is open and remains after
// an unclean shutdown. Only its existence matters. The process id in it is informational.
type AbortMarker struct{ dir Layout }

// AbortMarker returns the store's abort marker.
func (l Layout) AbortMarker() AbortMarker { return AbortMarker{l} }

// Present reports whether the marker exists.
func (a AbortMarker) Present() (bool, error) {
	_, err := fsutil.Stat(a.dir.AbortPath())
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	if err != nil {
		return false, fmt.Errorf("check for the abort marker: %w", err)
	}
	return true, nil
}

// Set durably creates the marker. On a full disk, the marker may be empty, or may take the place of
// a spare file that was reserved for this purpose.
func (a AbortMarker) Set() error { return a.dir.retryWithSpares(a.dir.AbortPath(), a.create) }

// create durably writes the marker with the process id in it, or empty if the disk is full.
func (a AbortMarker) create() error {
	f, err := fsutil.CreateOrReuse(a.dir.AbortPath(), os.O_TRUNC)
	if err != nil {
		return fmt.Errorf("set abort marker: %w", err)
	}
	_, writeErr := f.WriteString(strconv.Itoa(os.Getpid()))
	if fsutil.IsDiskFull(writeErr) {
		writeErr = f.Truncate(0) // only the marker's existence matters
	}
	if err := errors.Join(writeErr, f.Sync(), f.Close(), fsutil.SyncDir(string(a.dir))); err != nil {
		return fmt.Errorf("set abort marker: %w", err)
	}
	return nil
}

// Clear durably removes the marker. All other store files must already be durable.
func (a AbortMarker) Clear() error {
	if err := fsutil.Remove(a.dir.AbortPath()); err != nil {
		return fmt.Errorf("clear abort marker: %w", err)
	}
	return nil
}
