package report

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"commitlab/engine/fsutil"
)

// writeFile writes data to a path chosen by the user, following symbolic links. A regular file
// is replaced atomically. Anything else, such as a pipe or a device, is written to in place.
func writeFile(path string, data []byte) error {
	target, err := filepath.EvalSymlinks(path)
	if errors.Is(err, fs.ErrNotExist) {
		target = path // a new file
	} else if err != nil {
		return fmt.Errorf("write %s: %w", path, err)
	}
	info, err := os.Stat(target)
	isSpecialFile := err == nil && !info.Mode().IsRegular()
	if isSpecialFile {
		// WriteFile opens write-only, so writing to a pipe fails once its reader has exited.
		err = os.WriteFile(target, data, 0o666)
	} else {
		err = fsutil.ReplaceFile(target, data)
	}
	if err != nil {
		return fmt.Errorf("write %s: %w", path, err)
	}
	return nil
}
