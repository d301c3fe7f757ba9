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
	stride := tail.base + wrote&^(StrideBytes-1) // the one that contains the writer
	w.follow(tail.base+wrote, now)
	w.ahead = max(w.ahead, stride)
	if w.advise(tail) {
		// Small pages that are prepared at the start of a burst take the place of huge ones.
		w.distance = min(w.distance, 3*StrideBytes)
		w.requestSmall(stride + max(w.distance&^(StrideBytes-1), 2*StrideBytes))
	}
	// The writer and an earlier request may have brought in small pages already.
	n := w.populate(w.pages.huge && w.ahead > stride && w.ahead >= w.requested)
	if w.pages.huge {
		w.pages.hugeTo = max(w.pages.hugeTo, min(w.ahead, w.writer.offset+w.distance), stride+StrideBytes)
	}
	return int(n), nil
}

// follow updates the write rate and the size of the window for a writer at the given log offset.
func (w *Window) follow(offset int64, now time.Time) {
	o := w.queue.opt
	if w.writer.seenAt.IsZero() { // an earlier process may have left huge pages in the page cache
		w.writer = writeRate{offset: offset, seenAt: now}
		w.pages.hugeTo = min(offset+o.PopulateWindowBytes, w.queue.Last().End())
	}
	w.writer.observe(offset, now)
	if w.distance = 0; o.Populate == PopulateWindow && !w.writer.slow() {
		w.distance = min(int64(w.writer.perSecond*windowTime.Seconds())+2*StrideBytes, o.PopulateWindowBytes)
		w.distance = min(w.distance, available(w.queue.dir)/logShare) // dirty pages take disk space
	}
}

// populate prefaults the next stride if it is within the window, and returns its size. huge says that
// it should get a huge page. After a failure, the writer takes the remaining faults of that file itself.
func (w *Window) populate(huge bool) int64 {
	f, o := w.find(w.ahead), w.queue.opt
	if f == nil || w.distance == 0 {
		return 0
	}
	from := w.ahead - f.base
	n := min(StrideBytes, f.size-from)
	if w.ahead+n > w.writer.offset+w.distance || !f.life.hold() {
		return 0
	}
	defer f.life.release()
	for pos, piece := range w.pieces(f, from, n) {
		if !o.Optional.checkHugePages(huge, piece, func() bool { return f.populate(pos, piece, o) }) {
			w.ahead = f.End()
			return 0
		}
	}
	w.ahead += n
	return n
}

// pieces yields n bytes of f, from pos, as positions and lengths. A stride of small pages takes the
// kernel milliseconds, during which a thread that is woken on the same CPU may have to wait. The
// pieces are therefore short and have pauses between them, unless the writer is near, or so slow that
// strides are rare.
func (w *Window) pieces(f *File, pos, n int64) iter.Seq2[int64, int64] {
	const pieceBytes, pause = 128 << 10, 50 * time.Microsecond
	return func(yield func(pos, n int64) bool) {
		for ; n > pieceBytes && !w.pages.huge && !w.writer.slow(); pos, n = pos+pieceBytes, n-pieceBytes {
			if tail := w.queue.Last(); tail == nil || f.base+pos < tail.base+tail.Wrote()+max(StrideBytes, w.distance/3) {
				break
			}
			if !yield(pos, pieceBytes) {
				return
			}
			time.Sleep(pause)
		}
		yield(pos, n)
	}
}

// find returns the file that contains a log offset, even if the writer has not reached it, or nil.
func (w *Window) find(offset int64) *File {
	if f := w.next(); f != nil && f.base <= offset && offset < f.End() {
		return f
	}
	return w.queue.Find(offset)
}

// each calls do for each file's part of the log offsets [from, to), while holding that file.
func (w *Window) each(from, to int64, do func(f *File, pos, n int64)) {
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
