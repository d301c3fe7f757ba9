package segment

import (
	"errors"
	"fmt"
	"os"

	"commitlab/engine/fsutil"
)

// maxAheadBytes limits how far ahead of the writer the disk blocks of a Stepwise file are
// allocated.
//
//	0              wrote           allocated                     size
//	├────────────────┼─────────────────┼───────────────────────────┤
//	│      data      │ allocated ahead │   hole, reads as zeros    │
//
// Below this limit each allocation doubles the allocated size, so a queue with few messages uses
// one page and a fast-growing queue needs few system calls.
const maxAheadBytes = 1 << 20

// hugePageBytes is the allocation granularity for files mapped with huge pages. A write to a huge
// page needs disk blocks for the whole page.
const hugePageBytes = 2 << 20

// leastReserveBytes is how much of its first file a new log allocates in Fallocate mode.
const leastReserveBytes = 64 << 20

// reserve returns the position up to which blocks are allocated when the file that starts at the log
// offset base must hold end bytes.
//
// In Fallocate mode, a log reserves as much ahead as it has stored. Every file but the first is
// therefore allocated as a whole, and a small store does not take the space of two large files.
func (o *Options) reserve(base, end int64) int64 {
	switch {
	case o.Allocate == Stepwise:
		return o.blocks(max(end+min(end, maxAheadBytes), 1))
	case o.Allocate == Sparse || o.eager():
		return o.FileBytes
	}
	return o.blocks(max(base+2*end, leastReserveBytes))
}

// AllocateTo allocates disk blocks for the file up to the position end, so that writes before that
// position cannot fault on a full disk. Only the appender may call it.
func (f *File) AllocateTo(end int64) error {
	if end <= f.allocated.Load() {
		return nil
	}
	return f.reserveBlocks(end)
}

func (f *File) reserveBlocks(end int64) error {
	// Check first, because fallocate would extend a truncated file and hide the loss.
	if err := f.CheckLength(); err != nil {
		return err
	}
	to := f.opt.reserve(f.base, end)
	// If fallocate fails on ext4, the file keeps all the space that was left. The queues need some.
	if f.opt.Allocate == Fallocate {
		if disk, err := fsutil.Usage(f.Path()); err == nil && disk.Total > 0 && to-end > int64(disk.Available/2) {
			to = f.opt.blocks(end)
		}
	}
	err := f.withFile(func(file *os.File) error {
		err := f.opt.Disk.Fallocate(file, to)
		if least := f.opt.blocks(end); err != nil && least < to { // the disk may be almost full
			to, err = least, f.opt.Disk.Fallocate(file, least)
		}
		return err
	})
	if errors.Is(err, errors.ErrUnsupported) { // the whole file was zero-filled at creation
		to, err = f.size, nil
	}
	if err != nil {
		return fmt.Errorf("allocate blocks of %s up to byte %d: %w", f.Path(), to, err)
	}
	f.allocated.Store(to) // may undo a concurrent call that got further, which only repeats it
	return nil
}

// allocateAhead allocates more blocks if the writer has used half of them. It reports whether the
// whole file is allocated. It may run concurrently with an append, except in Stepwise mode.
func (f *File) allocateAhead() (whole bool, err error) {
	if allocated, wrote := f.allocated.Load(), f.Wrote(); allocated < f.size && 2*wrote >= allocated {
		err = f.whileMapped(func() error { return f.reserveBlocks(max(allocated, wrote)) })
	}
	return f.allocated.Load() == f.size, err
}

// blocks rounds a file position up to a whole page, or to a huge page if those may be in use. The
// result never exceeds the file size.
func (o *Options) blocks(end int64) int64 {
	step := int64(pageBytes)
	if o.Allocate == Fallocate || o.Advise == AdviseHugePage {
		step = hugePageBytes
	}
	return min((end+step-1)/step*step, o.FileBytes)
}

// Trim frees the disk blocks that were allocated ahead of the writer but not used. It applies only
// to files whose blocks are allocated incrementally (Stepwise), and does nothing if the file system
// cannot punch holes. It must not run concurrently with an append.
func (f *File) Trim() error {
	from := min((f.Wrote()+pageBytes-1)/pageBytes*pageBytes, f.size)
	if f.opt.Allocate != Stepwise || from == f.size || f.trimmed == from && f.allocated.Load() <= from {
		return nil
	}
	err := f.withFile(func(file *os.File) error { return f.opt.Disk.PunchHole(file, from, f.size-from) })
	if err != nil && !errors.Is(err, errors.ErrUnsupported) {
		return fmt.Errorf("free the blocks of %s after byte %d: %w", f.Path(), from, err)
	}
	f.trimmed = from
	f.allocated.Store(min(f.allocated.Load(), from))
	return nil
}

// RestoreLength extends a file that another process has truncated or deleted to its full length.
// The lost bytes read as zeros, and existing views remain valid. A deleted file is not recreated
// while its descriptor is still open. Only the appender may call it.
func (f *File) RestoreLength() error {
	return f.withFileAs(os.O_RDWR|os.O_CREATE, func(file *os.File) error {
		info, err := file.Stat()
		if err != nil || info.Size() >= f.size {
			return err
		}
		f.name.pending.Store(true)
		f.allocated.Store(0)
		if err := file.Truncate(f.size); err != nil {
			return err
		}
		f.short.Store(false) // only now, because a reader may be opening the file
		return nil
	})
}
