package fsutil

import (
	"errors"
	"fmt"
	"os"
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

// CreateNew creates an empty file that Publish will link at path, which must not exist. The file
// inherits the owner and mode of its directory. On a system without unnamed files (O_TMPFILE), it
// appears at path at once.
func CreateNew(path string) (*NewFile, error) {
	f, err := createUnnamed(path)
	needsName := errors.Is(err, errors.ErrUnsupported)
	if needsName {
		f, err = open(path, os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o644)
		if err != nil {
			return nil, err
		}
	} else if err != nil {
		return nil, &os.PathError{Op: "create", Path: path, Err: err}
	}
	if err := inheritFromDir(f, path); err != nil {
		if needsName {
			err = errors.Join(err, Unlink(path))
		}
		return nil, errors.Join(err, f.Close())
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
