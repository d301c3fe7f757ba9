package benchtest

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"commitlab/engine/fsutil"
)

// EvictFiles drops the files of a store that is not open from the page cache.
func EvictFiles(dir string) error {
	return filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return err
		}
		f, err := os.Open(path)
		if err != nil {
			return err
		}
		const wholeFile = 0
		return errors.Join(f.Sync(), fsutil.Evict(f, 0, wholeFile), f.Close())
	})
}
