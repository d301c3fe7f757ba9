package segment

import (
	"os"
	"syscall"
	"time"
)

// A disk that discards freed blocks serves little else meanwhile. Freeing 1 GiB at once can
// therefore stall durable appends for tens of milliseconds. With ReaperOptions.Gradual, a large
// file is truncated in pieces instead, with pauses that leave most of the disk's time to appends.
const (
	// mostFreedAtOnce is the size of the largest file that is simply closed.
	mostFreedAtOnce = 64 << 20
	// shrinkBytes is the size of one piece.
	shrinkBytes = 4 << 20
	// shrinkPause is the length of a pause, as a multiple of the time that the last piece took.
	shrinkPause = 2
)

// openForShrink opens a file that is about to be unlinked, if it is to be freed gradually. If that
// fails, the file is freed at once.
func (f *File) openForShrink() {
	e := &f.teardown
	if e.reaper != nil && e.reaper.opt.Gradual && f.size > mostFreedAtOnce && f.Opened() && e.shrinking == nil {
		e.shrinking, _ = openFile(f.path, os.O_RDWR)
	}
}

// shrink frees the blocks of a file that is no longer mapped, and closes the descriptor from
// openForShrink. It frees the rest at once if other files are waiting. It never truncates a file
// that still has a name, such as a hard link or the target of a symbolic link.
func (f *File) shrink() error {
	e := &f.teardown
	file := e.shrinking
	if file == nil {
		return nil
	}
	e.shrinking = nil
	if info, err := file.Stat(); err == nil && info.Sys().(*syscall.Stat_t).Nlink == 0 {
		for size := f.size; size > 0 && e.reaper.onlyHas(f); {
			size = max(size-shrinkBytes, 0)
			start := time.Now()
			if file.Truncate(size) != nil {
				break // closing frees the rest
			}
			time.Sleep(shrinkPause * time.Since(start))
		}
	}
	return file.Close()
}

// onlyHas reports whether f is the only file in the backlog.
func (r *Reaper) onlyHas(f *File) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return len(r.queue) == 1 && r.queue[0] == f
}
