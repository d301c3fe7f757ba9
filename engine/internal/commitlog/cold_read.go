package commitlog

import (
	"errors"

	"commitlab/engine/internal/blockcache"
	"commitlab/engine/internal/segment"
	"commitlab/engine/message"
	"commitlab/engine/mmap"
)

// firstReadBytes returns the length of the first read for an uncached record whose size is not yet
// known. The read extends to the end of the page that holds the record's header. A longer record
// needs a second read.
func firstReadBytes(pos, readableBytes int64) int64 {
	const headerBytes = message.BlankBytes // size and magic, with which every record starts
	n := pageBytes - pos%pageBytes
	if n < headerBytes { // the header continues on the next page
		n += pageBytes
	}
	return min(n, readableBytes)
}

// IsOld reports whether the record at a log offset has probably left the page cache.
func (l *Log) IsOld(offset int64) bool {
	return l.Committed()-offset > l.opt.ColdAfterBytes || offset < l.droppedOffset.Load()
}

// ShouldGather reports whether the record at a log offset and those after it should be read with
// Gather.
func (l *Log) ShouldGather(offset int64) bool {
	return l.readsDirectly.Load() && l.IsOld(offset)
}

// Gather reads old records of one queue with direct I/O, in few disk requests. It appends their
// bytes to copies, and points each item's Bytes at its copy. It returns the extended buffer and the
// number of records to consume now. See blockcache.Cache.Gather for the details.
//
// The copies are not verified. The caller must leave out the records in ranges that recovery
// skipped.
func (l *Log) Gather(
	queue any, consumer blockcache.Consumer, records []blockcache.Item, maxFromDisk int, copies []byte,
) (_ []byte, n int) {
	return l.blockCache.Gather(queue, consumer, records, maxFromDisk, copies)
}

// coldView returns a view of at most readableBytes that starts with the record at byte pos of f.
// It is for records that may be missing from the page cache:
//
//   - An old record is read with direct I/O, if that is available.
//   - A recent record that seems to be cached is used in place.
//   - Any other record is first loaded into the page cache.
//
// The record is then in memory. So are the first residentBytes of the view, which may include
// further records.
func (l *Log) coldView(
	f *segment.File, pos, sizeHint, readableBytes int64, isOld bool,
) (view segment.View, residentBytes int64, err error) {
	if isOld && l.readsDirectly.Load() {
		view, err = l.directView(f, pos, sizeHint, readableBytes)
		return view, 0, err
	}
	if !isOld && f.ProbablyResident(pos) {
		view, err = f.View(pos, readableBytes)
		residentBytes = segment.ResidencyBytes - pos%segment.ResidencyBytes // the rest of the checked range
		return view, residentBytes, err
	}
	view, err = l.populatedView(f, pos, readableBytes)
	return view, 0, err
}

// directView returns a view of the record at byte pos of f, and avoids adding it to the page cache.
// It tries the block cache, then pages that are already in the page cache, and then a direct read.
// If the direct read fails, it loads the record through the mapping.
func (l *Log) directView(f *segment.File, pos, sizeHint, readableBytes int64) (segment.View, error) {
	if record := l.blockCache.ReadCached(f.Base()+pos, recordSize); record != nil {
		return segment.HeapView(record), nil
	}
	f.DisableReadAhead() // a page fault must not bring the following pages into the page cache
	// If Resident returns an error, the page counts as uncached.
	if resident, _ := f.Resident(pos, min(pageBytes, readableBytes)); resident {
		return f.View(pos, readableBytes)
	}
	record, err := l.blockCache.ReadUncached(f, pos, sizeHint, readableBytes, recordSize)
	switch {
	case err == nil:
		return segment.HeapView(record), nil
	case errors.Is(err, segment.ErrClosed):
		return segment.View{}, err
	case errors.Is(err, segment.ErrStillWritten): // such pages are in the page cache
		return f.View(pos, readableBytes)
	case errors.Is(err, errors.ErrUnsupported):
		l.readsDirectly.Store(false)
	}
	// Fall back to the mapping, which works even if the process is out of descriptors. This hides
	// no disk error, because reading the mapping then fails too.
	l.opt.Files.OptionalCalls.Record("direct read", err, "old records are read through the page cache")
	return l.populatedView(f, pos, readableBytes)
}

// recordSize returns the size field of the record at the start of b, or 0 if none starts there
// or the field is far too large.
func recordSize(b []byte) int64 {
	size, magic := message.PeekHeader(b)
	isRecord := magic == message.MagicV1 || magic == message.MagicV2
	if !isRecord || size > message.SizeLimit(b) {
		return 0
	}
	return size
}

// populatedView loads the pages of the record at pos and returns a view of the mapping. It loads
// the header first, to learn the record's size. If loading fails, the caller faults the pages in as
// usual.
func (l *Log) populatedView(f *segment.File, pos, readableBytes int64) (segment.View, error) {
	view, err := f.View(pos, readableBytes)
	if err != nil {
		return segment.View{}, err
	}
	probeBytes := firstReadBytes(pos, readableBytes)
	loaded := l.loadPages(f, pos, probeBytes)
	if !loaded {
		return view, nil
	}
	size, err := statedSize(&view, readableBytes)
	if err != nil {
		return view, nil // the caller meets the same memory fault when it decodes the record
	}
	if size > probeBytes {
		l.loadPages(f, pos+probeBytes, size-probeBytes)
	}
	return view, nil
}

// loadPages reads [pos, pos+n) of f into the page cache, and reports whether it succeeded.
func (l *Log) loadPages(f *segment.File, pos, n int64) bool {
	err := f.LoadPages(pos, n)
	return l.opt.Files.OptionalCalls.Record("populate cold record", err, "readers take page faults")
}

// statedSize returns the size field of the record at the start of view, or 0 if it exceeds limit.
// It does not validate the record, and fails only on a memory fault.
func statedSize(view *segment.View, limit int64) (size int64, err error) {
	defer mmap.Recover(&err, mmap.GuardFaults())
	size, _ = message.PeekHeader(view.Bytes())
	if size > limit {
		return 0, nil
	}
	return size, nil
}
