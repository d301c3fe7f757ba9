package segment

import (
	"errors"
	"fmt"
	"path/filepath"

	"commitlab/engine/fsutil"
)

// A file that is missing between others of its queue has a place in the list all the
// same: it reads as zeros, and the caller decides what its loss means. Nothing is changed on
// disk until Truncate. That takes the file off the list if the queue ends before it, and
// otherwise creates it without blocks, so that the next Open finds no gap.

// MostMissing is how many files in a row may be missing. Where more seem to be, the names
// are not those of one queue.
const MostMissing = 1000

// Missing reports whether there was no such file when the queue was opened.
func (f *File) Missing() bool { return f.missing }

// standIn opens an empty file without a name in place of the one that is missing.
func (f *File) standIn() error {
	file, err := fsutil.CreateNew(f.path)
	if err != nil {
		return fmt.Errorf("create an empty file in place of the missing %s: %w", f.path, err)
	}
	f.unnamed = file
	if err := file.Truncate(f.size); err != nil {
		return errors.Join(fmt.Errorf("create an empty file in place of the missing %s: %w", f.path, err), file.Close())
	}
	return f.attach(file.File)
}

// restore gives the missing file its name, durably.
func (f *File) restore() error {
	err := f.use()
	if err == nil {
		err = f.unnamed.Publish()
	}
	if err == nil {
		err = errors.Join(f.disk.SyncFile(f.unnamed.File), f.disk.SyncDir(filepath.Dir(f.path)))
	}
	if err != nil {
		return fmt.Errorf("restore the missing log file %s as an empty one: %w", f.path, err)
	}
	f.missing, f.unnamed = false, nil
	return nil
}
