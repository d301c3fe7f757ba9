package fsutil

import (
	"errors"
	"fmt"
	"os"
)

// A NewFile is a file that gets its name when it is ready, so that it is never seen
// incomplete: a process that dies before Publish leaves nothing behind.
//
// Where the file system has no unnamed files, or /proc is not there, it has its
// name from the start.
type NewFile struct {
	*os.File // Name is the path it will have
	named    bool
}

// CreateNew creates an empty file to be published at path, where nothing may exist. It has the
// owner and mode of its directory.
func CreateNew(path string) (*NewFile, error) {
	f, err := createUnnamed(path)
	named := errors.Is(err, errors.ErrUnsupported)
	if named {
		f, err = os.OpenFile(path, os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o644)
	} else if err != nil {
		err = &os.PathError{Op: "create", Path: path, Err: err}
	}
	if err != nil {
		return nil, err
	}
	if err := inherit(f, path, false); err != nil {
		if named {
			err = errors.Join(err, os.Remove(path))
		}
		return nil, errors.Join(err, f.Close())
	}
	return &NewFile{File: f, named: named}, nil
}

// Named reports whether the file has its name, which then outlives a Close.
func (f *NewFile) Named() bool { return f.named }

// Publish creates the name of the file. The name is durable after SyncDir. It fails if
// the path exists.
func (f *NewFile) Publish() error {
	if f.named {
		return nil
	}
	if err := publish(f.File); err != nil {
		return fmt.Errorf("publish %s: %w", f.Name(), err)
	}
	f.named = true
	return nil
}
