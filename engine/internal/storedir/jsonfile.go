package storedir

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"

	"commitlab/engine/fsutil"
)

// configFile returns the path of a file in the config directory.
func (l Layout) configFile(name string) string { return filepath.Join(string(l), "config", name) }

// loadJSON decodes the JSON file at path into v. It leaves v unchanged if the file does not exist.
func loadJSON(path string, v any) error {
	b, err := fsutil.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("load %s: %w", path, err)
	}
	if err := decodeJSON(b, v); err != nil {
		return fmt.Errorf("load %s: %w", path, err)
	}
	return nil
}

// withRemedy adds advice to the error from loading a metadata file: restore the file or remove it.
// consequence says what happens if the file is removed.
func withRemedy(err error, consequence string) error {
	return fmt.Errorf("%w; if the file is corrupt, restore it or remove it, in which case %s", err, consequence)
}

// saveJSON durably replaces the file at path with the JSON encoding of v and its checksum.
// It creates the config directory if necessary.
func (l Layout) saveJSON(path string, v any) error {
	b, err := encodeJSON(v)
	if err != nil {
		return fmt.Errorf("save %s: %w", path, err)
	}
	if err := l.MakeConfigDir(); err != nil {
		return fmt.Errorf("save %s: %w", path, err)
	}
	if err := l.replaceFile(path, b); err != nil {
		return fmt.Errorf("save %s: %w", path, err)
	}
	return nil
}

// CheckConfig reads the files in config/ that recovery does not always need. It returns the
// errors by file name.
func (l Layout) CheckConfig() map[string]error {
	errs := make(map[string]error)
	if _, err := l.LoadExpiredQueues(); err != nil {
		errs[filepath.Base(l.ExpiredQueuesPath())] = err
	}
	if _, err := l.LoadConsumers(); err != nil {
		errs[filepath.Base(l.ConsumersPath())] = err
	}
	if _, err := l.loadClockMark(); err != nil {
		errs[clockMarkFile] = err
	}
	if _, err := l.LoadRetention(); err != nil {
		errs[retentionFile] = err
	}
	if _, err := l.LoadOptions(); err != nil {
		errs[optionsFile] = err
	}
	return errs
}

// removeIfExists durably removes the file at path if it exists.
func removeIfExists(path string) error {
	if err := fsutil.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("remove %s: %w", path, err)
	}
	return nil
}
