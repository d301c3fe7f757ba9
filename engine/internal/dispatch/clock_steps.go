package dispatch

import (
	"log/slog"
	"slices"
	"sync"

	"commitlab/engine/internal/storedir"
)

// maxClockSteps is the maximum number of backward jumps in store time that are tracked. Each one
// makes a search by time more expensive.
const maxClockSteps = 1000

// clockSteps lists the places in the commit log where the store time decreases, usually because the
// system clock was set back. A search by time needs the list, because binary search works only
// between two such places. An unnecessary entry is harmless. The type is safe for concurrent use.
type clockSteps struct {
	dir    storedir.Layout
	logger *slog.Logger

	mu       sync.Mutex
	offsets  []int64 // guarded by mu; ascending log offsets; replaced, never modified
	unsaved  bool    // guarded by mu
	overflow bool    // guarded by mu; the maxClockSteps warning has been logged
}

// loadClockSteps reads the saved list of log offsets at which the store time decreases. If the file
// is unreadable, it returns complete=false. The caller must then dispatch the whole log to rebuild
// the list.
func loadClockSteps(dir storedir.Layout, logger *slog.Logger) (c *clockSteps, complete bool) {
	offsets, err := dir.LoadClockSteps()
	if err != nil {
		logger.Warn("cannot read the saved list of clock steps (places where store times decrease); rebuilding it from the commit log", "err", err)
	}
	return &clockSteps{dir: dir, logger: logger, offsets: offsets, unsaved: err != nil}, err == nil
}

// list returns the log offsets at which the store time decreases, in ascending order. The caller
// must not modify the slice.
func (c *clockSteps) list() []int64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.offsets
}

// add notes that the record at a log offset has an earlier store time than the record before it.
func (c *clockSteps) add(offset int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch i, listed := slices.BinarySearch(c.offsets, offset); {
	case listed:
	case len(c.offsets) < maxClockSteps:
		c.offsets, c.unsaved = slices.Insert(slices.Clone(c.offsets), i, offset), true
	case !c.overflow:
		c.overflow = true
		c.logger.Warn("store times in the commit log decrease too often; a search by time may skip messages from this offset on",
			"offset", offset, "steps", maxClockSteps)
	}
}

// save writes the list to disk if it has changed. It first drops the offsets at or before logMin,
// the start of the commit log.
func (c *clockSteps) save(logMin int64) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if i, _ := slices.BinarySearch(c.offsets, logMin+1); i > 0 {
		c.offsets, c.unsaved = c.offsets[i:], true
	}
	if !c.unsaved {
		return nil
	}
	err := c.dir.SaveClockSteps(c.offsets)
	c.unsaved = err != nil
	return err
}

// ClockSteps returns the log offsets, in ascending order, of the records whose store time is
// earlier than that of the preceding record. The caller must not modify the slice.
func (d *Dispatcher) ClockSteps() []int64 { return d.steps.list() }

// SaveClockSteps durably saves the list of log offsets at which the store time decreases.
func (d *Dispatcher) SaveClockSteps() error { return d.steps.save(d.log.Min()) }
