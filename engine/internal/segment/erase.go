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
// for records. It must not run concurrently with other methods.
//
// It first calls FindNonzero, and does nothing if that finds no data.
func (f *File) Erase(pos int64, checkAll bool) error {
	if _, hasStaleData, err := f.FindNonzero(pos, checkAll); !hasStaleData {
		return err
	}
	f.modTimeStale.Store(true)
	// Overwrite the partial page, then free the blocks of the whole pages after it.
	pageBoundary := min(alignUp(pos, pageBytes), f.size)
	if pageBoundary > pos {
		if err := f.WriteZeros(pos, pageBoundary); err != nil {
			return fmt.Errorf("erase %s from byte %d: %w", f.Path(), pos, err)
		}
	}
	if err := f.eraseWholePages(pageBoundary); err != nil {
		return fmt.Errorf("erase %s from byte %d: %w", f.Path(), pos, err)
	}
	syncErased := func(*os.File) error { return asSyncError(f.region.SyncData(pos, f.size-pos)) }
	if err := f.withDescriptor(syncErased); err != nil {
		return fmt.Errorf("sync %s after erasing from byte %d: %w", f.Path(), pos, err)
	}
	return nil
}

// EraseUnpublished zeroes the next n bytes of the file, which a failed append may have written. It
// writes only to pages that hold data, which needs no new blocks.
// Only the appending goroutine may call it.
func (f *File) EraseUnpublished(n int64) error {
	pos := f.writePos.Load()
	// Erase the partial first page separately, so that the other writes are page-aligned.
	firstPageEnd := min(nextPage(pos), pos+n)
	if err := f.overwriteNonzero(pos, firstPageEnd); err != nil {
		return err
	}
	return f.overwriteNonzero(firstPageEnd, pos+n)
}

// eraseWholePages zeroes the file from the given page-aligned position to its end, by punching a
// hole if possible. Otherwise it overwrites only the pages that hold data, which needs no new
// blocks.
func (f *File) eraseWholePages(from int64) error {
	o := f.opt
	if from == f.size {
		return nil
	}
	if o.Allocate != Sparse { // later appends must allocate the freed blocks again
		f.allocatedPos.Store(min(f.allocatedPos.Load(), from))
	}
	err := f.withDescriptor(func(file *os.File) error { return o.Disk.PunchHole(file, from, f.size-from) })
	if errors.Is(err, errors.ErrUnsupported) || fsutil.IsDiskFull(err) {
		o.OptionalCalls.Record("punch hole", err, "stale data is overwritten with zeros")
		return f.overwriteNonzero(from, f.size)
	}
	return err
}

// FindNonzero returns the position of the first page's worth of bytes from pos on that is not all zeros.
// It searches the rest of the file if checkAll is true, and otherwise only zeroProbeBytes.
func (f *File) FindNonzero(pos int64, checkAll bool) (dataPos int64, found bool, err error) {
	if pos >= f.size {
		return 0, false, nil
	}
	limit := f.size
	if !checkAll {
		limit = min(pos+zeroProbeBytes, f.size)
	}
	errFound := errors.New("stale data") // stops the iteration at the first nonzero page
	err = f.eachNonzeroPage(pos, limit, func(at int64, _ int) error {
		dataPos = at
		return errFound
	})
	if err == errFound {
		return dataPos, true, nil
	}
	return 0, false, err
}

// overwriteNonzero writes zeros to those pages of [pos, limit) that hold data.
func (f *File) overwriteNonzero(pos, limit int64) error {
	return f.eachNonzeroPage(pos, limit, func(at int64, n int) error { return f.Write(zeros[:n], at) })
}

// eachNonzeroPage calls do for each page of [pos, limit) that is not all zeros, until do fails.
func (f *File) eachNonzeroPage(pos, limit int64, do func(at int64, n int) error) (err error) {
	extents, err := f.DataExtents(pos, limit)
	if err != nil {
		return err
	}
	defer mmap.Recover(&err, mmap.GuardFaults()) // an unreadable page becomes an error
	var readAhead ReadAhead
	for _, extent := range extents {
		for at := extent.From; at < extent.To; at += pageBytes {
			page := f.data[at:min(at+pageBytes, extent.To)]
			readAhead.Load(f, at, int64(len(page)), extent.To)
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
func (f *File) DataExtents(pos, limit int64) (extents []Extent, err error) {
	if err := f.ensureOpen(); err != nil {
		return nil, err
	}
	for pos < limit {
		dataStart, err := f.NextData(pos)
		if err != nil {
			return nil, err
		}
		if dataStart >= limit {
			break
		}
		var holeStart int64
		err = f.withDescriptor(func(file *os.File) (err error) {
			holeStart, err = f.opt.Disk.NextHole(file, dataStart, f.size)
			return err
		})
		if err != nil {
			return nil, err
		}
		if holeStart <= dataStart {
			return nil, fmt.Errorf("segment: the file system reports both data and a hole in %s at byte %d",
				f.Path(), dataStart)
		}
		extents = append(extents, Extent{dataStart, min(holeStart, limit)})
		pos = holeStart
	}
	return extents, nil
}

// NextData returns the first position at or after pos that may contain data, or the file size if
// there is none. Pages that have been read count as data even if they were never written.
func (f *File) NextData(pos int64) (next int64, err error) {
	if err := f.ensureOpen(); err != nil {
		return 0, err
	}
	err = f.withDescriptor(func(file *os.File) (err error) {
		next, err = f.opt.Disk.NextData(file, pos, f.size)
		return err
	})
	return next, err
}
