package segment

import (
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"syscall"

	"commitlab/engine/fsutil"
)

// maxAheadBytes limits how far ahead of the writer the disk blocks of an Incremental file are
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

// A reservation takes at most the available disk space divided by one of these numbers.
const (
	logShare       = 40   // the current and the next log file then take 5 % together
	incrementShare = 8192 // hundreds of Incremental files may grow at the same time
	gapShare       = 100  // for the holes before the writer, which are the slots of an index file
)

// diskUsage is a variable so that tests do not depend on the free space of the machine.
var diskUsage = fsutil.Usage

// freeDiskBytes returns the free bytes of the disk that holds dir, or a huge number if that is
// unknown.
func freeDiskBytes(dir string) int64 {
	disk, err := diskUsage(dir)
	if err != nil || disk.Total == 0 {
		return math.MaxInt64
	}
	return int64(min(disk.Available, math.MaxInt64))
}

func (f *File) freeBytes() int64 { return freeDiskBytes(filepath.Dir(f.Path())) }

// RoomForWholeFile returns the free bytes that a new file of the given size needs with WarmUp or
// MemoryLock. They include a margin for the queues and the index.
func RoomForWholeFile(size int64) int64 { return size + size/8 }

// checkRoom fails if a new file in dir would take all its blocks at once, and the disk has too few.
// Even an allocation that fails holds the last blocks for a moment, which quarantines the queues.
func (o *Options) checkRoom(dir string) error {
	if !o.eager() {
		return nil
	}
	needed := RoomForWholeFile(o.FileBytes)
	free := freeDiskBytes(dir)
	if free < needed {
		return fmt.Errorf("%w: %d bytes are free, %d are needed", syscall.ENOSPC, free, needed)
	}
	return nil
}

// allocationEnd returns the position up to which blocks are allocated when the file must hold end
// bytes.
//
// In Fallocate mode, a log reserves as much ahead as it has stored. On a large disk, every file but
// the first is therefore allocated as a whole, and a small store does not take two large files.
func (f *File) allocationEnd(end int64) int64 {
	var ahead int64
	switch {
	case f.opt.Allocate == Incremental:
		ahead = min(end, maxAheadBytes)
		if ahead > pageBytes {
			ahead = min(ahead, f.freeBytes()/incrementShare)
		}
	case f.opt.eager():
		return f.size
	case !f.ZeroFills(): // zeros are written in small increments, because an append waits for them
		wanted := max(f.base+end, leastReserveBytes-end)
		allowed := f.freeBytes() / logShare
		unwritten := end - f.Wrote()
		ahead = min(wanted, allowed-unwritten)
	}
	return f.opt.roundUpToBlocks(max(end+ahead, end, 1))
}

// ZeroFills reports whether Allocate writes zeros instead of calling fallocate. It does if the file
// system does not support that call, or if the holes before the writer are large for the disk.
func (f *File) ZeroFills() bool { return f.zeroFills.Load() }

// Allocate allocates disk blocks for [pos, end), so that writes there cannot fault on a full disk.
// Unless ZeroFills is true afterwards, all earlier bytes have blocks too. The file must hold no
// data from pos on. Only the appender may call it.
func (f *File) Allocate(pos, end int64) error {
	if end <= f.allocated.Load() {
		return nil
	}
	return f.withFile(func(file *os.File) error { return f.allocate(file, pos, end) })
}

// Allocated reports whether the next n bytes can be appended without a call of Allocate.
func (f *File) Allocated(n int64) bool { return f.wrote.Load()+n <= f.allocated.Load() }

// allocate is Allocate for a given descriptor.
func (f *File) allocate(file *os.File, pos, end int64) error {
	if f.gapTooLarge(file, pos) {
		f.zeroFills.Store(true)
	}
	if err := f.fallocate(file, end); err != nil {
		return err
	}
	if !f.ZeroFills() {
		return nil
	}
	return f.extend(file, end, func(to int64) error {
		from := max(pos, f.allocated.Load())
		return writeZeros(from, to, func(p []byte, at int64) error { return f.opt.Disk.WriteAt(file, p, at) })
	})
}

// gapTooLarge reports whether allocating the holes before byte pos of an Incremental file would
// take too much of the free disk space.
func (f *File) gapTooLarge(file *os.File, pos int64) bool {
	if f.opt.Allocate != Incremental || pos-f.allocated.Load() <= maxAheadBytes {
		return false
	}
	occupied, err := fsutil.AllocatedBytes(file)
	return err == nil && pos-occupied > f.freeBytes()/gapShare
}

// zeros is never modified.
var zeros [64 << 10]byte

// writeZeros fills the positions [from, to) with zeros, by calling write for one piece at a time.
func writeZeros(from, to int64, write func(p []byte, at int64) error) error {
	const piece = int64(len(zeros))
	for at := from; at < to; at += piece {
		if err := write(zeros[:min(piece, to-at)], at); err != nil {
			return err
		}
	}
	return nil
}

// fallocate reserves blocks for at least end bytes without writing them, unless ZeroFills is or
// becomes true.
func (f *File) fallocate(file *os.File, end int64) error {
	if f.ZeroFills() {
		return nil
	}
	o := f.opt
	err := f.extend(file, end, func(to int64) error { return o.Disk.Fallocate(file, to) })
	creating := end == 0
	if o.Allocate == Fallocate && creating {
		o.Optional.checkReserved(file, f.allocated.Load(), err)
	}
	if !errors.Is(err, errors.ErrUnsupported) {
		return err
	}
	o.Optional.Record("fallocate", err, "files are filled with zeros as they grow")
	f.zeroFills.Store(true)
	return nil
}

// extend calls allocateTo for end bytes and a reserve, or without the reserve if the disk is full.
func (f *File) extend(file *os.File, end int64, allocateTo func(int64) error) error {
	// Check first, because allocating would extend a truncated file and hide the loss.
	if err := f.checkLength(file); err != nil {
		return err
	}
	to := f.allocationEnd(end)
	err := allocateTo(to)
	least := f.opt.roundUpToBlocks(end)
	canAskForLess := 0 < least && least < to
	if fsutil.IsDiskFull(err) && canAskForLess {
		to = least
		err = allocateTo(to)
	}
	if err != nil {
		return fmt.Errorf("allocate blocks of %s up to byte %d: %w", f.Path(), to, err)
	}
	f.allocated.Store(to) // may undo a concurrent call that got further, which only repeats it
	return nil
}

// allocateAhead reserves more blocks for a log file if the writer has used half of its reserve. It
// reports whether the next file is due. It may run concurrently with an append.
func (f *File) allocateAhead() (due bool, err error) {
	allocated, wrote := f.allocated.Load(), f.Wrote()
	unused := allocated - wrote
	logBytes := f.base + wrote
	needsMore := allocated < f.size && unused <= logBytes
	if needsMore && 2*unused <= f.freeBytes()/logShare {
		err = f.whileMapped(func() error {
			return f.withFile(func(file *os.File) error { return f.fallocate(file, max(allocated, wrote)) })
		})
	}
	fullyAllocated := f.allocated.Load() == f.size
	halfZeroFilled := f.ZeroFills() && 2*wrote >= f.size
	return fullyAllocated || halfZeroFilled, err
}

// unusedBytes returns the disk space that a file occupies beyond its data. f may be nil.
func (f *File) unusedBytes() int64 {
	if f == nil || f.Full() {
		return 0
	}
	occupied, _ := fsutil.AllocatedBytes(f.file.Load()) // 0 if the file is closed
	return max(occupied-f.Wrote(), 0)
}

// roundUpToBlocks rounds a file position up to a whole page, or to a huge page if those may be in
// use. The result never exceeds the file size.
func (o *Options) roundUpToBlocks(end int64) int64 {
	increment := int64(pageBytes)
	if o.Allocate == Fallocate || o.Advise == AdviseHugePage {
		increment = hugePageBytes
	}
	return min(alignUp(end, increment), o.FileBytes)
}

// Trim frees the disk blocks that were allocated ahead of the writer but not used. It applies only
// to files whose blocks are allocated incrementally (Incremental), and does nothing if the file
// system cannot punch holes. It must not run concurrently with an append.
func (f *File) Trim() error {
	from := min(alignUp(f.Wrote(), pageBytes), f.size)
	alreadyTrimmed := f.trimmed == from && f.allocated.Load() <= from
	if f.opt.Allocate != Incremental || from == f.size || alreadyTrimmed {
		return nil
	}
	err := f.withFile(func(file *os.File) error { return f.opt.Disk.PunchHole(file, from, f.size-from) })
	if err != nil && !errors.Is(err, errors.ErrUnsupported) && !fsutil.IsDiskFull(err) {
		return fmt.Errorf("free the blocks of %s after byte %d: %w", f.Path(), from, err)
	}
	f.trimmed = from
	f.allocated.Store(min(f.allocated.Load(), from))
	return nil
}
