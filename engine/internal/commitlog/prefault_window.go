package commitlog

import (
	"errors"
	"iter"
	"sync/atomic"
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

// A window is the background service that prepares the pages just ahead of the writer. It populates
// (prefaults) them, so that appends do not take page faults. Populated pages are dirty, so the kernel
// writes them to the disk if the writer does not reach them soon. The window's size therefore follows
// the write rate. A bulk load gets no pages; see bulkWriter.
//
// With Options.CreateFolios, the window also takes the place of the kernel's read-ahead.
// That would create folios of up to 2 MiB, each of which a flush writes as a whole.
//
//	        writer        populatedTo     writer+sizeBytes
//	─────────┼─────────────────┼────────────────┼──────
//	 written │    populated    │   next steps   │
type window struct {
	log          *Log
	writer       writeRate
	smallAppends writeRate // the same, without the appends that suit a bulk load

	sizeBytes int64 // how far ahead of the writer to populate
	// stepBytes is how much the window advances at a time. It is a power of two from folioBytes to
	// StrideBytes. The appends read it, and wake the window once for each step.
	stepBytes atomic.Int64

	// These are log offsets.
	populatedTo int64
	requestedTo int64 // end of the pages that were cached in any way
	failedTo    int64 // end of the last file in which populating has failed
	flushed     int64 // Log.Flushed at the last Step
}

// Name implements service.Service.
func (w *window) Name() string { return "window" }

// Step adapts the window's size to the write rate. It then prefaults at most stepBytes, and returns
// the number of bytes prefaulted. The next call continues at w.populatedTo.
func (w *window) Step(now time.Time) (int, error) {
	tail := w.log.files.Last()
	if tail == nil || !tail.Opened() { // a read-only log can end in a missing file
		w.writer.seenAt = now // the write rate is measured from here
		return 0, nil
	}
	writerPos := w.log.appendPosition(tail)
	writer := tail.Base() + writerPos
	w.resizeForWriter(writer, now)
	// Forget the pages that a much larger window has left. The kernel may clean them before the writer
	// arrives, and they would then fault again.
	w.populatedTo = max(min(w.populatedTo, writer+2*w.sizeBytes), writer, w.failedTo)
	if w.detectBulkLoad(now) {
		return 0, nil
	}
	if w.sizeBytes < 2*folioBytes {
		w.requestCleanPages(tail, writerPos)
		return 0, nil
	}
	w.undoWriteProtection(tail, writerPos)
	return int(w.populateNextStep()), nil
}

// resizeForWriter updates the write rate for a writer that has reached the given log offset. From
// that rate it sets w.sizeBytes and w.stepBytes.
func (w *window) resizeForWriter(writerOffset int64, now time.Time) {
	if w.writer.seenAt.IsZero() { // the first call
		w.writer = writeRate{offset: writerOffset, seenAt: now}
		w.smallAppends = w.writer
	}
	w.writer.observe(writerOffset, now)
	var limitBytes int64
	if w.writer.bytesPerSecond >= idleRate {
		diskLimitBytes := segment.MaxReserveBytes(w.log.files.Dir()) // dirty pages take disk space
		limitBytes = min(w.log.opt.PopulateWindowBytes, diskLimitBytes)
	}
	expectedBytes := int64(w.writer.bytesPerSecond * windowTime.Seconds())
	stepBytes := int64(StrideBytes)
	for stepBytes > folioBytes && 2*stepBytes > min(expectedBytes, limitBytes) && !w.log.opt.hugePages() {
		stepBytes /= 2
	}
	w.stepBytes.Store(stepBytes)
	w.sizeBytes = min(expectedBytes+2*stepBytes, limitBytes) // the writer's step and the next are the minimum
}

// requestCleanPages caches some pages ahead of a writer whose window is closed. They are never written
// back, and spare a trickle and the start of a burst a major fault for each page.
func (w *window) requestCleanPages(tail *segment.File, writerPos int64) {
	end := min(roundUpToFolio(writerPos)+folioBytes, tail.Size())
	if w.log.folios != nil && tail.Base()+end > w.requestedTo {
		tail.StartLoading(writerPos, end)
		w.requestedTo = tail.Base() + end
	}
}

// undoWriteProtection prefaults the rest of the writer's folio again after a flush, which may have
// write-protected it. For a slow writer, those faults would be a large share of the appends.
func (w *window) undoWriteProtection(tail *segment.File, writerPos int64) {
	if flushed := w.log.Flushed(); flushed != w.flushed && tail.End() > w.failedTo {
		w.flushed = flushed
		end := min(roundUpToFolio(writerPos), tail.Size())
		_ = tail.WithRegion(func(r mmap.Region) error { // a failure only costs a fault
			return r.Populate(writerPos, end-writerPos, mmap.PopulateWrite)
		})
	}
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

// populateNextStep prefaults the pages from w.populatedTo to the next multiple of stepBytes in their
// file, and advances that offset. It does nothing if they end beyond the window.
func (w *window) populateNextStep() (populatedBytes int64) {
	f := w.findFile(w.populatedTo)
	if f == nil {
		return 0
	}
	stepBytes, pos := w.stepBytes.Load(), w.populatedTo-f.Base()
	end := min(pos-pos%stepBytes+stepBytes, f.Size())
	if f.Base()+end > w.writer.offset+w.sizeBytes {
		return 0
	}
	// A stride gets no huge page if the writer has put small pages in it.
	expectHugePage := w.log.opt.hugePages() && w.populatedTo > w.writer.offset
	_ = f.WithRegion(func(r mmap.Region) error { // fails only if the file is closed
		for piecePos, pieceLen := range w.pacedPieces(f, pos, end-pos) {
			prefault := func() bool { return w.populate(f, r, piecePos, pieceLen) }
			if !w.log.opt.Files.OptionalCalls.CheckHugePages(expectHugePage, pieceLen, prefault) {
				w.failedTo = f.End() // give up on the rest of this file
				return nil
			}
		}
		populatedBytes = end - pos
		return nil
	})
	w.populatedTo += populatedBytes
	w.requestedTo = max(w.requestedTo, w.populatedTo)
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
	cached := false // if so, the appends take only minor faults even without prefaulting
	if l.folios != nil && w.writer.slow() {
		f.StartLoading(pos, pos+n) // in single pages, because each flush writes a whole folio
		cached = true
	} else if l.folios != nil {
		cached = l.folios.create(f, pos, n) == nil // otherwise the next call creates single pages
	}
	err := r.Populate(pos, n, mmap.PopulateWrite)
	l.opt.Files.OptionalCalls.RecordCheck(optional.Prefaulting, err)
	populated := l.opt.Files.OptionalCalls.Record("populate", err, "appends take page faults")
	return populated || cached && errors.Is(err, errors.ErrUnsupported)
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
	wellAheadBytes := max(w.stepBytes.Load(), w.sizeBytes/3)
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
