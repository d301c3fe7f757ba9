package scenario

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"commitlab/engine/fsutil"
	"commitlab/engine/mmap"
)

// A volume is the set of files that a baseline writes. They have the size of commit log files and
// together hold the run's byte budget. Their blocks are written once before the run.
type volume struct {
	dir       string
	fileBytes int64
	files     int
	regions   []mmap.Region
	handles   []*os.File
}

// newVolume returns a volume with enough files of size fileBytes to hold budget bytes.
func newVolume(dir string, fileBytes, budget int64) *volume {
	return &volume{dir: dir, fileBytes: fileBytes, files: int(max(1, (budget+fileBytes-1)/fileBytes))}
}

// open creates, maps and prepares the volume's files. If it fails, it closes all of them.
func (v *volume) open(ctx context.Context) error {
	if err := os.MkdirAll(v.dir, 0o777); err != nil {
		return err
	}
	for i := range v.files {
		err := ctx.Err()
		if err == nil {
			err = v.openFile(filepath.Join(v.dir, fmt.Sprintf("%020d", int64(i)*v.fileBytes)))
		}
		if err != nil {
			return errors.Join(err, v.close())
		}
	}
	return nil
}

func (v *volume) openFile(path string) error {
	f, err := os.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_RDWR, 0o666)
	if err != nil {
		return err
	}
	v.handles = append(v.handles, f)
	if err := fsutil.ZeroFill(f, v.fileBytes, 8<<20); err != nil {
		return fmt.Errorf("prepare %s: %w", path, err)
	}
	region, err := mmap.OS.Map(f, v.fileBytes, mmap.ReadWrite)
	if err != nil {
		return err
	}
	v.regions = append(v.regions, region)
	return nil
}

// close unmaps and closes the volume's files but does not delete them.
func (v *volume) close() error {
	var errs []error
	for _, r := range v.regions {
		errs = append(errs, r.Unmap())
	}
	for _, f := range v.handles {
		errs = append(errs, f.Close())
	}
	v.regions, v.handles = nil, nil
	return errors.Join(errs...)
}
