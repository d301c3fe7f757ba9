package storedir

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"commitlab/engine/fsutil"
)

// config is the path of a file in the directory config.
func (l Layout) config(name string) string { return filepath.Join(string(l), "config", name) }

// loadJSON decodes the file at path into v, which keeps its value if there is no file.
func loadJSON(path string, v any) error {
	b, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err == nil {
		err = json.Unmarshal(b, v)
	}
	if err != nil {
		return fmt.Errorf("load %s: %w", path, err)
	}
	return nil
}

// saveJSON replaces the file at path with v, durably.
func (l Layout) saveJSON(path string, v any) error {
	b, err := json.MarshalIndent(v, "", "\t")
	if err == nil {
		err = l.MakeConfig()
	}
	if err == nil {
		err = fsutil.ReplaceFile(path, b)
	}
	if err != nil {
		return fmt.Errorf("save %s: %w", path, err)
	}
	return nil
}

// removeIfThere removes the file at path, durably, if it exists.
func removeIfThere(path string) error {
	if err := fsutil.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("remove %s: %w", path, err)
	}
	return nil
}
