package commitlog

import (
	"errors"

	"commitlab/engine/internal/blockcache"
	"commitlab/engine/internal/segment"
	"commitlab/engine/message"
	"commitlab/engine/mmap"
)

// coldProbe returns the length of the first read for an uncached record whose size is not yet
// known. The read extends to the end of the page that holds the record's header. A longer record
// needs a second read.
func coldProbe(pos, readable int64) int64 {
	n := pageBytes - pos%pageBytes
	if n < message.BlankBytes { // the header continues on the next page
		n += pageBytes
	}
	return min(n, readable)
}

// IsOld reports whether the record at a log offset has probably left the page cache.
func (l *Log) IsOld(offset int64) bool {
	return l.Committed()-offset > l.opt.ColdAfterBytes || offset < l.dropped.Load()
}

// Gathers reports whether the record at a log offset and those after it should be read with Gather.
func (l *Log) Gathers(offset int64) bool {
	return l.readsDirectly.Load() && l.IsOld(offset)
}

// Gather reads old records of a queue together; see blockcache.Cache.Gather. The copies are not
// verified, and the caller must leave out the records in skipped ranges.
func (l *Log) Gather(
	queue any, consumer blockcache.Consumer, records []blockcache.Item, fromDisk int, copies []byte,
) (_ []byte, n int) {
	return l.blocks.Gather(queue, consumer, records, fromDisk, copies)
}

// coldView returns a view that starts with the record at byte pos of f, and covers at most the
// given number of readable bytes. The record may be missing from the page cache, because it is old
// or was written before the log was opened. The record and the first inMemory bytes of the view can
// be read without waiting for the disk.
func (l *Log) coldView(
	f *segment.File, pos, likely, readable int64, old bool,
) (view segment.View, inMemory int64, err error) {
	if old && l.readsDirectly.Load() {
		view, err = l.directView(f, pos, likely, readable)
		return view, 0, err
	}
	if !old && f.ProbablyResident(pos) {
		view, err = f.View(pos, readable)
		return view, segment.ResidencyBytes - pos%segment.ResidencyBytes, err
	}
	view, err = l.populatedView(f, pos, readable)
	return view, 0, err
}

// directView is like coldView, but does not bring the record into the page cache.
func (l *Log) directView(f *segment.File, pos, likely, readable int64) (segment.View, error) {
	if record := l.blocks.Cached(f.Base()+pos, recordSize); record != nil {
		return segment.HeapView(record), nil
	}
	f.EndReadAhead()
	if resident, _ := f.Resident(pos, min(pageBytes, readable)); resident {
		return f.View(pos, readable)
	}
	record, err := l.blocks.Copy(f, pos, likely, readable, recordSize)
	switch {
	case err == nil, errors.Is(err, segment.ErrClosed):
		return segment.HeapView(record), err
	case errors.Is(err, segment.ErrStillWritten):
		return f.View(pos, readable)
	case errors.Is(err, errors.ErrUnsupported):
		l.readsDirectly.Store(false)
	}
	// The mapping needs no descriptor. If the disk has failed, reading it fails too.
	l.opt.Files.Optional.Record("direct read", err, "old records are read through the page cache")
	return l.populatedView(f, pos, readable)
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

// populatedView loads the pages of the record at pos and returns a view of the mapping. If they
// cannot be loaded, the caller faults them in as usual.
func (l *Log) populatedView(f *segment.File, pos, readable int64) (segment.View, error) {
	view, err := f.View(pos, readable)
	if err != nil {
		return segment.View{}, err
	}
	probe := coldProbe(pos, readable)
	loaded := l.loadPages(f, pos, probe)
	if !loaded {
		return view, nil
	}
	if size, err := statedSize(&view, readable); err == nil && size > probe {
		l.loadPages(f, pos+probe, size-probe)
	}
	return view, nil
}

// loadPages reads [pos, pos+n) of f into the page cache, and reports whether it succeeded.
func (l *Log) loadPages(f *segment.File, pos, n int64) bool {
	err := f.LoadPages(pos, n)
	return l.opt.Files.Optional.Record("populate cold record", err, "readers take page faults")
}

// statedSize returns the size field of the record at the start of view, or 0 if it exceeds limit.
// It does not validate the record, and fails only on a memory fault.
func statedSize(view *segment.View, limit int64) (size int64, err error) {
	defer mmap.Recover(&err, mmap.GuardFaults())
	if n, _ := message.PeekHeader(view.Bytes()); n <= limit {
		size = n
	}
	return size, nil
}
