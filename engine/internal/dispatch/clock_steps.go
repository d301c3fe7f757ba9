package dispatch

import (
	"log/slog"
	"slices"
	"sync"

	"commitlab/engine/internal/storedir"
)

// maxClockSteps limits the cost of a search by time in a log whose store times are unordered.
const maxClockSteps = 1000

// clockSteps lists the records that have an earlier store time than the record before them,
// usually because the clock was set back. Between two steps store times never decrease, so a
// search by time can bisect there. The dispatcher finds the steps and the checkpointer saves them.
// A step that is listed needlessly is harmless. The type is safe for concurrent use.
type clockSteps struct {
	dir    storedir.Layout
	logger *slog.Logger

	mu       sync.Mutex
	offsets  []int64 // guarded by mu; ascending log offsets; replaced, never modified
	unsaved  bool    // guarded by mu
	overflow bool    // guarded by mu; the maxClockSteps warning has been logged
}

// loadClockSteps reads the saved clock steps. If the file is unreadable, complete is false, and the
// steps must be found again by dispatching the whole log.
func loadClockSteps(dir storedir.Layout, logger *slog.Logger) (c *clockSteps, complete bool) {
	offsets, err := dir.LoadClockSteps()
	if err != nil {
		logger.Warn("cannot read the saved list of clock steps (places where store times decrease); rebuilding it from the commit log", "err", err)
	}
	return &clockSteps{dir: dir, logger: logger, offsets: offsets, unsaved: err != nil}, err == nil
}

// list returns the log offsets of the clock steps in ascending order. The caller must not modify
// the slice.
func (c *clockSteps) list() []int64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.offsets
}

// add records a clock step at a log offset.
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

// save drops the clock steps at or before logMin, the start of the log, and writes the rest to
// disk.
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

// SaveClockSteps makes the clock steps durable.
func (d *Dispatcher) SaveClockSteps() error { return d.steps.save(d.log.Min()) }
