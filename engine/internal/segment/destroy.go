package segment

import (
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"time"
)

// Never as the patience of Destroy leaves readers their pages for as long as they
// like.
const Never = time.Duration(math.MaxInt64)

// Destroy takes the file down: it removes the name and refuses new references; mapping
// and blocks go when the last reference is gone, by the reaper as the option destroy has it. It
// reports whether the file is wholly gone. A name that could not be removed, and pages
// that could not be replaced, are tried again with the next call; until the name is
// gone the mapping stays. Called again while readers still hold the file, and at least
// force after the first call, it exchanges the pages under the readers for zeros, so
// that the disk space is free; their views are revoked and the address range goes with
// the last Release. Safe to call again after success, and from several goroutines.
func (f *File) Destroy(now time.Time, force time.Duration) (gone bool, err error) {
	e := &f.end
	e.mu.Lock()
	if first := e.begin(now); first && e.state == unnamed || e.state == serving { // unnamed: after Shutdown, while readers hold it
		e.state = retired
	} else if now.Sub(e.destroyedAt) >= force {
		e.overdue = true
	}
	e.mu.Unlock()

	acted, _, err := f.act(true) // the name
	first := f.life.shutdown()
	if err == nil {
		var again bool
		again, _, err = f.act(true) // the pages
		acted = acted || again
	}
	if acted && !first { // else the last Release has handed it over, or will
		f.handOver()
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.state == closed {
		return true, errors.Join(err, e.err)
	}
	return false, err
}

// Withdraw begins a Destroy, which has to follow: it refuses new references, and leaves
// all else as it is. It reports whether readers hold the file, and have for less than
// patience since the first call.
func (f *File) Withdraw(now time.Time, patience time.Duration) (held bool) {
	e := &f.end
	e.mu.Lock()
	e.begin(now)
	held = now.Sub(e.destroyedAt) < patience
	e.mu.Unlock()
	f.life.shutdown()
	return held && f.Held()
}

// begin notes when the destruction began, and reports whether that is now. The caller
// holds mu.
func (e *ending) begin(now time.Time) (first bool) {
	if first = !e.destroyed.Load(); first {
		e.destroyedAt, e.began = now, time.Now()
		e.destroyed.Store(true)
	}
	return first
}

// Shutdown refuses new references; the mapping goes with the last Release and a name
// that is still there stays.
func (f *File) Shutdown() {
	f.end.mu.Lock()
	f.end.state = max(f.end.state, unnamed)
	f.end.mu.Unlock()
	if !f.life.shutdown() {
		f.handOver()
	}
}

// Doomed reports whether Destroy or Withdraw was called.
func (f *File) Doomed() bool { return f.end.destroyed.Load() }

// Held reports whether the owner or readers hold the file.
func (f *File) Held() bool { return !f.life.idle() }

// Waiting reports whether a destroyed file that nobody uses any more is still to be
// taken down, by the reaper.
func (f *File) Waiting() bool {
	f.end.mu.Lock()
	defer f.end.mu.Unlock()
	return f.end.state != closed && f.life.idle()
}

// OfferRecycling lets the Destroy that follows give the file to the reaper's Recycler,
// if it has one and all bytes of the file are the log's own.
func (f *File) OfferRecycling() {
	f.end.mu.Lock()
	defer f.end.mu.Unlock()
	f.end.offered = f.origin != found
}

// perform takes one action and returns how many bytes of the disk that freed. The caller
// has claimed it; recycled is the path in the Recycler's directory, if the file went
// there.
func (f *File) perform(due action, recycled string) (freed int64, err error) {
	start := time.Now()
	step := StepClose
	switch due {
	case removeName:
		step, err = f.removeName(recycled)
	case replacePages:
		step = StepReplace
		f.revoked.Store(true) // before the bytes change
		if err = f.region.ReplaceWithZeros(); err != nil {
			f.revoked.Store(false)
			err = fmt.Errorf("replace mapping of %s: %w", f.path, err)
		}
	case unmap:
		step = StepUnmap
		if err = f.region.Unmap(); err != nil {
			err = fmt.Errorf("unmap %s: %w", f.path, err)
		}
	case closeFile:
		if file := f.file.Swap(nil); file != nil {
			if err = file.Close(); err != nil {
				err = fmt.Errorf("close %s: %w", f.path, err)
			}
		}
		if freed = f.size; recycled != "" { // readers were revoked
			err = errors.Join(err, f.end.reaper.opt.Recycler.remove(recycled))
		}
	case recycle:
		f.endWriting()
		o := &f.end.reaper.opt
		left := recycledFile{path: recycled, file: f.file.Load(), region: f.region}
		if left.file == nil { // shelved
			if left.file, err = openFile(recycled, os.O_RDWR); err != nil {
				return 0, errors.Join(err, f.region.Unmap(), f.end.reaper.opt.Recycler.remove(recycled))
			}
			f.region.SetFile(left.file)
		}
		o.Optional.Record("keep a file to be recycled", o.Recycler.add(left), "it is removed")
	case forget:
		return f.size, nil
	}
	if due.ofCaller() && err != nil {
		return 0, err
	}
	f.observe(step, start, f.size)
	return freed, err
}

// removeName takes the file out of the directory of the log, durably: to the Recycler
// if it was offered and there is room, else for good. It returns what it did.
func (f *File) removeName(recycled string) (step string, err error) {
	step = StepRecycle
	if recycled == "" && !f.rename() {
		step = StepUnlink
		if err := removeIfThere(f.disk, f.path); err != nil {
			return step, err
		}
	}
	if err := f.disk.SyncDir(filepath.Dir(f.path)); err != nil {
		return step, fmt.Errorf("sync directory of %s: %w", f.path, err)
	}
	return step, nil
}

// rename moves a file that was offered to the Recycler's directory, and reports whether
// it did.
func (f *File) rename() bool {
	e := &f.end
	e.mu.Lock()
	offered := e.offered
	e.mu.Unlock()
	if !offered || e.reaper == nil || e.reaper.opt.Recycler == nil {
		return false
	}
	path, ok, err := e.reaper.opt.Recycler.accept(f.path)
	if !ok {
		e.reaper.opt.Optional.Record("recycle", err, "files are removed")
		return false
	}
	e.mu.Lock()
	e.recycled = path
	e.mu.Unlock()
	return true
}

// observe reports a step of a destruction to the observer.
func (f *File) observe(step string, start time.Time, bytes int64) {
	if r := f.end.reaper; r != nil && r.opt.Observe != nil && f.end.destroyed.Load() {
		r.opt.Observe(DestroyStep{Path: f.path, Name: step, Start: start, Duration: time.Since(start), Bytes: bytes})
	}
}
