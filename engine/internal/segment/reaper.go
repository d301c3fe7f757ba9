package segment

import (
	"sync"
	"sync/atomic"
	"time"

	"commitlab/engine/internal/stats"
)

// ReaperOptions are how files are taken down. They are immutable after NewReaper.
type ReaperOptions struct {
	Destroy Destruction
	// Observe, if not nil, is called for every step by the goroutine that took it. It
	// must not block.
	Observe func(DestroyStep)
	// Recycler, if not nil, takes the files that were offered to it.
	Recycler *Recycler
	// Wake is called when there is work for Step.
	Wake func()
	// Optional records the calls that may fail without harm.
	Optional *stats.Optional
}

// A Reaper takes down the files that were destroyed, once they are not used any more:
// it unmaps and closes them, which frees their blocks. It is a service; one Step is one
// action. The last Release of a file hands it over, so that no reader waits for the disk.
type Reaper struct {
	opt ReaperOptions

	mu      sync.Mutex
	queue   []*File // guarded by mu; the first is being worked on
	stopped bool    // guarded by mu

	bytes atomic.Int64 // freed so far
}

// NewReaper returns a reaper without work.
func NewReaper(o ReaperOptions) *Reaper { return &Reaper{opt: o} }

// Name implements service.Service.
func (r *Reaper) Name() string { return "reaper" }

// Backlog is the number of files that wait to be taken down. Those that readers
// hold do not count.
func (r *Reaper) Backlog() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return len(r.queue)
}

// FreedBytes is how much of the disk was given back so far.
func (r *Reaper) FreedBytes() int64 { return r.bytes.Load() }

// give hands over a file of which something is to be done now. With DestroyInline
// and DestroyBlocking, after Stop, and without a reaper, the caller does it.
func (r *Reaper) give(f *File) {
	if r == nil {
		f.takeDown()
		return
	}
	r.mu.Lock()
	mine := r.stopped || r.opt.Destroy == DestroyInline || r.opt.Destroy == DestroyBlocking
	if !mine {
		r.queue = append(r.queue, f)
	}
	r.mu.Unlock()
	if mine {
		r.bytes.Add(f.takeDown())
		return
	}
	r.opt.Wake()
}

// Step makes one system call for the oldest file and returns the number of calls.
func (r *Reaper) Step(time.Time) (int, error) {
	r.mu.Lock()
	if len(r.queue) == 0 {
		r.mu.Unlock()
		return 0, nil
	}
	f := r.queue[0]
	r.mu.Unlock()

	acted, freed, _ := f.act(false)
	r.bytes.Add(freed)
	r.mu.Lock()
	defer r.mu.Unlock()
	if !acted {
		r.queue[0] = nil
		r.queue = r.queue[1:]
	}
	return 1, nil
}

// Drain takes down at once all that waits. The service must not run.
func (r *Reaper) Drain() {
	r.mu.Lock()
	left := r.queue
	r.queue = nil
	r.mu.Unlock()
	for _, f := range left {
		r.bytes.Add(f.takeDown())
	}
}

// Stop drains, and from now on the last Release takes a file down. The service must
// have ended.
func (r *Reaper) Stop() {
	r.mu.Lock()
	r.stopped = true
	r.mu.Unlock()
	r.Drain()
}
