package segment

import (
	"sync"
	"sync/atomic"
	"time"
)

// ReaperOptions configure how a Reaper releases deleted files.
type ReaperOptions struct {
	Destroy Destruction
	// Gradual makes Reaper.Step free a large file in pieces; see shrink.
	Gradual bool
	// Observe, if not nil, is called after each phase of a file's deletion, on the goroutine that
	// performed the phase. It must not block.
	Observe func(DestroyPhase)
	// Wake is called when Reaper.Step has work to do.
	Wake func()
}

// A Reaper is the background service that unmaps and closes deleted files, which frees their disk
// blocks. The last Release of a file passes it to the Reaper, so readers never wait for that work.
type Reaper struct {
	opt ReaperOptions

	mu                sync.Mutex
	backlog           []*File // guarded by mu; the first file is in progress
	stopped           bool    // guarded by mu
	minBytesPerSecond float64 // guarded by mu; see SetMinFreeRate
	pacingOff         bool    // guarded by mu

	freedBytes atomic.Int64 // see FreedBytes
	freedFiles atomic.Int64 // see FreedFiles
}

// NewReaper returns a Reaper with an empty backlog.
func NewReaper(o ReaperOptions) *Reaper { return &Reaper{opt: o} }

// Name implements service.Service.
func (r *Reaper) Name() string { return "reaper" }

// Backlog returns the number of files waiting to be unmapped and closed. It does not count files
// that readers still hold.
func (r *Reaper) Backlog() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return len(r.backlog)
}

// FreedBytes returns the total size of the deleted files that have been closed, including holes.
func (r *Reaper) FreedBytes() int64 { return r.freedBytes.Load() }

// FreedFiles returns the number of deleted files whose disk space has been freed. r may be nil.
//
// Empty files are not counted. They come from a failed attempt to start a new log file, so deleting
// one only returns the space that the attempt took.
func (r *Reaper) FreedFiles() int64 {
	if r == nil {
		return 0
	}
	return r.freedFiles.Load()
}

// countFreed adds f, which has just been closed, to FreedFiles if it was deleted and held data. r
// may be nil.
func (r *Reaper) countFreed(f *File) {
	if r != nil && f.Destroying() && f.WritePosition() > 0 {
		r.freedFiles.Add(1)
	}
}

// submit hands a deleted file to the Reaper, to be unmapped and closed in the background. The
// calling goroutine does that work itself if the Reaper is nil or stopped, or if the mode is
// DestroyBlocking.
func (r *Reaper) submit(f *File) {
	if r == nil {
		f.tearDown()
		return
	}
	r.mu.Lock()
	inline := r.stopped || r.opt.Destroy == DestroyBlocking
	if !inline {
		r.backlog = append(r.backlog, f)
	}
	r.mu.Unlock()
	if inline {
		r.freedBytes.Add(f.tearDown())
		return
	}
	r.opt.Wake()
}

// Step performs the next cleanup action, such as unmapping or closing, for the oldest deleted file
// in the backlog. It returns 1, or 0 if the backlog was empty.
func (r *Reaper) Step(time.Time) (int, error) {
	r.mu.Lock()
	if len(r.backlog) == 0 {
		r.mu.Unlock()
		return 0, nil
	}
	f := r.backlog[0]
	r.mu.Unlock()

	acted, freedBytes, _ := f.runTeardownStep(reaperOrLastReader) // errors are saved for Destroy
	r.freedBytes.Add(freedBytes)
	r.mu.Lock()
	defer r.mu.Unlock()
	if !acted { // no action is left for the Reaper, so move on to the next file
		r.backlog[0] = nil // lets the File be garbage collected
		r.backlog = r.backlog[1:]
	}
	return 1, nil
}

// Drain tears down all queued files on the calling goroutine. It must not run concurrently with
// Step.
func (r *Reaper) Drain() {
	r.mu.Lock()
	files := r.backlog
	r.backlog = nil
	r.mu.Unlock()
	for _, f := range files {
		r.freedBytes.Add(f.tearDown())
	}
}

// Stop unmaps and closes all files in the backlog. From then on, the goroutine that releases a file
// last does that work itself. Stop must not run concurrently with Step.
func (r *Reaper) Stop() {
	r.mu.Lock()
	r.stopped = true
	r.mu.Unlock()
	r.Drain()
}
