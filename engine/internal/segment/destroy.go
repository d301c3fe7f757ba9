package segment

import (
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"time"

	"commitlab/engine/mmap"
)

// Never is an unlimited grace period for File.Destroy. Readers may then keep a deleted file mapped
// for as long as they like.
const Never = time.Duration(math.MaxInt64)

// Destroy deletes the file and rejects new references to it. The mapping and the disk blocks are
// released after the last reader has finished. The done result reports whether that has happened.
//
// Readers may keep the file for the grace period, which starts at the first call. A call after that
// period replaces their pages with zeros to free the disk space, and marks their views as revoked.
//
// If deleting the file or replacing its pages fails, the next call tries again. The mapping is kept
// until the deletion succeeds. Destroy is idempotent and safe for concurrent use.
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

// Withdraw rejects new readers of the file without deleting it yet. The caller must call Destroy
// later. Withdraw returns true while existing readers still hold the file, until the grace period
// expires. That period starts at the first call.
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

// OfferRecycling allows the file to be kept for reuse when it is later destroyed. It has no effect
// on a file that existed when the log was opened, because such a file may contain arbitrary bytes.
func (f *File) OfferRecycling() {
	f.teardown.mu.Lock()
	defer f.teardown.mu.Unlock()
	f.teardown.offered = f.origin != found
}

// perform executes one cleanup action on the file, such as deleting, unmapping or closing it. It
// returns the number of disk bytes freed. The parameter "recycled" is the file's path in the
// recycle directory, or empty if it was not moved there.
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
		if f.noReadAhead.Load() {
			_ = f.region.Advise(0, f.size, mmap.Normal) // only a hint
		}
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
