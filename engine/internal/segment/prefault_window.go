package segment

import (
	"iter"
	"time"
)

// StrideBytes is the number of bytes prefaulted ahead of the writer in one step. The
// prefaulting service is woken each time that many bytes have been appended. The ranges are aligned
// to this size within a file, so each covers exactly one huge page.
const StrideBytes = 2 << 20

// windowTime is how long the writer takes to cross the window.
const windowTime = 250 * time.Millisecond

const (
	// leastWindowBytes covers the writer's stride and the next one.
	leastWindowBytes = 2 * StrideBytes
	// smallWindowBytes limits the window while the writer is too slow for huge pages. Small pages
	// that are prepared at the start of a burst take the place of huge ones.
	smallWindowBytes = 3 * StrideBytes
)

// A Window is the background service that prepares the pages just ahead of the writer, as far as
// the write rate justifies it. It populates (prefaults) them, so that appends do not take page
// faults, and it chooses their size. Populated pages are dirty, so the kernel writes them to the
// disk if the writer does not reach them soon. A slow writer therefore gets none.
//
//	        writer           ahead        writer+distance
//	─────────┼─────────────────┼────────────────┼──────
//	 written │    populated    │   next strides   │
type Window struct {
	queue  *Queue
	next   func() *File // returns the file after the last one of queue, or nil
	writer writeRate
	pages  pageSize

	bypassed writeRate // belongs to the writer; see Bypass

	distance int64 // how far ahead of the writer to populate
	// These are log offsets.
	ahead     int64 // end of the populated strides
	advised   int64 // end of the files that have the advice for writing
	requested int64 // end of the small pages that have been requested
}

// NewWindow returns a Window for a queue that is flushed at the given interval. It continues into
// the file that p has ready.
func NewWindow(queue *Queue, p *Prealloc, flushEvery time.Duration) *Window {
	return &Window{queue: queue, next: p.peek, pages: pageSize{flushEvery: flushEvery}}
}

// Name implements service.Service.
func (w *Window) Name() string { return "window" }

// Step adapts the window to the write rate. It then populates up to StrideBytes ahead of the
// writer and returns the number of bytes populated.
func (w *Window) Step(now time.Time) (int, error) {
	tail := w.queue.Last()
	if tail == nil || !tail.Opened() { // a read-only log can end in a missing file
		w.writer.seenAt = now
		return 0, nil
	}
	wrote := tail.Wrote()
	writerStride := tail.base + alignDown(wrote, StrideBytes)
	w.follow(tail.base+wrote, now)
	w.ahead = max(w.ahead, writerStride)
	smallPages := w.advise(tail)
	if smallPages {
		w.distance = min(w.distance, smallWindowBytes)
		w.requestSmall(writerStride + max(alignDown(w.distance, StrideBytes), leastWindowBytes))
	}
	// The writer and an earlier request may have brought in small pages already.
	expectHugePage := w.pages.huge && w.ahead > writerStride && w.ahead >= w.requested
	n := w.populate(expectHugePage)
	if w.pages.huge {
		populatedTo := min(w.ahead, w.end())
		w.pages.hugeTo = max(w.pages.hugeTo, populatedTo, writerStride+StrideBytes)
	}
	return int(n), nil
}

// end returns the log offset at which the window ends.
func (w *Window) end() int64 { return w.writer.offset + w.distance }

// follow updates the write rate and the size of the window for a writer at the given log offset.
func (w *Window) follow(offset int64, now time.Time) {
	o := w.queue.opt
	if w.writer.seenAt.IsZero() { // an earlier process may have left huge pages in the page cache
		w.writer = writeRate{offset: offset, seenAt: now}
		w.pages.hugeTo = min(offset+o.PopulateWindowBytes, w.queue.Last().End())
	}
	w.writer.observe(offset, now)
	if o.Populate != PopulateWindow || w.writer.slow() {
		w.distance = 0
		return
	}
	wanted := int64(w.writer.perSecond*windowTime.Seconds()) + leastWindowBytes
	diskAllows := freeDiskBytes(w.queue.dir) / logShare // dirty pages take disk space
	w.distance = min(wanted, o.PopulateWindowBytes, diskAllows)
}

// populate prefaults the next stride if it is within the window, and returns its size. huge says
// that it should get a huge page. After a failure, the writer takes the remaining faults of that
// file itself.
func (w *Window) populate(huge bool) int64 {
	o := w.queue.opt
	f := w.find(w.ahead)
	if f == nil || w.distance == 0 {
		return 0
	}
	from := w.ahead - f.base
	n := min(StrideBytes, f.size-from)
	if w.ahead+n > w.end() {
		return 0
	}
	if !f.life.hold() {
		return 0
	}
	defer f.life.release()
	for pos, piece := range w.pieces(f, from, n) {
		populated := o.Optional.checkHugePages(huge, piece, func() bool { return f.populate(pos, piece, o) })
		if !populated {
			w.ahead = f.End()
			return 0
		}
	}
	w.ahead += n
	return n
}

// pieces yields n bytes of f, from pos, as positions and lengths. A stride of small pages takes the
// kernel milliseconds, during which a thread that is woken on the same CPU may have to wait. The
// pieces are therefore short and have pauses between them, unless the writer is near, or so slow
// that strides are rare.
func (w *Window) pieces(f *File, pos, n int64) iter.Seq2[int64, int64] {
	const (
		pieceBytes = 128 << 10
		pause      = 50 * time.Microsecond
	)
	return func(yield func(pos, n int64) bool) {
		for n > pieceBytes && w.pausesAt(f.base+pos) {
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

// pausesAt reports whether the pages at a log offset should be prepared in short pieces.
func (w *Window) pausesAt(offset int64) bool {
	if w.pages.huge || w.writer.slow() {
		return false
	}
	tail := w.queue.Last()
	if tail == nil {
		return false
	}
	lead := offset - (tail.base + tail.Wrote())
	return lead >= max(StrideBytes, w.distance/3)
}

// find returns the file that contains a log offset, even if the writer has not reached it, or nil.
func (w *Window) find(offset int64) *File {
	if f := w.next(); f != nil && f.base <= offset && offset < f.End() {
		return f
	}
	return w.queue.Find(offset)
}

// eachFile calls do for each file's part of the log offsets [from, to), while holding that file.
func (w *Window) eachFile(from, to int64, do func(f *File, pos, n int64)) {
	for from < to {
		f := w.find(from)
		if f == nil || !f.life.hold() {
			return
		}
		do(f, from-f.base, min(to, f.End())-from)
		f.life.release()
		from = f.End()
	}
}
