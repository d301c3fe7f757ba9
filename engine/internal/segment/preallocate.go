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

// noFile is the value of Prealloc.want while no file is requested.
const noFile = -1

// Prealloc is the background service that creates the next file of a queue while the current one is
// being written, so that the appender gets a file that is already allocated, mapped and locked.
// In inline mode there is no background work and Take creates the file.
type Prealloc struct {
	dir    string
	opt    *Options
	inline bool
	wake   func()

	mu      sync.Mutex
	want    int64         // guarded by mu; log offset of the file to create, or noFile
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
	return &Prealloc{dir: dir, opt: o, inline: inline, wake: wake, want: noFile, change: make(chan struct{})}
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
	due := p.needsFile() && !p.stopped && !now.Before(p.retryAt)
	p.mu.Unlock()
	for _, f := range rolled {
		f.unlock(p.opt)
	}
	if !due {
		return len(rolled), nil
	}
	created, err := p.createNext(base, now)
	return len(rolled) + created, err
}

// needsFile reports whether a requested file is due and not yet created. The caller holds mu.
func (p *Prealloc) needsFile() bool { return p.want != noFile && p.partial == nil && p.ready == nil }

// createNext creates the file at the log offset base, and passes it or the error to Take. It
// returns the number of files that have become ready, which is 0 or 1.
func (p *Prealloc) createNext(base int64, now time.Time) (created int, err error) {
	freed := p.opt.Reaper.FreedFiles()
	file, err := Create(filepath.Join(p.dir, FileName(base)), base, p.opt)

	p.mu.Lock()
	defer p.mu.Unlock()
	if p.stopped { // Stop was called while the file was being created
		if file != nil {
			_, err = file.Destroy(now, 0)
		}
		return 0, err
	}
	p.ready = file
	p.failed = err
	p.freed = freed
	p.announce()
	if err != nil {
		p.retryAt = now.Add(retryAfter)
		return 0, err
	}
	return 1, nil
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

// justBegun reports whether the writer is in the first stride of a file that has many. A log of
// limited size deletes its oldest file then, which would wait for the syncs that create the next
// one.
func (f *File) justBegun() bool {
	const manyStrides = 8
	return f.base > 0 && f.size >= manyStrides*StrideBytes && f.Wrote() < StrideBytes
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
	p.want = 0
	p.partial = nil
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
	return !p.needsFile() || p.failed != nil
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
func (p *Prealloc) Take(base int64, d *Deadline) (*File, error) {
	if p.inline {
		defer d.Waited(waits.NextFile, time.Now())
		return Create(filepath.Join(p.dir, FileName(base)), base, p.opt)
	}
	asked := false
	for {
		file, change, err := p.takeOrRequest(base, asked)
		if file != nil || err != nil {
			return file, err
		}
		asked = true
		began := time.Now()
		p.wake()
		select {
		case <-change:
			d.Waited(waits.NextFile, began)
		case <-d.Done():
			d.Waited(waits.NextFile, began)
			return nil, d.Err(waits.NextFile)
		}
	}
}

// takeOrRequest returns the file at the log offset base, or the error of a recent attempt to create
// it. If there is neither, it requests an attempt and returns a channel that is closed after it.
// asked says that the caller has requested one before, whose error then always counts as recent.
func (p *Prealloc) takeOrRequest(base int64, asked bool) (file *File, change <-chan struct{}, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.stopped {
		return nil, nil, ErrPreallocStopped
	}
	if file := p.ready; file != nil {
		if file.Base() != base {
			return nil, nil, fmt.Errorf("segment: the preallocated file starts at log offset %d, expected %d",
				file.Base(), base)
		}
		p.ready = nil
		p.want = noFile
		return file, nil, nil
	}
	p.want = base
	p.partial = nil
	recent := asked || time.Now().Before(p.retryAt)
	spaceFreedSince := fsutil.IsDiskFull(p.failed) && p.opt.Reaper.FreedFiles() > p.freed
	if p.failed != nil && recent && !spaceFreedSince {
		return nil, nil, p.failed
	}
	p.failed = nil
	p.retryAt = time.Time{}
	return nil, p.change, nil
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
	p.stopped = true
	p.partial = nil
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
