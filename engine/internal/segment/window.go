package segment

import (
	"sync"
	"sync/atomic"
	"time"
)

// WindowStepBytes is the number of bytes prefaulted ahead of the writer by one system call. The
// prefaulting service is woken each time that many bytes have been appended. The ranges are aligned
// to this size, so each covers exactly one huge page.
const WindowStepBytes = 2 << 20

// refreshAfter is the minimum time before pages ahead of the writer are prefaulted again. This is
// needed because the kernel writes dirty pages back after a few seconds and write-protects them, so
// the next write would fault.
//
// Prefaulting again makes the kernel write the empty pages to disk again. To limit that cost, each
// pass covers only as many bytes as were appended since the previous pass.
const refreshAfter = 4 * time.Second

// A Window is the background service that populates (prefaults) the pages just ahead of the writer,
// so that appends do not take page faults. Two threads may call Step concurrently, each populating
// a different range, because one thread cannot keep up when CPUs are contended and page allocation
// is slow.
//
//	        wrote            ahead         wrote+bytes
//	─────────┼─────────────────┼────────────────┼──────
//	 written │    populated    │   next steps   │
type Window struct {
	queue *Queue
	bytes int64

	mu    sync.Mutex
	file  *File   // guarded by mu; the file being written
	ahead int64   // guarded by mu; position in file up to which steps have been claimed
	last  refresh // guarded by mu

	lowAt     atomic.Int64 // log offset past which less than half of the window is left
	populated atomic.Int64 // total bytes populated
	overtaken atomic.Int64 // total bytes written before they were populated
}

// A refresh is a pass that prefaults the pages just ahead of the writer a second time, because the
// kernel may have write-protected them. Its positions are byte offsets in the file being written.
type refresh struct {
	at       time.Time
	wrote    int64 // the writer's position when the refresh began
	from, to int64 // range still to be populated
}

// NewWindow returns a Window, the service that prefaults pages ahead of the writer, for the last
// file of the given queue.
func NewWindow(queue *Queue) *Window {
	return &Window{queue: queue, bytes: queue.opt.PopulateWindowBytes}
}

// Name implements service.Service.
func (w *Window) Name() string { return "window" }

// Populated returns the total number of bytes that have been prefaulted ahead of the writer.
func (w *Window) Populated() int64 { return w.populated.Load() }

// Overtaken returns the total number of bytes that the writer appended to pages that had not been
// prefaulted yet.
func (w *Window) Overtaken() int64 { return w.overtaken.Load() }

// Low reports whether prefaulting is falling behind a writer at the given log offset. That is the
// case if less than half of the configured distance ahead of the writer has been prefaulted. Low
// never blocks.
func (w *Window) Low(offset int64) bool { return offset > w.lowAt.Load() }

// Step populates up to WindowStepBytes ahead of the writer and returns the number of bytes
// populated.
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

// claim reserves the next byte range of the file being written, for the caller to prefault. n is 0
// if enough pages are already prefaulted.
func (w *Window) claim(tail *File, now time.Time) (from, n int64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if tail != w.queue.Last() { // the log moved to a new file while waiting for mu
		return 0, 0
	}
	wrote := tail.Wrote()
	step := wrote &^ (WindowStepBytes - 1) // start of the step that contains the writer
	switch {
	case tail != w.file: // the pages populated at creation may have been written back since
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

// giveUp stops prefaulting the given file after a failure. The writer will then take the page
// faults itself.
func (w *Window) giveUp(tail *File) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if tail == w.file {
		w.last = refresh{wrote: tail.Size()} // prevents further refreshes
		w.advance(tail.Size())
	}
}

// advance records that prefaulting has been started for all pages before the given file position.
// It also updates the threshold that Low uses. The caller holds mu.
func (w *Window) advance(to int64) {
	w.ahead = to
	if to == w.file.Size() {
		to += w.bytes // the start of the next file is populated when it is created
	}
	w.lowAt.Store(w.file.Base() + to - w.bytes/2)
}
