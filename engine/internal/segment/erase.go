package segment

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"slices"

	"commitlab/engine/fsutil"
	"commitlab/engine/mmap"
)

// zeroProbeBytes is how far behind the end Erase looks for stale bytes before
// it believes that the rest of the file is zero.
const zeroProbeBytes = 1 << 20

// Erase makes the bytes behind pos zero and durable, so that a truncated tail
// can never be taken for records again. With all it looks at the rest of the file;
// without it only if there are stale bytes just behind pos. Where all is zero
// nothing is done. For recovery, which runs alone.
func (f *File) Erase(pos int64, all bool, o *Options) error {
	if pos >= f.size {
		return nil
	}
	limit := f.size
	if !all {
		limit = min(pos+zeroProbeBytes, f.size)
	}
	if err := f.use(); err != nil {
		return err
	}
	if zero, err := f.zeroUpTo(pos, limit); err != nil || zero {
		return err
	}
	return f.withFile(func(file *os.File) error { return f.erase(file, pos, o) })
}

// erase is the part of Erase that changes the file.
func (f *File) erase(file *os.File, pos int64, o *Options) error {
	// The partial page first, then the whole pages by freeing their blocks.
	edge := min((pos+pageBytes-1)/pageBytes*pageBytes, f.size)
	if edge > pos {
		if _, err := f.region.WriteAt(make([]byte, edge-pos), pos); err != nil {
			return fmt.Errorf("erase %s from %d: %w", f.path, pos, err)
		}
	}
	if err := f.eraseWhole(file, edge, o); err != nil {
		return fmt.Errorf("erase %s from %d: %w", f.path, pos, err)
	}
	if err := f.region.SyncData(pos, f.size-pos); err != nil {
		return fmt.Errorf("sync erased bytes of %s from %d: %w", f.path, pos, err)
	}
	return nil
}

// eraseWhole zeroes [edge, size). Blocks that were freed are allocated again,
// as the options ask: appends rely on them.
func (f *File) eraseWhole(file *os.File, edge int64, o *Options) error {
	if edge == f.size {
		return nil
	}
	if o.Allocate != ZeroFill { // whose blocks must stay written ones
		if o.Allocate == Stepwise {
			f.backed = min(f.backed, edge)
		}
		err := o.Disk.PunchHole(file, edge, f.size-edge)
		if err == nil && o.Allocate == Fallocate {
			if err = o.Disk.Fallocate(file, f.size); fsutil.IsDiskFull(err) {
				o.Optional.Record("allocate erased blocks", err, "appends fail until there is space")
				err = nil
			}
		}
		if !errors.Is(err, errors.ErrUnsupported) {
			return err
		}
		o.Optional.Record("punch hole", err, "the tail is overwritten with zeros")
	}
	zeros := make([]byte, 1<<20)
	for off := edge; off < f.size; off += int64(len(zeros)) {
		if _, err := f.region.WriteAt(zeros[:min(int64(len(zeros)), f.size-off)], off); err != nil {
			return err
		}
	}
	return nil
}

// zeroUpTo reports whether [pos, limit) holds only zeros. It reads only what, by the
// file system, was ever written.
func (f *File) zeroUpTo(pos, limit int64) (zero bool, err error) {
	stored, err := f.Stored(pos, limit)
	if err != nil {
		return false, err
	}
	defer mmap.Recover(&err, mmap.GuardFaults())
	var zeros [pageBytes]byte
	for _, e := range stored {
		for part := range slices.Chunk(f.data[e.From:e.To], pageBytes) {
			if !bytes.Equal(part, zeros[:len(part)]) {
				return false, nil
			}
		}
	}
	return true, nil
}

// An Extent is a part of a file: positions [From, To).
type Extent struct{ From, To int64 }

// Stored returns the parts of [pos, limit) in which something may be stored, in
// order. What reads as zeros because it was never written is left out, as far as the
// file system reports. For recovery: it looks at the file, not at the mapping, and must
// be called before the first read: a read loads pages ahead of it, and these count.
func (f *File) Stored(pos, limit int64) (parts []Extent, err error) {
	if err := f.use(); err != nil {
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
			pos, err = f.disk.NextHole(file, from, f.size)
			return err
		})
		if err != nil {
			return nil, err
		}
		if pos <= from {
			return nil, fmt.Errorf("segment: %s has data and a hole at %d", f.path, from)
		}
		parts = append(parts, Extent{from, min(pos, limit)})
	}
	return parts, nil
}

// NextData returns the first position from pos on at which something may be stored;
// the size of the file if there is nothing. See Stored.
func (f *File) NextData(pos int64) (next int64, err error) {
	if err := f.use(); err != nil {
		return 0, err
	}
	err = f.withFile(func(file *os.File) (err error) {
		next, err = f.disk.NextData(file, pos, f.size)
		return err
	})
	return next, err
}
