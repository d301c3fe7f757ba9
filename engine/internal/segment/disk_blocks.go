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
func RoomForWholeFile(size int64) int64 {
	marginBytes := size / 8
	return size + marginBytes
}

// checkRoom returns ENOSPC if new files are allocated whole and the disk of dir has no room for
// one. Simply trying is not safe: a failing allocation fills the disk for a moment, and consume
// queues that cannot write during that moment are quarantined.
func (o *Options) checkRoom(dir string) error {
	if !o.preparesWholeFile() {
		return nil
	}
	neededBytes := RoomForWholeFile(o.FileBytes)
	freeBytes := freeDiskBytes(dir)
	if freeBytes < neededBytes {
		return fmt.Errorf("%w: %d bytes are free, %d are needed", syscall.ENOSPC, freeBytes, neededBytes)
	}
	return nil
}

// allocationEnd returns the position up to which to allocate blocks when the file must hold end
// bytes. It adds a reserve for later appends, limited to a share of the free disk space.
func (f *File) allocationEnd(end int64) int64 {
	var aheadBytes int64
	switch {
	case f.opt.Allocate == Incremental: // double the allocation, up to a limit
		aheadBytes = min(end, maxAheadBytes)
		if aheadBytes > pageBytes { // a single page is allowed however full the disk is
			aheadBytes = min(aheadBytes, f.freeBytes()/incrementShare)
		}
	case f.opt.preparesWholeFile():
		return f.size
	case f.ZeroFills(): // no reserve, because an append waits while the zeros are written
	default:
		// Reserve as much as the log has stored. A small store then stays small, and on a large
		// disk every file but the first is allocated whole.
		logBytes := f.base + end
		shortOfMinimumBytes := leastReserveBytes - end
		wantedBytes := max(logBytes, shortOfMinimumBytes)
		allowedBytes := f.freeBytes() / logShare
		unwrittenBytes := end - f.Wrote() // these count towards the share too
		aheadBytes = min(wantedBytes, allowedBytes-unwrittenBytes)
	}
	reserveEnd := end + max(aheadBytes, 0)
	return f.opt.roundUpToBlocks(max(reserveEnd, 1)) // at least one block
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

// allocate allocates disk blocks for [pos, end) through the given descriptor. It uses fallocate if
// possible, and otherwise writes zeros; see ZeroFills.
func (f *File) allocate(file *os.File, pos, end int64) error {
	if f.gapTooLarge(file, pos) {
		f.zeroFills.Store(true)
	}
	// This call does nothing if ZeroFills is set, and sets it if fallocate is unsupported.
	if err := f.fallocate(file, end); err != nil {
		return err
	}
	if !f.ZeroFills() { // fallocate has done the work
		return nil
	}
	writeAt := func(p []byte, at int64) error { return f.opt.Disk.WriteAt(file, p, at) }
	return f.extendAllocation(file, end, func(to int64) error {
		from := max(pos, f.allocated.Load())
		return writeZeros(from, to, writeAt)
	})
}

// gapTooLarge reports whether allocating the holes before byte pos of an Incremental file would
// take too much of the free disk space.
func (f *File) gapTooLarge(file *os.File, pos int64) bool {
	if f.opt.Allocate != Incremental {
		return false
	}
	if gapBytes := pos - f.allocated.Load(); gapBytes <= maxAheadBytes {
		return false
	}
	occupiedBytes, err := fsutil.AllocatedBytes(file)
	if err != nil {
		return false // the size of the holes is unknown
	}
	holeBytes := pos - occupiedBytes
	return holeBytes > f.freeBytes()/gapShare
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

// fallocate reserves blocks for at least the first end bytes without writing them. If the file
// system does not support the call, fallocate switches the file to ZeroFills and returns nil. It
// does nothing for a file that is already in that mode.
func (f *File) fallocate(file *os.File, end int64) error {
	if f.ZeroFills() {
		return nil
	}
	o := f.opt
	err := f.extendAllocation(file, end, func(to int64) error { return o.Disk.Fallocate(file, to) })
	creating := end == 0 // a new file asks only for its reserve
	if o.Allocate == Fallocate && creating {
		// Records the outcome, once per file.
		o.Optional.checkReserved(file, f.allocated.Load(), err)
	}
	if errors.Is(err, errors.ErrUnsupported) {
		o.Optional.Record("fallocate", err, "files are filled with zeros as they grow")
		f.zeroFills.Store(true)
		return nil
	}
	return err
}

// extendAllocation calls allocateTo to allocate the first end bytes plus a reserve, and records the
// new allocated position. If the disk is full, it tries again without the reserve.
func (f *File) extendAllocation(file *os.File, end int64, allocateTo func(int64) error) error {
	// Check first, because allocating would extend a truncated file and hide the loss.
	if err := f.checkLength(file); err != nil {
		return err
	}
	targetEnd := f.allocationEnd(end)
	err := allocateTo(targetEnd)
	minEnd := f.opt.roundUpToBlocks(end)
	canAskForLess := 0 < minEnd && minEnd < targetEnd // minEnd is 0 for a new file
	if fsutil.IsDiskFull(err) && canAskForLess {
		targetEnd = minEnd
		err = allocateTo(targetEnd)
	}
	if err != nil {
		return fmt.Errorf("allocate blocks of %s up to byte %d: %w", f.Path(), targetEnd, err)
	}
	// A concurrent call may have allocated more. Lowering its position only repeats some work.
	f.allocated.Store(targetEnd)
	return nil
}

// allocateAhead reserves more blocks for a log file whose reserve is running low. It reports
// whether it is time to create the next file, even if the reservation fails. It may run
// concurrently with an append.
func (f *File) allocateAhead() (nextFileDue bool, err error) {
	allocatedPos, writerPos := f.allocated.Load(), f.Wrote()
	reserveBytes := allocatedPos - writerPos
	logBytes := f.base + writerPos
	// The reserve grows when the log has caught up with it in size. It does not grow while it takes
	// more than half of the disk space that allocationEnd allows.
	needsMore := allocatedPos < f.size && reserveBytes <= logBytes
	if needsMore && 2*reserveBytes <= f.freeBytes()/logShare {
		// fallocate adds a new reserve after the position that it is given.
		growReserve := func(file *os.File) error { return f.fallocate(file, max(allocatedPos, writerPos)) }
		err = f.whileMapped(func() error { return f.withFile(growReserve) })
	}
	fullyAllocated := f.allocated.Load() == f.size
	halfZeroFilled := f.ZeroFills() && 2*writerPos >= f.size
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
	alreadyTrimmed := f.trimmedFrom == from && f.allocated.Load() <= from
	if f.opt.Allocate != Incremental || from == f.size || alreadyTrimmed {
		return nil
	}
	err := f.withFile(func(file *os.File) error { return f.opt.Disk.PunchHole(file, from, f.size-from) })
	cannotPunch := errors.Is(err, errors.ErrUnsupported) || fsutil.IsDiskFull(err)
	if err != nil && !cannotPunch {
		return fmt.Errorf("free the blocks of %s after byte %d: %w", f.Path(), from, err)
	}
	f.trimmedFrom = from
	f.allocated.Store(min(f.allocated.Load(), from))
	return nil
}
