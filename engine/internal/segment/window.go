package segment

import (
	"sync"
	"sync/atomic"
	"time"
)

// WindowStepBytes is how much the window grows with one system call, and after
// how many appended bytes it is woken. Steps begin at multiples of it, so that one call
// loads the whole of a large page, and never two.
const WindowStepBytes = 2 << 20

// refreshAfter is how old populated pages may get before they are populated again:
// the kernel writes dirty pages back after some seconds and write-protects
// them, after which the first store to each would fault.
//
// Note: that makes them dirty, and the kernel writes their zeros once more. So a refresh covers
// only as much as the writer has written since the last one, and an idle store has none.
const refreshAfter = 4 * time.Second

// A Window keeps the pages just ahead of the writer populated, from another
// thread, again and again. It is a service; its Step populates one step. Two
// threads may call Step at once, and then populate different steps: one alone falls behind
// where other processes compete for the processors and pages are slow to come.
//
//	        wrote            ahead         wrote+bytes
//	─────────┼─────────────────┼────────────────┼──────
//	 written │    populated    │   next steps   │
type Window struct {
	queue *Queue
	bytes int64

	mu    sync.Mutex
	file  *File   // guarded by mu; the tail that ahead belongs to
	ahead int64   // guarded by mu; position in file below which pages are populated, or about to be
	last  refresh // guarded by mu

	lowAt     atomic.Int64 // log offset from which the writer has less than half a window
	populated atomic.Int64 // bytes asked of the kernel
	overtaken atomic.Int64 // bytes the writer reached before the window did
}

// A refresh populates the beginning of the window again. Its positions are in the window's file.
type refresh struct {
	at       time.Time
	wrote    int64 // where the writer stood then
	from, to int64 // what is left to do
}

// NewWindow returns the window of queue's tail.
func NewWindow(queue *Queue) *Window {
	return &Window{queue: queue, bytes: queue.opt.PopulateWindowBytes}
}

// Name implements service.Service.
func (w *Window) Name() string { return "window" }

// Populated is the number of bytes the window has populated so far.
func (w *Window) Populated() int64 { return w.populated.Load() }

// Overtaken is the number of bytes that the writer reached before the window.
func (w *Window) Overtaken() int64 { return w.overtaken.Load() }

// Low reports whether a writer at this log offset has less than half of the window ahead.
// It never blocks.
func (w *Window) Low(offset int64) bool { return offset > w.lowAt.Load() }

// Step populates up to WindowStepBytes ahead of the writer and returns how
// many bytes that were.
func (w *Window) Step(now time.Time) (int, error) {
	tail := w.queue.Last()
	if tail == nil || !tail.life.hold() {
		return 0, nil
	}
	defer tail.life.release()
	from, n := w.claim(tail, now)
	if n == 0 {
		return 0, nil
	}
	if !tail.populate(from, n, w.queue.opt) {
		w.giveUp(tail)
		return 0, nil
	}
	w.populated.Add(n)
	return int(n), nil
}

// claim returns the next step of tail, which the caller populates; n is 0 if the window is full.
func (w *Window) claim(tail *File, now time.Time) (from, n int64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if tail != w.queue.Last() { // the log went on while the caller waited
		return 0, 0
	}
	wrote := tail.Wrote()
	step := wrote &^ (WindowStepBytes - 1) // in which the writer stands
	switch {
	case tail != w.file: // its first window was populated when it was prepared, perhaps long ago
		tail.adviseWriting(w.queue.opt)
		w.overtaken.Add(max(wrote-w.bytes, 0))
		w.file, w.ahead, w.last = tail, step, refresh{at: now, wrote: wrote}
	case wrote > w.ahead:
		w.overtaken.Add(wrote - w.ahead)
		w.ahead = step
	}
	if written := wrote - w.last.wrote; written >= WindowStepBytes && now.Sub(w.last.at) >= refreshAfter {
		w.last = refresh{at: now, wrote: wrote, from: step, to: min(wrote+written, w.ahead)}
	}
	if from = max(w.last.from, step); from < w.last.to {
		w.last.from = from + WindowStepBytes
		return from, min(WindowStepBytes, tail.Size()-from)
	}
	target := min((wrote+w.bytes)&^(WindowStepBytes-1), tail.Size())
	from, n = w.ahead, min(target-w.ahead, WindowStepBytes)
	if n <= 0 || (n < WindowStepBytes && target != tail.Size()) {
		return 0, 0
	}
	w.advance(from + n)
	return from, n
}

// giveUp leaves the pages of tail to the writer: this system cannot populate them.
func (w *Window) giveUp(tail *File) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if tail == w.file {
		w.last = refresh{wrote: tail.Size()} // there is no other
		w.advance(tail.Size())
	}
}

// advance sets ahead. The caller holds mu.
func (w *Window) advance(to int64) {
	w.ahead = to
	if to == w.file.Size() {
		to += w.bytes // the next file comes with its first window
	}
	w.lowAt.Store(w.file.Base() + to - w.bytes/2)
}
