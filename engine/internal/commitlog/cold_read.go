package commitlog

import (
	"errors"

	"commitlab/engine/internal/blockcache"
	"commitlab/engine/internal/segment"
	"commitlab/engine/message"
	"commitlab/engine/mmap"
)

// wholePages returns the number of bytes from pos to the end of the last page of a record of the
// given size, but at most limit. It always covers the record's header.
func wholePages(pos, size, limit int64) int64 {
	const headerBytes = message.BlankBytes // size and magic, with which every record starts
	end := pos + max(size, headerBytes)
	pageEnd := (end + pageBytes - 1) &^ (pageBytes - 1)
	return min(pageEnd-pos, limit)
}

// IsOld reports whether the record at a log offset is more than ColdAfterBytes before the end.
func (l *Log) IsOld(offset int64) bool { return l.Committed()-offset > l.opt.ColdAfterBytes }

// MayBeUncached reports whether the record at a log offset is old, was written before Open, or is
// among pages that the kernel was seen to evict. All other records are taken to be in the page cache.
func (l *Log) MayBeUncached(offset int64) bool { return offset < l.recentFrom() }

// recentFrom returns the log offset from which MayBeUncached is false.
func (l *Log) recentFrom() int64 {
	return max(l.Committed()-l.opt.ColdAfterBytes, l.assumeCachedFrom.Load())
}

// ShouldGather reports whether the record at a log offset and those after it should be read with
// Gather, unless they are Cached.
func (l *Log) ShouldGather(offset int64) bool {
	return l.readsDirectly.Load() && l.MayBeUncached(offset)
}

// Cached asks the kernel whether the first page of the record at a log offset is in the page cache.
func (l *Log) Cached(offset int64) bool {
	f := l.files.Find(offset)
	return f != nil && isResident(f, offset-f.Base(), 1)
}

// isResident reports whether [pos, pos+n) of f is known to be in the page cache.
func isResident(f *segment.File, pos, n int64) bool {
	resident, _ := f.Resident(pos, n)
	return resident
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

// maxHintBytes limits how much of a size hint is believed before the record's header has been read.
const maxHintBytes = 64 << 10

// coldView returns a view of at most readableBytes that starts with the record at byte pos of f. It
// is for records that may be missing from the page cache, and asks the kernel each time. A cached
// record is used in place, and any other is read from the disk.
//
// The record is then in memory, and so is the rest of its last page.
func (l *Log) coldView(f *segment.File, pos, sizeHint, readableBytes int64) (segment.View, error) {
	if l.readsDirectly.Load() {
		f.DisableReadAhead() // a page fault must not bring the following pages into the page cache
	}
	askedBytes := wholePages(pos, min(sizeHint, maxHintBytes), readableBytes)
	if !isResident(f, pos, askedBytes) {
		return l.uncachedView(f, pos, sizeHint, readableBytes)
	}
	view, err := f.View(pos, readableBytes)
	if err != nil {
		return segment.View{}, err
	}
	size := statedSize(&view, readableBytes)
	if size > askedBytes && !isResident(f, pos+askedBytes, size-askedBytes) {
		view.Release()
		return l.uncachedView(f, pos, size, readableBytes)
	}
	return view, nil
}

// uncachedView returns a view of the record at byte pos of f, which is not in the page cache. It
// tries the block cache, and then a direct read. If that fails, it loads the record through the
// mapping.
func (l *Log) uncachedView(f *segment.File, pos, sizeHint, readableBytes int64) (segment.View, error) {
	if !l.readsDirectly.Load() {
		return l.populatedView(f, pos, readableBytes)
	}
	if record := l.blockCache.ReadCached(f.Base()+pos, recordSize); record != nil {
		return segment.HeapView(record), nil
	}
	record, err := l.blockCache.ReadUncached(f, pos, sizeHint, readableBytes, recordSize)
	switch {
	case err == nil:
		return segment.HeapView(record), nil
	case errors.Is(err, segment.ErrClosed):
		return segment.View{}, err
	case errors.Is(err, segment.ErrStillWritten): // the record is at the very end of the log
		return l.populatedView(f, pos, readableBytes)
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
	probeBytes := wholePages(pos, 0, readableBytes)
	loaded := l.loadPages(f, pos, probeBytes)
	if !loaded {
		return view, nil
	}
	if size := statedSize(&view, readableBytes); size > probeBytes {
		f.StartLoading(pos+probeBytes, pos+size) // in large requests, even without read-ahead
		l.loadPages(f, pos+probeBytes, size-probeBytes)
	}
	return view, nil
}

// loadPages reads [pos, pos+n) of f into the page cache, and reports whether it succeeded.
func (l *Log) loadPages(f *segment.File, pos, n int64) bool {
	err := f.LoadPages(pos, n)
	return l.opt.Files.OptionalCalls.Record("populate cold record", err, "readers take page faults")
}

// statedSize returns the size field of the record at the start of view, without validating the
// record. It returns 0 if the size exceeds limit, or after a memory fault. The caller meets the same
// fault when it decodes the record.
func statedSize(view *segment.View, limit int64) int64 {
	var fault error
	defer mmap.Recover(&fault, mmap.GuardFaults())
	if size, _ := message.PeekHeader(view.Bytes()); size <= limit {
		return size
	}
	return 0
}
