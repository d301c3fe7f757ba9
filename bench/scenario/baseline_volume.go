package scenario

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync/atomic"

	"commitlab/engine/fsutil"
	"commitlab/engine/mmap"
)

// preparation selects how a baseline's files are initialized before the run. It is fixed for each
// baseline and does not depend on the engine options.
type preparation int

const (
	sparse    preparation = iota // only the file length is set
	populated                    // disk blocks are reserved and all pages faulted in
	written                      // zeros are written and synced
)

// workerExtentBytes is the amount of file space that a baseline worker claims at a time, so that
// individual writes need no synchronization.
const workerExtentBytes = 4 << 20

// A volume is the set of files that a baseline writes. They have the size of commit log files and
// together hold the run's byte budget. Each byte is written only once, because rewriting a page is
// faster than any append could be.
//
// Any worker may call claim concurrently. open and close must not run while workers do.
type volume struct {
	dir         string
	fileBytes   int64
	files       int
	extentBytes int64 // bytes claimed at a time
	regions     []mmap.Region
	handles     []*os.File
	next        atomic.Int64 // offset of the next unclaimed extent, counted across all files
}

// newVolume returns a volume with enough files of size fileBytes to hold budget bytes.
func newVolume(dir string, fileBytes, budget, extentBytes int64) *volume {
	return &volume{
		dir:         dir,
		fileBytes:   fileBytes,
		files:       int(max(1, (budget+fileBytes-1)/fileBytes)),
		extentBytes: min(extentBytes, fileBytes),
	}
}

// open creates, maps and prepares the volume's files. If it fails, it closes all of them.
func (v *volume) open(ctx context.Context, how preparation) error {
	if err := os.MkdirAll(v.dir, 0o777); err != nil {
		return err
	}
	for i := range v.files {
		err := ctx.Err()
		if err == nil {
			err = v.openFile(filepath.Join(v.dir, fmt.Sprintf("%020d", int64(i)*v.fileBytes)), how)
		}
		if err != nil {
			return errors.Join(err, v.close())
		}
	}
	return nil
}

func (v *volume) openFile(path string, how preparation) error {
	f, err := os.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_RDWR, 0o666)
	if err != nil {
		return err
	}
	v.handles = append(v.handles, f)
	switch how {
	case sparse:
		err = f.Truncate(v.fileBytes)
	case populated:
		err = fsutil.Fallocate(f, v.fileBytes)
		if errors.Is(err, errors.ErrUnsupported) {
			err = f.Truncate(v.fileBytes)
		}
	case written:
		err = fsutil.ZeroFill(f, v.fileBytes, 8<<20)
	}
	if err != nil {
		return fmt.Errorf("prepare %s: %w", path, err)
	}
	region, err := mmap.OS.Map(f, v.fileBytes, mmap.ReadWrite)
	if err != nil {
		return err
	}
	v.regions = append(v.regions, region)
	if how == populated {
		return mmap.Prefault(region)
	}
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

// An extent is the range of a file that one worker has claimed for its writes.
type extent struct {
	file int
	at   int64 // file offset of the next free byte
	end  int64
}

// place returns the position for a worker's next n bytes, claiming a new extent if the current one
// is full. It returns errBudgetUsed when the volume is full.
func (v *volume) place(e *extent, n int64) (file int, at int64, err error) {
	for e.at+n > e.end {
		if n > v.fileBytes {
			return 0, 0, fmt.Errorf("a record of %d bytes does not fit in a file of %d bytes; increase commitLogFileBytes", n, v.fileBytes)
		}
		if err := v.claim(e, max(v.extentBytes, n)); err != nil {
			return 0, 0, err
		}
	}
	at = e.at
	e.at += n
	return e.file, at, nil
}

// claim reserves the next size bytes of the volume for a worker, or fewer at the end of a file.
func (v *volume) claim(e *extent, size int64) error {
	for {
		start := v.next.Load()
		file := start / v.fileBytes
		if file >= int64(v.files) {
			return errBudgetUsed
		}
		end := min(start+size, (file+1)*v.fileBytes)
		if v.next.CompareAndSwap(start, end) {
			base := file * v.fileBytes
			*e = extent{file: int(file), at: start - base, end: end - base}
			return nil
		}
	}
}
