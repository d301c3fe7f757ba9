package storedir

import (
	"io/fs"

	"commitlab/engine/fsutil"
)

// CheckWritable returns an error if the process may not write the checkpoint or one of the
// directories in which maintenance creates and deletes files. It changes nothing. Other faults,
// such as a broken link, are left for Open to report.
func (l Layout) CheckWritable() error {
	paths := []string{string(l), l.CheckpointPath(), l.CommitLogDir(), l.ConfigDir()}
	for _, name := range rebuiltDirs {
		_ = walkResolved(l.join(name), func(path, _ string, e fs.DirEntry) error {
			if e.IsDir() && e.Name() == "lost+found" {
				return fs.SkipDir // it belongs to the file system, not to the store
			}
			if e.IsDir() {
				paths = append(paths, path)
			}
			return nil
		})
	}
	for _, path := range paths {
		if err := fsutil.CheckWritable(path); err != nil {
			return err
		}
	}
	return nil
}
