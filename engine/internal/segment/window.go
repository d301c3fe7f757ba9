package segment

import (
	"math"
	"sync"
	"sync/atomic"
	"time"
)

// StrideBytes is the number of bytes prefaulted ahead of the writer by one system call. The
// prefaulting service is woken each time that many bytes have been appended. The ranges are aligned
// to this size within a file, so each covers exactly one huge page.
const StrideBytes = 2 << 20

const (
	// windowTime is how long the writer takes to cross the window.
	windowTime = 250 * time.Millisecond
	// averageTime is the time constant of the write rate's moving average. A short burst then causes
	// at most twice its size to be prepared.
	averageTime = windowTime / 2
	// leastRate is the lowest write rate, in bytes per second, that gets a window. The smallest window
	// of two strides then lasts a second.
	leastRate = 2 * StrideBytes
	// A flush writes all of the huge page that the writer is in, and the next flush writes it again.
	// Huge pages are used once a flush covers hugePagesOn of them, which makes that a tenth of the
	// writes, and until it covers less than hugePagesOff.
	hugePagesOn, hugePagesOff = 10, 8
)

// A Window is the background service that prepares the pages just ahead of the writer, as far as
// the write rate justifies it. It populates (prefaults) them, so that appends do not take page
// faults, and it chooses their size. Populated pages are dirty, so the kernel writes them to the
// disk if the writer does not reach them soon. A slow writer therefore gets none.
//
// Two threads may call Step concurrently, each populating a different range, because one thread
// cannot keep up when CPUs are contended and page allocation is slow.
//
//	        writer           ahead        writer+distance
//	─────────┼─────────────────┼────────────────┼──────
//	 written │    populated    │   next strides   │
type Window struct {
	queue      *Queue
	next       func() *File // returns the file after the last one of queue, or nil
	flushEvery time.Duration

	// mu guards the following fields. All positions are log offsets.
	mu        sync.Mutex
	writer    int64     // as of seenAt
	seenAt    time.Time // zero before the first Step
	rate      float64   // bytes appended per second, as a moving average
	distance  int64     // how far ahead of the writer to populate
	ahead     int64     // end of the strides that have been claimed
	huge      bool      // new pages are huge
	advised   int64     // end of the files that have the advice for writing, according to huge
	hugeTo    int64     // end of the pages that may be huge
	requested int64     // end of the small pages that have been requested

	lowAt     atomic.Int64 // log offset past which less than half of the window is left
	bypassTo  atomic.Int64 // see Bypass
	populated atomic.Int64 // total bytes populated
	overtaken atomic.Int64 // total bytes written before they were populated
}

// NewWindow returns a Window for a queue that is flushed at the given interval. It continues into
// the file that p has ready.
func NewWindow(queue *Queue, p *Prealloc, flushEvery time.Duration) *Window {
	return &Window{queue: queue, next: p.peek, flushEvery: flushEvery}
}

// Name implements service.Service.
func (w *Window) Name() string { return "window" }

// Populated returns the total number of bytes that have been prefaulted ahead of the writer.
func (w *Window) Populated() int64 { return w.populated.Load() }

// Overtaken returns the total number of bytes that the writer appended to pages that should have
// been prefaulted, but were not yet.
func (w *Window) Overtaken() int64 { return w.overtaken.Load() }

// Low reports whether prefaulting is falling behind a writer at the given log offset. That is the
// case if less than half of the window has been prefaulted. Low never blocks.
func (w *Window) Low(offset int64) bool { return offset > w.lowAt.Load() }

// Bypass reports whether a writer at the given log offset should use pwrite instead of the mapping.
// That is so if it is slow, but still within the huge pages that were made while it was fast. A
// store through the mapping would make every flush write a whole huge page, whereas the file system
// knows which blocks a pwrite has changed. Bypass never blocks.
func (w *Window) Bypass(offset int64) bool { return offset < w.bypassTo.Load() }

// Step adapts the window to the write rate. It then populates up to StrideBytes ahead of the
// writer and returns the number of bytes populated.
func (w *Window) Step(now time.Time) (int, error) {
	f, from, n, huge := w.claim(now)
	if n == 0 || !f.life.hold() {
		return 0, nil
	}
	defer f.life.release()
	if o := w.queue.opt; !o.Optional.checkHugePages(huge, n, func() bool { return f.populate(from, n, o) }) {
		w.giveUp(f)
		return 0, nil
	}
	w.populated.Add(n)
	return int(n), nil
}

// claim reserves the next byte range of a file for the caller to prefault. n is 0 if enough pages
// are already prefaulted. huge says that the range should get huge pages.
func (w *Window) claim(now time.Time) (f *File, from, n int64, huge bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	tail := w.queue.Last()
	if tail == nil || !tail.Opened() { // a read-only log can end in a missing file
		w.seenAt = now
		return nil, 0, 0, false
	}
	wrote := tail.Wrote()
	stride := tail.base + wrote&^(StrideBytes-1) // start of the stride that contains the writer
	w.follow(tail.base+wrote, now)
	w.ahead = max(w.ahead, stride)
	w.choosePages(tail, stride)

	if f = w.find(w.ahead); f != nil {
		from = w.ahead - f.base
		if n = min(StrideBytes, f.size-from); w.distance == 0 || w.ahead+n > w.writer+w.distance {
			n = 0
		}
	}
	// The writer and an earlier request may have brought in small pages already.
	huge = w.huge && w.ahead > stride && w.ahead >= w.requested
	w.ahead += n
	if w.distance > 0 {
		w.lowAt.Store(w.ahead - w.distance/2)
	} else {
		w.lowAt.Store(math.MaxInt64)
	}
	if w.huge {
		w.hugeTo = max(w.hugeTo, min(w.ahead, w.writer+w.distance), stride+StrideBytes)
	}
	return f, from, n, huge
}

// follow updates the write rate and the size of the window for a writer at the given log offset.
func (w *Window) follow(writer int64, now time.Time) {
	o := w.queue.opt
	if w.seenAt.IsZero() { // an earlier process may have left huge pages in the page cache
		w.writer, w.seenAt = writer, now
		w.hugeTo = min(writer+o.PopulateWindowBytes, w.queue.Last().End())
	}
	appended := float64(writer - w.writer)
	if elapsed := now.Sub(w.seenAt).Seconds(); elapsed > 0 {
		w.rate += math.Expm1(-elapsed/averageTime.Seconds()) * (w.rate - appended/elapsed)
		w.seenAt = now
	} else {
		w.rate += appended / averageTime.Seconds()
	}
	if w.distance > 0 {
		w.overtaken.Add(max(writer-max(w.ahead, w.writer), 0))
	}
	w.writer, w.distance = writer, 0
	if o.Populate == PopulateWindow && w.rate >= leastRate {
		w.distance = min(int64(w.rate*windowTime.Seconds())+2*StrideBytes, o.PopulateWindowBytes)
		w.distance = min(w.distance, available(w.queue.dir)/logShare) // dirty pages take disk space
	}
}

// choosePages selects huge or small pages for the file being written and the next one, if the
// options ask for huge pages. stride is the log offset of the stride that contains the writer.
func (w *Window) choosePages(tail *File, stride int64) {
	o := w.queue.opt
	if o.WriteAdvice != AdviseHugePage || o.eager() {
		w.each(max(w.advised, tail.base), tail.End(), func(f *File, _, _ int64) {
			f.adviseWriting(o)
			w.advised = f.End()
		})
		return
	}
	// The kernel writes dirty pages back by itself after some seconds.
	flushed := w.rate * min(w.flushEvery, 5*time.Second).Seconds() / hugePageBytes
	if huge := flushed >= hugePagesOn || w.huge && flushed >= hugePagesOff; huge != w.huge {
		w.huge, w.advised = huge, 0
	}
	if w.rate < leastRate {
		w.bypassTo.Store(w.hugeTo)
	} else {
		w.bypassTo.Store(0)
	}
	w.each(max(w.advised, tail.base), math.MaxInt64, func(f *File, _, _ int64) {
		f.adviseWriting(o)
		f.advisePages(w.huge)
		w.advised = f.End()
	})
	if w.huge {
		return
	}
	// Small pages that are prepared at the start of a burst take the place of huge ones.
	w.distance = min(w.distance, 3*StrideBytes)
	// Read-ahead is off, because it would also allocate large pages. An explicit request allocates
	// small, clean pages, and costs less than one fault per page.
	to := stride + max(w.distance&^(StrideBytes-1), 2*StrideBytes)
	w.each(max(w.requested, w.ahead), to, func(f *File, pos, n int64) {
		f.request(pos, pos+n)
		w.requested = f.base + pos + n
	})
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

// giveUp stops prefaulting the given file after a failure. The writer will then take the page
// faults itself.
func (w *Window) giveUp(f *File) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.ahead = max(w.ahead, f.End())
}
