package storedir

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"commitlab/engine/fsutil"
)

// A Layout is the path of a store's root directory. Its methods locate, read and write the files in
// that directory.
type Layout string

// Make durably creates the root directory and any missing parents.
func (l Layout) Make() error {
	root, err := filepath.Abs(string(l))
	if err != nil {
		return fmt.Errorf("create store directory %s: %w", l, err)
	}
	var within []string // parents of the new directories, which must be synced
	for dir := root; ; dir = filepath.Dir(dir) {
		if _, err := os.Stat(dir); err == nil || dir == filepath.Dir(dir) {
			break
		}
		within = append(within, filepath.Dir(dir))
	}
	if err := os.MkdirAll(root, 0o755); err != nil {
		return fmt.Errorf("create store directory %s: %w", l, err)
	}
	for _, dir := range within {
		if err := fsutil.SyncDir(dir); err != nil {
			return fmt.Errorf("create store directory %s: %w", l, err)
		}
	}
	return nil
}

// CommitLog returns the directory of the commit log files.
func (l Layout) CommitLog() string { return l.at("commitlog") }

// ConsumeQueue returns the root directory of the consume queues.
func (l Layout) ConsumeQueue() string { return l.at("consumequeue") }

// ConsumeQueueExt returns the root directory of the consume queue extension files.
func (l Layout) ConsumeQueueExt() string { return l.at("consumequeue_ext") }

// Index returns the directory of the index files.
func (l Layout) Index() string { return l.at("index") }

// Abort returns the path of the abort marker.
func (l Layout) Abort() string { return l.at("abort") }

// Checkpoint returns the path of the checkpoint file.
func (l Layout) Checkpoint() string { return l.at("checkpoint") }

// Lock returns the path of the lock file.
func (l Layout) Lock() string { return l.at("lock") }

// MakeConfig durably creates the config directory if it does not exist.
func (l Layout) MakeConfig() error {
	err := fsutil.Mkdir(l.at("config"))
	if err == nil {
		return fsutil.SyncDir(string(l))
	}
	if errors.Is(err, fs.ErrExist) {
		return nil
	}
	return err
}

func (l Layout) at(name string) string { return filepath.Join(string(l), name) }
