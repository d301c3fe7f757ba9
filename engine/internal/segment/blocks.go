package segment

import (
	"errors"
	"fmt"
	"os"
)

// The blocks of a Stepwise file follow its writer:
//
//	0              wrote            backed                       size
//	├────────────────┼─────────────────┼───────────────────────────┤
//	│     bytes      │   has blocks    │  a hole, reads as zeros   │
//
// What is reserved ahead is as long as what the file holds, but at most mostAheadBytes: a
// queue of a few messages takes a page, and one that grows quickly needs few calls.
const mostAheadBytes = 1 << 20

// largePageBytes is the step for files in large pages: a store to such a page needs
// blocks for all of it.
const largePageBytes = 2 << 20

// Back reserves blocks for the bytes below a position, so that a store to them cannot fault
// because the disk is full. Only the appender calls it.
func (f *File) Back(end int64) error {
	if end <= f.backed {
		return nil
	}
	return f.reserveBlocks(end)
}

func (f *File) reserveBlocks(end int64) error {
	if err := f.Uncut(); err != nil { // fallocate would give it its length again, and hide the loss
		return err
	}
	to := f.opt.blocks(end + min(end, mostAheadBytes))
	err := f.withFile(func(file *os.File) error {
		err := f.disk.Fallocate(file, to)
		if least := f.opt.blocks(end); err != nil && least < to { // perhaps the disk is almost full
			to, err = least, f.disk.Fallocate(file, least)
		}
		return err
	})
	if errors.Is(err, errors.ErrUnsupported) { // then all blocks were written when the file was created
		to, err = f.size, nil
	}
	if err != nil {
		return fmt.Errorf("reserve blocks of %s up to byte %d: %w", f.path, to, err)
	}
	f.backed = to
	return nil
}

// blocks rounds a position up to whole steps within the file.
func (o *Options) blocks(end int64) int64 {
	step := int64(pageBytes)
	if o.Advise == AdviseHugePage {
		step = largePageBytes
	}
	return min((end+step-1)/step*step, o.FileBytes)
}

// Trim gives back the blocks behind the wrote position of a Stepwise file. A file that is
// not open is not mapped for that. The appender must not run. Where the system cannot free
// a part of a file nothing happens.
func (f *File) Trim() error {
	from := min((f.Wrote()+pageBytes-1)/pageBytes*pageBytes, f.size)
	if f.opt.Allocate != Stepwise || from == f.size || f.trimmed == from && f.backed <= from {
		return nil
	}
	err := f.withFile(func(file *os.File) error { return f.disk.PunchHole(file, from, f.size-from) })
	if err != nil && !errors.Is(err, errors.ErrUnsupported) {
		return fmt.Errorf("give back blocks of %s from byte %d on: %w", f.path, from, err)
	}
	f.trimmed, f.backed = from, min(f.backed, from)
	return nil
}

// Restore gives a file that another process has cut or removed its length again, with
// zeros in place of the bytes that were lost. Views stay valid. If the file has a descriptor
// and only its name was removed, nothing is done. Only the appender calls it.
func (f *File) Restore() error {
	return f.withFileAs(os.O_RDWR|os.O_CREATE, func(file *os.File) error {
		info, err := file.Stat()
		if err != nil || info.Size() >= f.size {
			return err
		}
		f.name.pending.Store(true)
		f.backed, f.short = 0, false
		return file.Truncate(f.size)
	})
}
