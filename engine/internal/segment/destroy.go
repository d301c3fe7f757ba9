package segment

import (
	"errors"
	"fmt"
	"os"
	"time"
)

// Destroy deletes the file and rejects new references to it. The mapping and the disk blocks are
// released after the last reader has finished. The done result reports whether that has happened.
//
// The deletion is durable when Destroy returns, so that a crash cannot leave a gap between files.
// If deleting the file fails, the next call tries again. The mapping is kept until the file is
// unlinked. Destroy is idempotent and safe for concurrent use.
func (f *File) Destroy() (done bool, err error) {
	t := &f.teardown
	t.requestDestroy()

	stepErr := f.unlinkAndRelease()
	if stepErr == nil { // sync last, because freeing the space need not wait for the disk
		if err := f.syncRemoval(); err != nil {
			return false, err
		}
	}
	// Check the state even after a failure: a concurrent call may have finished the teardown.
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.state == closed {
		return true, errors.Join(stepErr, t.err)
	}
	return false, stepErr
}

// unlinkAndRelease does the part of a deletion that runs in Destroy. It unlinks the file and
// rejects new readers, even if the unlink fails. Steps that an earlier call has completed are skipped.
func (f *File) unlinkAndRelease() error {
	triedUnlink, _, err := f.runTeardownStep(destroyCaller) // unlinks, unless an earlier call did
	first, last := f.releaseOwner()
	switch {
	case last && f.opt.FreeInDestroy && f.opt.Reaper != nil && !f.freesGradually():
		f.opt.Reaper.freedBytes.Add(f.tearDown())
	case last:
		f.scheduleTeardown()
	case triedUnlink && !first: // the last reader may have left before the unlink
		f.scheduleTeardown()
	}
	return err
}

// requestDestroy updates the teardown state for a call of Destroy. The first call marks the file
// for unlinking.
func (t *teardown) requestDestroy() {
	t.mu.Lock()
	defer t.mu.Unlock()
	firstRequest := t.markDestroying()
	// The state unnamed normally means that the file is unlinked. Shutdown also sets that state,
	// but leaves the file on disk.
	shutDownButOnDisk := firstRequest && t.state == unnamed
	if t.state == serving || shutDownButOnDisk {
		t.state = unlinkPending
	}
}

// releaseOwner rejects new readers and releases the owner's reference, which a File has from its
// creation. The results are those of lifetime.shutdown. Whoever releases the last reference must
// perform or schedule the teardown.
func (f *File) releaseOwner() (first, last bool) {
	first, last = f.refs.shutdown()
	if last {
		f.onLastRelease()
	}
	return first, last
}

// RejectReaders rejects new readers of the file without deleting it yet. The caller must call
// Destroy later. RejectReaders reports whether existing readers still hold the file.
func (f *File) RejectReaders() (held bool) {
	t := &f.teardown
	t.mu.Lock()
	t.markDestroying()
	t.mu.Unlock()
	if _, last := f.releaseOwner(); last {
		f.scheduleTeardown()
	}
	return f.Held()
}

// markDestroying records the start of the file's destruction and reports whether this is the first
// call. The caller holds mu.
func (t *teardown) markDestroying() (first bool) {
	if t.destroyRequested.Load() {
		return false
	}
	t.requestedAt = new(time.Now())
	t.destroyRequested.Store(true)
	return true
}

// Shutdown closes the file without deleting it. New references are rejected, and the file is
// unmapped when the last reference is released.
func (f *File) Shutdown() {
	f.AdvanceModTime()
	f.teardown.mu.Lock()
	if f.teardown.state == serving || f.teardown.state == unlinkPending {
		f.teardown.state = unnamed // skips the unlink step
	}
	f.teardown.mu.Unlock()
	// After RejectReaders, the last reader may have left before the state change above.
	if first, last := f.releaseOwner(); last || !first {
		f.scheduleTeardown()
	}
}

// Destroying reports whether Destroy or RejectReaders has been called.
func (f *File) Destroying() bool { return f.teardown.destroyRequested.Load() }

// Held reports whether the file's owner or any reader still holds a reference to it.
func (f *File) Held() bool { return !f.refs.allReleased() }

// AwaitsReaper reports whether the file has no references left and is waiting for the reaper to
// unmap and close it.
func (f *File) AwaitsReaper() bool {
	f.teardown.mu.Lock()
	defer f.teardown.mu.Unlock()
	return f.teardown.state != closed && f.refs.allReleased()
}

// perform executes one cleanup action on the file, such as deleting, unmapping or closing it. It
// reports the duration to the observer, and returns the number of disk bytes freed.
func (f *File) perform(step action) (freedBytes int64, err error) {
	start := time.Now()
	var phase string
	var paused time.Duration
	switch step {
	case removeName:
		phase = PhaseUnlink
		err = f.removeName()
	case unmap:
		phase = PhaseUnmap
		if err = f.region.Unmap(); err != nil {
			err = fmt.Errorf("unmap %s: %w", f.Path(), err)
		}
	case closeFile:
		phase = PhaseClose
		paused, err = f.closeAndFree()
		freedBytes = f.size
	case markClosed: // the file was never opened, so there is no system call to time
		return f.size, nil
	}
	if step.runsInDestroy() && err != nil {
		return 0, err // Destroy will retry, so the phase is not reported yet
	}
	f.reportPhase(phase, start, paused)
	return freedBytes, err
}

// closeAndFree closes the file's descriptors, which frees the blocks of a deleted file. It returns
// the time spent in the pauses of a gradual truncation.
func (f *File) closeAndFree() (pauseTime time.Duration, err error) {
	var closeErr error
	if file := f.descriptor.Swap(nil); file != nil {
		if err := file.Close(); err != nil {
			closeErr = fmt.Errorf("close %s: %w", f.Path(), err)
		}
	}
	// A file that is truncated gradually has a second descriptor, which shrink must always close.
	pauseTime, shrinkErr := f.shrink()
	f.opt.Reaper.countFreed(f)
	return pauseTime, errors.Join(closeErr, shrinkErr)
}

// removeName unlinks the file. The caller must then call syncRemoval to make the unlink durable.
// Only for a file that will be truncated gradually does removeName sync at once.
func (f *File) removeName() error {
	f.openForShrink() // a gradual truncation needs a descriptor, so open one while the name exists
	if err := f.opt.Disk.Remove(f.Path()); err != nil && !errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("remove %s: %w", f.Path(), err)
	}
	f.unsyncedRemoval.Store(true)
	willBeTruncated := f.teardown.shrinkFile != nil
	if willBeTruncated {
		return f.syncRemoval() // sync now, or a crash could bring back a truncated file
	}
	return nil
}

// syncRemoval syncs the directory if the file has been unlinked and the unlink is not durable yet.
func (f *File) syncRemoval() error {
	if f.unsyncedRemoval.Load() {
		if err := f.opt.Disk.SyncDir(f.dir()); err != nil {
			return fmt.Errorf("sync directory of %s: %w", f.Path(), err)
		}
		f.unsyncedRemoval.Store(false)
	}
	return nil
}

// noPause is the pause time of a phase that includes no gradual truncation of its own.
const noPause time.Duration = 0

// reportPhase reports a completed phase of the file's destruction to ReaperOptions.Observe.
func (f *File) reportPhase(phase string, start time.Time, paused time.Duration) {
	r := f.opt.Reaper
	if r == nil || r.opt.Observe == nil || !f.Destroying() {
		return
	}
	r.opt.Observe(DestroyPhase{
		Path:     f.Path(),
		Name:     phase,
		Start:    start,
		Duration: time.Since(start),
		Paused:   paused,
		Bytes:    f.size,
	})
}
