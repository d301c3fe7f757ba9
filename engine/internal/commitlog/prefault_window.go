package commitlog

import (
	"errors"
	"iter"
	"time"

	"commitlab/engine/internal/optional"
	"commitlab/engine/internal/segment"
	"commitlab/engine/mmap"
)

// StrideBytes is the size of a stride, the unit in which the log is prefaulted, written back and
// marked as cold. Strides are aligned within a file. Each therefore covers exactly one huge page,
// which the kernel handles only as a whole.
const StrideBytes = mmap.HugePageBytes

// roundDownToStride rounds a file position down to the start of its stride.
func roundDownToStride(pos int64) int64 { return pos &^ (StrideBytes - 1) }

// windowTime is how long the writer takes to cross the window.
const windowTime = 250 * time.Millisecond

// minWindowBytes covers the writer's stride and the next one.
const minWindowBytes = 2 * StrideBytes

// A window is the background service that prepares the pages just ahead of the writer, as far as
// the write rate justifies it. It populates (prefaults) them, so that appends do not take page
// faults. Populated pages are dirty, so the kernel writes them to the disk if the writer does not
// reach them soon. A slow writer therefore gets only clean pages. A bulk load gets no pages; see
// bulkWriter.
//
// With Options.CreateFolios, the window also takes the place of the kernel's read-ahead.
// That would create folios of up to 2 MiB, each of which a flush writes as a whole.
//
//	        writer        populatedTo     writer+sizeBytes
//	─────────┼─────────────────┼────────────────┼──────
//	 written │    populated    │   next strides   │
type window struct {
	log          *Log
	writer       writeRate
	smallAppends writeRate // the same, without the appends that suit a bulk load

	sizeBytes int64 // how far ahead of the writer to populate
	// These are log offsets.
	populatedTo int64 // end of the populated strides
	requestedTo int64 // end of the small pages that have been requested
}

// Name implements service.Service.
func (w *window) Name() string { return "window" }

// Step prepares the pages in the window, the part of the log just ahead of the writer. It first
// adapts the window's size to the write rate. It then prefaults at most one
// stride, an aligned range of StrideBytes, and returns the number of bytes prefaulted. The next
// call continues at w.populatedTo.
func (w *window) Step(now time.Time) (int, error) {
	tail := w.log.files.Last()
	if tail == nil || !tail.Opened() { // a read-only log can end in a missing file
		w.writer.seenAt = now // the write rate is measured from here
		return 0, nil
	}
	writerPos := w.log.appendPosition(tail)
	writerStrideOffset := tail.Base() + roundDownToStride(writerPos)
	w.resizeForWriter(tail.Base()+writerPos, now)
	w.populatedTo = max(w.populatedTo, writerStrideOffset) // skip what the writer has passed
	if w.detectBulkLoad(now) {
		return 0, nil
	}
	if w.log.folios != nil && w.sizeBytes < minWindowBytes {
		w.requestSmallPages(writerStrideOffset + minWindowBytes)
	}
	// A stride gets no huge page if the writer has put small pages in it.
	expectHugePage := w.log.opt.hugePages() && w.populatedTo > writerStrideOffset
	return int(w.populateNextStride(expectHugePage)), nil
}

// resizeForWriter updates the write rate for a writer that has reached the given log offset. From
// that rate it sets w.sizeBytes, the distance ahead of the writer in which pages are prefaulted.
func (w *window) resizeForWriter(writerOffset int64, now time.Time) {
	if w.writer.seenAt.IsZero() { // the first call
		w.writer = writeRate{offset: writerOffset, seenAt: now}
		w.smallAppends = w.writer
	}
	w.writer.observe(writerOffset, now)
	if w.writer.slow() {
		w.sizeBytes = 0
		return
	}
	// Cover what the writer will append during windowTime, plus a fixed minimum.
	wantedBytes := int64(w.writer.bytesPerSecond*windowTime.Seconds()) + minWindowBytes
	diskLimitBytes := segment.MaxReserveBytes(w.log.files.Dir()) // dirty pages take disk space
	w.sizeBytes = min(wantedBytes, w.log.opt.PopulateWindowBytes, diskLimitBytes)
}

// detectBulkLoad begins or ends a bulk load, and reports whether there is one. The small appends among
// the large ones must be few enough to fault their pages in themselves.
func (w *window) detectBulkLoad(now time.Time) bool {
	bulk := &w.log.bulk
	smallOffset := w.writer.offset - bulk.largeBytes.Load() // too low if there has just been an append
	w.smallAppends.observe(max(smallOffset, w.smallAppends.offset), now)
	isBulkLoad := w.log.folios != nil && w.writer.bytesPerSecond >= minBulkRate && w.smallAppends.slow() && bulk.hurried()
	if !isBulkLoad {
		bulk.from.Store(noBulkLoad)
	} else if !bulk.active() {
		bulk.from.Store(w.populatedTo) // the appends first use up the prefaulted pages
	}
	return isBulkLoad
}

// populateNextStride prefaults the next stride, up to StrideBytes from w.populatedTo, and advances
// that offset. It does nothing if the stride is too far ahead of the writer. With expectHugePage,
// it also records whether the kernel provided a huge page.
func (w *window) populateNextStride(expectHugePage bool) (populatedBytes int64) {
	f := w.findFile(w.populatedTo)
	if f == nil || w.sizeBytes == 0 {
		return 0
	}
	stridePos := w.populatedTo - f.Base()
	strideLen := min(StrideBytes, f.Size()-stridePos)
	if w.populatedTo+strideLen > w.writer.offset+w.sizeBytes {
		return 0
	}
	_ = f.WithRegion(func(r mmap.Region) error { // fails only if the file is closed
		for piecePos, pieceLen := range w.pacedPieces(f, stridePos, strideLen) {
			prefault := func() bool { return w.populate(f, r, piecePos, pieceLen) }
			if !w.log.opt.Files.OptionalCalls.CheckHugePages(expectHugePage, pieceLen, prefault) {
				w.populatedTo = f.End() // give up on the rest of this file
				return nil
			}
		}
		w.populatedTo += strideLen
		populatedBytes = strideLen
		return nil
	})
	return populatedBytes
}

// populate prefaults the pages of [pos, pos+n) for writing, and reports whether it is worth
// continuing. r is the mapping of f.
func (w *window) populate(f *segment.File, r mmap.Region, pos, n int64) bool {
	l := w.log
	if l.opt.hugePages() {
		// Prefault for reading first, so that the kernel keeps using huge pages. It falls back to
		// 4 KiB pages after 100 read-ahead misses, and only a read fault counts as a hit. This was
		// seen on Linux 7.3, but not on 6.18.
		_ = r.Populate(pos, n, mmap.PopulateRead) // the next call reports any failure
	}
	// If no folios are created, the next call creates single pages, or reports the failure.
	hasFolios := l.folios != nil && l.folios.create(f, pos, n) == nil
	err := r.Populate(pos, n, mmap.PopulateWrite)
	l.opt.Files.OptionalCalls.RecordCheck(optional.Prefaulting, err)
	populated := l.opt.Files.OptionalCalls.Record("populate", err, "appends take page faults")
	return populated || hasFolios && errors.Is(err, errors.ErrUnsupported) // the faults are then minor
}

// requestSmallPages asks the kernel to cache clean, single pages ahead of a slow writer, up to the
// log offset endOffset. That is cheaper than a major fault for each page.
func (w *window) requestSmallPages(endOffset int64) {
	w.requestedTo = max(w.requestedTo, w.populatedTo) // skip what is prefaulted
	for w.requestedTo < endOffset {
		f := w.findFile(w.requestedTo)
		if f == nil {
			return
		}
		to := min(endOffset, f.End())
		f.StartLoading(w.requestedTo-f.Base(), to-f.Base())
		w.requestedTo = to
	}
}

// pacedPieces paces the work on the pages in [pos, pos+n) of f, which could otherwise occupy a CPU
// for milliseconds. It yields the position and length of one short piece at a time, and sleeps in
// between so that other threads can run. Once shouldPauseAt is false, it yields all the rest.
func (w *window) pacedPieces(f *segment.File, pos, n int64) iter.Seq2[int64, int64] {
	const (
		pieceBytes = 128 << 10
		pause      = 50 * time.Microsecond
	)
	return func(yield func(pos, n int64) bool) {
		for n > pieceBytes && w.shouldPauseAt(f.Base()+pos) {
			if !yield(pos, pieceBytes) {
				return
			}
			time.Sleep(pause)
			pos += pieceBytes
			n -= pieceBytes
		}
		yield(pos, n)
	}
}

// shouldPauseAt reports whether the pages at a log offset should be prefaulted in short pieces with
// pauses. There is time for pauses only if the offset is well ahead of the writer.
func (w *window) shouldPauseAt(offset int64) bool {
	if w.log.opt.hugePages() { // a huge page cannot be split
		return false
	}
	bytesAheadOfWriter := offset - w.log.Appended()
	wellAheadBytes := max(StrideBytes, w.sizeBytes/3)
	return bytesAheadOfWriter >= wellAheadBytes
}

// findFile returns the file that contains a log offset, even if the writer has not reached it, or
// nil.
func (w *window) findFile(offset int64) *segment.File {
	if f := w.log.prealloc.peekReady(); f != nil && f.Base() <= offset && offset < f.End() {
		return f
	}
	return w.log.files.Find(offset)
}
