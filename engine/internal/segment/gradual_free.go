package segment

import (
	"math"
	"os"
	"syscall"
	"time"

	"commitlab/engine/fsutil"
)

// A disk that discards freed blocks serves little else meanwhile, so freeing 1 GiB at once stalls
// reads and syncs. With ReaperOptions.Gradual, a large file is truncated in pieces instead. The
// pauses between them follow what a piece has cost, and shorten as Reaper.SetLeastRate demands.
const (
	// mostFreedAtOnce is the size of the largest file that is simply closed.
	mostFreedAtOnce = 8 * shrinkBytes
	// shrinkBytes is the size of the smallest piece.
	shrinkBytes = 4 << 20
	// piecesPerSecond is the frequency above which a higher rate makes the pieces larger.
	piecesPerSecond = 100
	// shrinkPause is the longest pause, as a multiple of the time that the last piece took.
	shrinkPause = 2
)

// pieceBytes returns how much of size to free in one call, given the least bytes per second.
func pieceBytes(size int64, leastRate float64) int64 {
	return int64(min(max(shrinkBytes, leastRate/piecesPerSecond), float64(size)))
}

// pauseAfter returns the pause after freeing a piece of the given size, which took the time cost.
func pauseAfter(piece int64, cost time.Duration, leastRate float64) time.Duration {
	allowed := float64(piece) / leastRate * float64(time.Second)
	spare := allowed - float64(cost)
	return time.Duration(min(max(spare, 0), float64(shrinkPause*cost)))
}

// shrinks reports whether f is to be freed gradually.
func (f *File) shrinks() bool {
	return f.opt.Reaper != nil && f.opt.Reaper.opt.Gradual && f.size > mostFreedAtOnce
}

// openForShrink opens a file that is about to be unlinked, if it is to be freed gradually. If that
// fails, the file is freed at once.
func (f *File) openForShrink() {
	t := &f.teardown
	if f.shrinks() && f.Opened() && t.shrinking == nil {
		t.shrinking, _ = fsutil.OpenFile(f.Path(), os.O_RDWR)
	}
}

// shrink frees the blocks of a file that is no longer mapped, and closes the descriptor from
// openForShrink. It never truncates a file that still has a name, such as a hard link or the target
// of a symbolic link. It returns the time spent in pauses.
func (f *File) shrink() (paused time.Duration, err error) {
	t := &f.teardown
	file := t.shrinking
	if file == nil {
		return 0, nil
	}
	t.shrinking = nil
	info, err := file.Stat()
	unlinked := err == nil && info.Sys().(*syscall.Stat_t).Nlink == 0
	if unlinked {
		paused = f.truncateGradually(file)
	}
	return paused, file.Close()
}

// truncateGradually truncates file piece by piece, and returns the time spent in pauses. It stops
// early if there is no time or a call fails. Closing the file then frees the rest.
func (f *File) truncateGradually(file *os.File) (paused time.Duration) {
	var owed time.Duration // the sum of all pauses, so that a late timer shortens the next ones
	for size := f.size; size > 0; {
		rate := f.opt.Reaper.rateFor(f)
		if math.IsInf(rate, 1) {
			break
		}
		piece := pieceBytes(size, rate)
		size -= piece
		start := time.Now()
		if err := file.Truncate(size); err != nil {
			break
		}
		end := time.Now()
		owed += pauseAfter(piece, end.Sub(start), rate)
		if owed > paused {
			time.Sleep(owed - paused)
			paused += time.Since(end)
		}
	}
	return paused
}

// rateFor returns the least bytes per second at which f must be freed. That is infinite after
// Hurry, and unless Step is working on f.
func (r *Reaper) rateFor(f *File) float64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.hurried || len(r.queue) == 0 || r.queue[0] != f {
		return math.Inf(1)
	}
	return r.leastRate
}

// SetLeastRate sets the speed, in bytes per second, below which pauses must not slow the freeing of
// files. It may be infinite, and applies from the next piece on.
func (r *Reaper) SetLeastRate(rate float64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.leastRate = rate
}

// Hurry makes the Reaper free all files at once from now on, so that closing the store does not
// wait for the pauses between pieces.
func (r *Reaper) Hurry() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.hurried = true
}
