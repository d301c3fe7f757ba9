package segment

import (
	"bytes"
	"errors"
	"fmt"
	"os"

	"commitlab/engine/fsutil"
	"commitlab/engine/mmap"
)

// zeroProbeBytes is how many bytes past the end of the log Erase checks for stale data before it
// assumes that the rest of the file is zero.
const zeroProbeBytes = 1 << 20

// Erase durably zeroes the file from byte pos to its end, so that leftover data is never mistaken
// for records. It does nothing if that range already appears to be zero. To decide, it checks the
// whole range if the parameter "all" is true, and otherwise only the first zeroProbeBytes. It must
// not run concurrently with other methods.
func (f *File) Erase(pos int64, all bool, o *Options) error {
	if pos >= f.size {
		return nil
	}
	limit := f.size
	if !all {
		limit = min(pos+zeroProbeBytes, f.size)
	}
	if err := f.ensureOpen(); err != nil {
		return err
	}
	stale, err := f.hasNonzero(pos, limit)
	if err != nil || !stale {
		return err
	}
	f.changed.Store(true)
	// Overwrite the partial page, then free the blocks of the whole pages after it.
	edge := min(alignUp(pos, pageBytes), f.size)
	if edge > pos {
		if err := f.Write(zeros[:edge-pos], pos); err != nil {
			return fmt.Errorf("erase %s from byte %d: %w", f.Path(), pos, err)
		}
	}
	if err := f.eraseWhole(edge, o); err != nil {
		return fmt.Errorf("erase %s from byte %d: %w", f.Path(), pos, err)
	}
	if err := f.withFile(func(*os.File) error { return asSyncError(f.region.SyncData(pos, f.size-pos)) }); err != nil {
		return fmt.Errorf("sync %s after erasing from byte %d: %w", f.Path(), pos, err)
	}
	return nil
}

// EraseUnpublished zeroes the next n bytes of the file, which a failed append may have written. It
// writes only to pages that hold data, which needs no new blocks. The file must have no transient
// buffers. Only the appending goroutine may call it.
func (f *File) EraseUnpublished(n int64) error {
	pos := f.wrote.Load()
	edge := min(nextPage(pos), pos+n)
	if err := f.overwriteNonzero(pos, edge); err != nil {
		return err
	}
	return f.overwriteNonzero(edge, pos+n)
}

// eraseWhole zeroes the file from the given page-aligned position to its end, by punching a hole if
// possible. Otherwise it overwrites only the pages that hold data, which needs no new blocks.
func (f *File) eraseWhole(edge int64, o *Options) error {
	if edge == f.size {
		return nil
	}
	if o.Allocate != Sparse {
		f.allocated.Store(min(f.allocated.Load(), edge))
	}
	err := f.withFile(func(file *os.File) error { return o.Disk.PunchHole(file, edge, f.size-edge) })
	if !errors.Is(err, errors.ErrUnsupported) && !fsutil.IsDiskFull(err) {
		return err
	}
	o.Optional.Record("punch hole", err, "stale data is overwritten with zeros")
	return f.overwriteNonzero(edge, f.size)
}

// hasNonzero reports whether [pos, limit) holds a byte that is not zero.
func (f *File) hasNonzero(pos, limit int64) (bool, error) {
	found := errors.New("stale data")
	err := f.eachNonzero(pos, limit, func(int64, int) error { return found })
	if err == found {
		return true, nil
	}
	return false, err
}

// overwriteNonzero writes zeros to those pages of [pos, limit) that hold data.
func (f *File) overwriteNonzero(pos, limit int64) error {
	return f.eachNonzero(pos, limit, func(at int64, n int) error { return f.Write(zeros[:n], at) })
}

// eachNonzero calls do for each page of [pos, limit) that is not all zeros, until do fails.
func (f *File) eachNonzero(pos, limit int64, do func(at int64, n int) error) (err error) {
	stored, err := f.DataExtents(pos, limit)
	if err != nil {
		return err
	}
	defer mmap.Recover(&err, mmap.GuardFaults())
	var ahead ReadAhead
	for _, e := range stored {
		for at := e.From; at < e.To; at += pageBytes {
			page := f.data[at:min(at+pageBytes, e.To)]
			ahead.Load(f, at, int64(len(page)), e.To)
			if bytes.Equal(page, zeros[:len(page)]) {
				continue
			}
			if err := do(at, len(page)); err != nil {
				return err
			}
		}
	}
	return nil
}

// An Extent is the range [From, To) of byte positions within a file.
type Extent struct{ From, To int64 }

// DataExtents returns the parts of the range [pos, limit) that may contain data, in ascending
// order. It omits holes and blocks that were never written. Call it before reading the file,
// because the kernel also reports unwritten pages as data once they are cached.
func (f *File) DataExtents(pos, limit int64) (parts []Extent, err error) {
	if err := f.ensureOpen(); err != nil {
		return nil, err
	}
	for pos < limit {
		from, err := f.NextData(pos)
		if err != nil {
			return nil, err
		}
		if from >= limit {
			break
		}
		err = f.withFile(func(file *os.File) (err error) {
			pos, err = f.opt.Disk.NextHole(file, from, f.size)
			return err
		})
		if err != nil {
			return nil, err
		}
		if pos <= from {
			return nil, fmt.Errorf("segment: the file system reports both data and a hole in %s at byte %d",
				f.Path(), from)
		}
		parts = append(parts, Extent{from, min(pos, limit)})
	}
	return parts, nil
}

// NextData returns the first position at or after pos that may contain data, or the file size if
// there is none. Pages that have been read count as data even if they were never written.
func (f *File) NextData(pos int64) (next int64, err error) {
	if err := f.ensureOpen(); err != nil {
		return 0, err
	}
	err = f.withFile(func(file *os.File) (err error) {
		next, err = f.opt.Disk.NextData(file, pos, f.size)
		return err
	})
	return next, err
}
