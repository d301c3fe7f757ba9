package dispatch

import (
	"log/slog"
	"slices"
	"sync"

	"commitlab/engine/internal/storedir"
)

// maxClockJumps is the maximum number of backward jumps in store time that are tracked. Each one
// makes a search by time more expensive.
const maxClockJumps = 1000

// clockJumps lists the places in the commit log where the store time decreases, usually because the
// system clock was set back. A search by time needs the list, because binary search works only
// between two such places. An unnecessary entry is harmless. The type is safe for concurrent use.
type clockJumps struct {
	dir    storedir.Layout
	logger *slog.Logger

	saveMu sync.Mutex // serializes save; acquired before mu

	mu         sync.Mutex
	offsets    []int64 // guarded by mu; ascending log offsets; replaced, never modified
	unsaved    bool    // guarded by mu
	warnedFull bool    // guarded by mu; the maxClockJumps warning has been logged
}

// loadClockJumps reads the saved list of log offsets at which the store time decreases. If the file
// is unreadable, it returns complete=false. The caller must then dispatch the whole log to rebuild
// the list.
func loadClockJumps(dir storedir.Layout, logger *slog.Logger) (c *clockJumps, complete bool) {
	offsets, err := dir.LoadClockJumps()
	complete = err == nil
	if !complete {
		logger.Warn("cannot read the saved list of clock jumps (places where store times decrease); rebuilding it from the commit log",
			"err", err)
	}
	return &clockJumps{dir: dir, logger: logger, offsets: offsets, unsaved: !complete}, complete
}

// list returns the log offsets at which the store time decreases, in ascending order. The caller
// must not modify the slice.
func (c *clockJumps) list() []int64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.offsets
}

// add notes that the record at a log offset has an earlier store time than the record before it.
//
// If the list is full, it ignores the offset and logs one warning.
func (c *clockJumps) add(offset int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	i, listed := slices.BinarySearch(c.offsets, offset)
	if listed {
		return
	}
	switch {
	case len(c.offsets) < maxClockJumps:
		c.offsets = slices.Insert(slices.Clone(c.offsets), i, offset)
		c.unsaved = true
	case !c.warnedFull:
		c.warnedFull = true
		c.logger.Warn("store times in the commit log decrease too often; a search by time may skip messages from this offset on",
			"offset", offset, "jumps", maxClockJumps)
	}
}

// save writes the list to disk if it has changed. It first drops the offsets at or before logMin,
// the start of the commit log. It writes without mu, which the dispatcher needs.
func (c *clockJumps) save(logMin int64) error {
	c.saveMu.Lock()
	defer c.saveMu.Unlock()

	c.mu.Lock()
	expiredCount, _ := slices.BinarySearch(c.offsets, logMin+1)
	offsets := c.offsets[expiredCount:]
	changed := c.unsaved || expiredCount > 0
	c.offsets = offsets
	c.unsaved = false
	c.mu.Unlock()
	if !changed {
		return nil
	}

	err := c.dir.SaveClockJumps(offsets)
	if err != nil {
		c.mu.Lock()
		c.unsaved = true // so that the next call retries
		c.mu.Unlock()
	}
	return err
}

// ClockJumps returns the log offsets, in ascending order, of the records whose store time is
// earlier than that of the preceding record. The caller must not modify the slice.
func (d *Dispatcher) ClockJumps() []int64 { return d.jumps.list() }

// SaveClockJumps durably saves the list of log offsets at which the store time decreases.
func (d *Dispatcher) SaveClockJumps() error { return d.jumps.save(d.log.MinOffset()) }
