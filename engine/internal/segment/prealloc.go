package segment

import (
	"errors"
	"fmt"
	"path/filepath"
	"sync"
	"time"

	"commitlab/engine/fsutil"
	"commitlab/engine/internal/waits"
)

// ErrPreallocStopped is returned to an appender that needs a new file while the store is closing.
var ErrPreallocStopped = errors.New("segment: preallocation is stopped")

// retryAfter is how long to wait before trying again after a log file could not be created. During
// this delay, Prealloc.Take returns the previous error immediately.
const retryAfter = 100 * time.Millisecond

// Prealloc is the background service that creates the next file of a queue while the current one is
// being written, so that the appender gets a file that is already allocated, mapped and locked.
// In inline mode there is no background work and Take creates the file.
type Prealloc struct {
	dir    string
	opt    *Options
	inline bool
	wake   func()

	mu      sync.Mutex
	want    int64         // guarded by mu; log offset of the file to create, or -1
	partial *File         // guarded by mu; the file before want, until the next one is due
	ready   *File         // guarded by mu; created and not yet taken
	failed  error         // guarded by mu; error of the last attempt
	freed   int64         // guarded by mu; Reaper.FreedFiles before the last attempt
	retryAt time.Time     // guarded by mu; earliest time of the next attempt
	rolled  []*File       // guarded by mu; full files still to be unlocked
	change  chan struct{} // guarded by mu; closed and replaced when ready or failed changes
	stopped bool          // guarded by mu
}

// NewPrealloc returns a Prealloc that creates log files in dir. It calls the wake function when
// there is background work for Step. If inline is true, files are created on demand instead and
// wake is never called.
func NewPrealloc(dir string, o *Options, inline bool, wake func()) *Prealloc {
	return &Prealloc{dir: dir, opt: o, inline: inline, wake: wake, want: -1, change: make(chan struct{})}
}

// Name implements service.Service.
func (p *Prealloc) Name() string { return "prealloc" }

// Step creates the requested file, if any, and unlocks the pages of files that have become full. It
// returns the number of files created or unlocked.
func (p *Prealloc) Step(now time.Time) (int, error) {
	if err := p.allocateAhead(); err != nil {
		return 0, err
	}
	p.mu.Lock()
	rolled := p.rolled
	p.rolled = nil
	base := p.want
	idle := base < 0 || p.partial != nil || p.ready != nil || p.stopped || now.Before(p.retryAt)
	p.mu.Unlock()
	for _, f := range rolled {
		f.unlock(p.opt)
	}
	if idle {
		return len(rolled), nil
	}
	freed := p.opt.Reaper.FreedFiles()
	file, err := Create(filepath.Join(p.dir, FileName(base)), base, p.opt)

	p.mu.Lock()
	defer p.mu.Unlock()
	if p.stopped { // Stop was called while the file was being created
		if file != nil {
			_, err = file.Destroy(now, 0)
		}
		return len(rolled), err
	}
	p.ready, p.failed, p.freed = file, err, freed
	if err != nil {
		p.retryAt = now.Add(retryAfter)
	}
	p.announce()
	if err != nil {
		return len(rolled), err
	}
	return len(rolled) + 1, nil
}

// allocateAhead keeps the blocks of a partly allocated file ahead of its writer.
func (p *Prealloc) allocateAhead() error {
	p.mu.Lock()
	f := p.partial
	p.mu.Unlock()
	if f == nil {
		return nil
	}
	due, err := f.allocateAhead()
	p.mu.Lock()
	defer p.mu.Unlock()
	if due && !f.justBegun() && p.partial == f {
		p.partial = nil
	}
	return err
}

// justBegun reports whether the writer is in the first stride of a file that has many. A log of limited
// size deletes its oldest file then, which would wait for the syncs that create the next one.
func (f *File) justBegun() bool {
	return f.base > 0 && f.size >= 8*StrideBytes && f.Wrote() < StrideBytes
}

// announce wakes all goroutines waiting in Take. The caller holds mu.
func (p *Prealloc) announce() {
	close(p.change)
	p.change = make(chan struct{})
}

// RequestAfter starts creating the file after tail in the background, for a later Take. If tail is
// nil, that is the first file. The next file waits while tail has just been begun or is only partly
// allocated, so Step must be called as tail grows.
func (p *Prealloc) RequestAfter(tail *File) {
	if p.inline {
		return
	}
	p.mu.Lock()
	p.want, p.partial = 0, nil
	if tail != nil {
		p.want = tail.End()
		if tail.allocated.Load() < tail.size || tail.justBegun() {
			p.partial = tail
		}
	}
	p.mu.Unlock()
	p.wake()
}

// Idle reports whether no log file is currently being created in the background.
func (p *Prealloc) Idle() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.want < 0 || p.partial != nil || p.ready != nil || p.failed != nil
}

// peek returns the file that the next Take will return, or nil if it has not been created yet.
func (p *Prealloc) peek() *File {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.ready
}

// Reserved returns the disk space that tail, which may be nil, and the next file hold for appends.
func (p *Prealloc) Reserved(tail *File) int64 { return tail.unusedBytes() + p.peek().unusedBytes() }

// Take returns the file that starts at the log offset base. If the file cannot be created, Take
// returns the error instead of waiting; a later call tries again.
func (p *Prealloc) Take(base int64, d *Deadline) (file *File, err error) {
	if p.inline {
		defer d.Waited(waits.NextFile, time.Now())
		return Create(filepath.Join(p.dir, FileName(base)), base, p.opt)
	}
	p.mu.Lock()
	for asked := false; ; asked = true {
		if p.stopped {
			p.mu.Unlock()
			return nil, ErrPreallocStopped
		}
		if p.ready != nil {
			if p.ready.Base() != base {
				p.mu.Unlock()
				return nil, fmt.Errorf("segment: the preallocated file starts at log offset %d, expected %d", p.ready.Base(), base)
			}
			file, p.ready, p.want = p.ready, nil, -1
			p.mu.Unlock()
			return file, nil
		}
		p.want, p.partial = base, nil
		// The attempt that this call asked for is its answer, however late the caller wakes up.
		recent := asked || time.Now().Before(p.retryAt)
		outdated := fsutil.IsDiskFull(p.failed) && p.opt.Reaper.FreedFiles() > p.freed
		if p.failed != nil && recent && !outdated {
			err := p.failed
			p.mu.Unlock()
			return nil, err
		}
		p.failed, p.retryAt = nil, time.Time{}
		change := p.change
		p.mu.Unlock()
		began := time.Now()
		p.wake()
		select {
		case <-change:
			d.Waited(waits.NextFile, began)
		case <-d.Done():
			d.Waited(waits.NextFile, began)
			return nil, d.Err(waits.NextFile)
		}
		p.mu.Lock()
	}
}

// Rolled tells the Prealloc that the log has moved on from the full file f. If the file is locked
// in memory, it will be unlocked.
func (p *Prealloc) Rolled(f *File) {
	if !p.opt.MemoryLock {
		return
	}
	if p.inline {
		f.unlock(p.opt)
		return
	}
	p.mu.Lock()
	p.rolled = append(p.rolled, f)
	p.mu.Unlock()
	p.wake()
}

// Stop rejects further requests and deletes the preallocated file if it was never taken.
func (p *Prealloc) Stop() error {
	p.mu.Lock()
	p.stopped, p.partial = true, nil
	ready := p.ready
	p.ready = nil
	p.announce()
	p.mu.Unlock()
	if ready == nil {
		return nil
	}
	_, err := ready.Destroy(time.Now(), 0)
	return err
}
