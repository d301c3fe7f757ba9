package segment

import (
	"os"
	"syscall"
	"time"

	"commitlab/engine/fsutil"
)

// A disk that discards freed blocks serves little else meanwhile. Freeing 1 GiB at once can
// therefore stall durable appends for tens of milliseconds. With ReaperOptions.Gradual, a large
// file is truncated in pieces instead, with pauses that leave most of the disk's time to appends.
const (
	// mostFreedAtOnce is the size of the largest file that is simply closed.
	mostFreedAtOnce = 8 * shrinkBytes
	// shrinkBytes is the size of one piece.
	shrinkBytes = 4 << 20
	// shrinkPause is the length of a pause, as a multiple of the time that the last piece took.
	shrinkPause = 2
	// mostWaiting is the number of large files in the backlog above which they are freed at once.
	// It is the number that one retention pass deletes.
	mostWaiting = 10
)

// shrinks reports whether f is to be freed gradually.
func (f *File) shrinks() bool {
	return f.opt.Reaper != nil && f.opt.Reaper.opt.Gradual && f.size > mostFreedAtOnce
}

// openForShrink opens a file that is about to be unlinked, if it is to be freed gradually. If that
// fails, the file is freed at once.
func (f *File) openForShrink() {
	e := &f.teardown
	if f.shrinks() && f.Opened() && e.shrinking == nil {
		e.shrinking, _ = fsutil.OpenFile(f.Path(), os.O_RDWR)
	}
}

// shrink frees the blocks of a file that is no longer mapped, and closes the descriptor from
// openForShrink. It never truncates a file that still has a name, such as a hard link or the target
// of a symbolic link. It returns the time spent in pauses.
func (f *File) shrink() (paused time.Duration, err error) {
	e := &f.teardown
	file := e.shrinking
	if file == nil {
		return 0, nil
	}
	e.shrinking = nil
	if info, err := file.Stat(); err == nil && info.Sys().(*syscall.Stat_t).Nlink == 0 {
		for size := f.size; size > 0 && f.opt.Reaper.hasTimeFor(f); {
			size = max(size-shrinkBytes, 0)
			start := time.Now()
			if file.Truncate(size) != nil {
				break // closing frees the rest
			}
			end := time.Now()
			time.Sleep(shrinkPause * end.Sub(start))
			paused += time.Since(end)
		}
	}
	return paused, file.Close()
}

// hasTimeFor reports whether f may be freed in pieces. That is the case while Step is working on it,
// unless too many large files are waiting or Hurry has been called.
func (r *Reaper) hasTimeFor(f *File) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	large := 0
	for _, waiting := range r.queue {
		if waiting.size > mostFreedAtOnce {
			large++
		}
	}
	return !r.hurried && large <= mostWaiting && len(r.queue) > 0 && r.queue[0] == f
}

// Hurry makes the Reaper free all files at once from now on, so that closing the store does not
// wait for the pauses between pieces.
func (r *Reaper) Hurry() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.hurried = true
}
