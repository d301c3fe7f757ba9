package segment

import (
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"time"
)

// Never is a grace period for Destroy that never expires, so readers are never revoked.
const Never = time.Duration(math.MaxInt64)

// Destroy deletes the file and rejects new references to it. The mapping and the disk blocks are
// released after the last reader has finished, in the way that the reaper's Destroy option selects.
// done reports whether all resources have been released.
//
// If readers still hold the file when Destroy is called again, at least grace after the first call,
// their pages are replaced with zeros to free the disk space. Their views are then revoked, and the
// last Release unmaps the address range.
//
// If the file cannot be deleted or its pages cannot be replaced, the next call tries again; the
// mapping is kept until the deletion succeeds. Destroy is idempotent and safe for concurrent use.
func (f *File) Destroy(now time.Time, grace time.Duration) (done bool, err error) {
	e := &f.teardown
	e.mu.Lock()
	// The state is unnamed if readers still hold the file after Shutdown.
	if first := e.begin(now); first && e.state == unnamed || e.state == serving {
		e.state = retired
	} else if now.Sub(e.destroyedAt) >= grace {
		e.overdue = true
	}
	e.mu.Unlock()

	acted, _, err := f.act(true) // remove the name
	first := f.life.shutdown()
	if err == nil {
		var again bool
		again, _, err = f.act(true) // replace the pages, if overdue
		acted = acted || again
	}
	if acted && !first { // otherwise the last Release schedules the teardown
		f.scheduleTeardown()
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.state == closed {
		return true, errors.Join(err, e.err)
	}
	return false, err
}

// Withdraw rejects new references to the file without deleting it, and must be followed by Destroy.
// It reports whether readers still hold the file and the grace period, counted from the first call,
// has not expired.
func (f *File) Withdraw(now time.Time, grace time.Duration) (held bool) {
	e := &f.teardown
	e.mu.Lock()
	e.begin(now)
	held = now.Sub(e.destroyedAt) < grace
	e.mu.Unlock()
	f.life.shutdown()
	return held && f.Held()
}

// begin records the start of the file's destruction and reports whether this is the first call. The
// caller holds mu.
func (e *teardown) begin(now time.Time) (first bool) {
	if first = !e.destroyed.Load(); first {
		e.destroyedAt, e.began = now, time.Now()
		e.destroyed.Store(true)
	}
	return first
}

// Shutdown closes the file without deleting it. New references are rejected, and the file is
// unmapped when the last reference is released.
func (f *File) Shutdown() {
	f.teardown.mu.Lock()
	f.teardown.state = max(f.teardown.state, unnamed)
	f.teardown.mu.Unlock()
	if !f.life.shutdown() {
		f.scheduleTeardown()
	}
}

// Destroying reports whether Destroy or Withdraw has been called.
func (f *File) Destroying() bool { return f.teardown.destroyed.Load() }

// Held reports whether the file's owner or any reader still holds a reference to it.
func (f *File) Held() bool { return !f.life.idle() }

// Waiting reports whether the file has no references left and is waiting for the reaper to unmap
// and close it.
func (f *File) Waiting() bool {
	f.teardown.mu.Lock()
	defer f.teardown.mu.Unlock()
	return f.teardown.state != closed && f.life.idle()
}

// OfferRecycling allows a later Destroy to pass the file to the reaper's Recycler. It has no effect
// on a file that existed when the log was opened, because such a file may contain arbitrary bytes.
func (f *File) OfferRecycling() {
	f.teardown.mu.Lock()
	defer f.teardown.mu.Unlock()
	f.teardown.offered = f.origin != found
}

// perform executes one teardown action, which the caller has claimed, and returns the number of
// disk bytes freed. recycled is the file's path in the Recycler's directory, or empty if it was not
// moved there.
func (f *File) perform(due action, recycled string) (freed int64, err error) {
	start := time.Now()
	step := StepClose
	switch due {
	case removeName:
		step, err = f.removeName(recycled)
	case replacePages:
		step = StepReplace
		f.revoked.Store(true) // before the pages turn into zeros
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
		if freed = f.size; recycled != "" { // a revoked file has no mapping to recycle
			err = errors.Join(err, f.teardown.reaper.opt.Recycler.remove(recycled))
		}
	case recycle:
		f.endWriting()
		o := &f.teardown.reaper.opt
		left := recycledFile{path: recycled, file: f.file.Load(), region: f.region}
		if left.file == nil { // closeDescriptor has closed it
			if left.file, err = openFile(recycled, os.O_RDWR); err != nil {
				return 0, errors.Join(err, f.region.Unmap(), f.teardown.reaper.opt.Recycler.remove(recycled))
			}
			f.region.SetFile(left.file)
		}
		o.Optional.Record("keep a file for recycling", o.Recycler.add(left), "the file is deleted")
	case forget:
		return f.size, nil
	}
	if due.byCaller() && err != nil {
		return 0, err
	}
	f.observe(step, start, f.size)
	return freed, err
}

// removeName durably removes the file from the log's directory. It moves the file to the Recycler
// if possible and deletes it otherwise. It returns StepRecycle or StepUnlink accordingly.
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

// rename moves the file to the Recycler's directory if it was offered for recycling and the
// Recycler has room. It reports whether the file was moved.
func (f *File) rename() bool {
	e := &f.teardown
	e.mu.Lock()
	offered := e.offered
	e.mu.Unlock()
	if !offered || e.reaper == nil || e.reaper.opt.Recycler == nil {
		return false
	}
	path, ok, err := e.reaper.opt.Recycler.accept(f.path)
	if !ok {
		e.reaper.opt.Optional.Record("recycle", err, "files are deleted")
		return false
	}
	e.mu.Lock()
	e.recycled = path
	e.mu.Unlock()
	return true
}

// observe reports a completed step of the file's destruction to ReaperOptions.Observe.
func (f *File) observe(step string, start time.Time, bytes int64) {
	if r := f.teardown.reaper; r != nil && r.opt.Observe != nil && f.teardown.destroyed.Load() {
		r.opt.Observe(DestroyStep{Path: f.path, Name: step, Start: start, Duration: time.Since(start), Bytes: bytes})
	}
}
