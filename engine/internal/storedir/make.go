package storedir

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"commitlab/engine/fsutil"
)

// Missing reports whether the root directory does not exist. l must be an ordinary path, not a
// result of Pin.
func (l Layout) Missing() bool {
	_, err := os.Stat(filepath.Clean(string(l)))
	return errors.Is(err, fs.ErrNotExist)
}

// Make durably creates the root directory and any missing parents. Only their owner and their group
// can access them. l must be an ordinary path, not a result of Pin.
func (l Layout) Make() error {
	root := filepath.Clean(string(l))
	var parents []string // parents of the new directories, which must be synced
	for dir := root; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if _, err := os.Stat(dir); err == nil {
			break // this directory exists, and so do all above it
		}
		parents = append(parents, filepath.Dir(dir))
	}
	if err := os.MkdirAll(root, fsutil.DirMode); err != nil {
		return fmt.Errorf("create store directory %s: %w", l, err)
	}
	for _, dir := range parents {
		if err := fsutil.SyncDir(dir); err != nil {
			return fmt.Errorf("create store directory %s: %w", l, err)
		}
	}
	return nil
}

// MakeLike durably creates the directory, which gives its group no more access than that of store does.
func (l Layout) MakeLike(store Layout) error {
	original, err := fsutil.Stat(string(store))
	if err != nil {
		return err
	}
	parent := filepath.Dir(string(l))
	if err := Layout(parent).Make(); err != nil {
		return err
	}
	if err := os.Mkdir(string(l), 0o700|original.Mode()&0o070); err != nil {
		return err
	}
	return fsutil.SyncDir(parent)
}
