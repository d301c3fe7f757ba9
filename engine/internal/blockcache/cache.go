package blockcache

import (
	"sync"
	"sync/atomic"
	"time"

	"commitlab/engine/internal/optional"
	"commitlab/engine/internal/segment"
	"commitlab/engine/internal/timing"
)

const (
	// aheadBytes is how far in the log the cache reads ahead of a reader, so that the disk works
	// while the reader does.
	aheadBytes = 2 << 20
	// idleTime is how long an unused cache keeps its memory, at least.
	idleTime = 15 * time.Second
)

// A Cache reads old records of one log. All readers share it, and it is safe for concurrent use.
type Cache struct {
	findFile    func(offset int64) *segment.File // immutable
	putsWaiting func() bool                      // immutable
	now         func() time.Time                 // immutable
	maxBytes    int64                            // immutable
	readFailed  func(error)                      // immutable
	calls       *optional.Calls                  // immutable

	loadedBytes atomic.Int64
	readTimes   timing.Counter

	mu              sync.Mutex // guards the following fields
	memory          memory
	streams         streams
	readCosts       tally
	batchesInFlight int
	queuedBlocks    []*block // those with queued pages, oldest first

	users        int         // calls and batches in progress
	noUsers      sync.Cond   // signals that users has become 0
	recentlyUsed bool        // since idleTimer was set
	idleTimer    *time.Timer // nil while the cache is empty
	closed       bool
}

// New returns a cache that uses at most maxBytes of memory, and frees that memory when idle.
// findFile returns the file that holds a log offset, or nil. putsWaiting reports whether puts are
// waiting for the disk, and must not block. readFailed receives the error of each failed disk read.
// calls records whether direct I/O is in effect.
func New(
	maxBytes int64, findFile func(offset int64) *segment.File, putsWaiting func() bool,
	readFailed func(error), calls *optional.Calls,
) *Cache {
	c := &Cache{
		findFile:    findFile,
		putsWaiting: putsWaiting,
		now:         time.Now,
		maxBytes:    maxBytes,
		readFailed:  readFailed,
		calls:       calls,
	}
	c.memory = memory{mu: &c.mu, maxFrames: int(maxBytes / pageBytes)}
	c.noUsers.L = &c.mu
	c.reset()
	return c
}

// reset empties the cache and frees its memory. The cache must have no users.
func (c *Cache) reset() {
	c.memory.reset()
	c.streams = streams{memory: &c.memory, byReader: make(map[any][]*stream)}
	c.readCosts = tally{}
	c.idleTimer = nil
}

// lockAndEnter locks mu and registers the caller as a user, which prevents a reset until
// leaveAndUnlock. It starts the idle timer if necessary. If the cache is closed, it returns false
// with mu unlocked.
func (c *Cache) lockAndEnter() bool {
	c.mu.Lock()
	if c.closed {
		c.mu.Unlock()
		return false
	}
	if c.idleTimer == nil {
		c.idleTimer = time.AfterFunc(idleTime, c.resetIfIdle)
	}
	c.users++
	return true
}

// leaveAndUnlock unregisters a user of the cache and unlocks mu. The last user wakes a waiting
// Close.
func (c *Cache) leaveAndUnlock() {
	c.recentlyUsed = true
	c.users--
	if c.users == 0 {
		c.noUsers.Broadcast()
	}
	c.mu.Unlock()
}

// resetIfIdle runs every idleTime. It empties the cache if nobody has used it since the previous
// run. Otherwise it restarts the timer.
func (c *Cache) resetIfIdle() {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case c.closed: // Close resets the cache
	case c.recentlyUsed || c.users > 0:
		c.recentlyUsed = false
		c.idleTimer.Reset(idleTime)
	default:
		c.reset()
	}
}

// Close waits for the reads in flight and frees the cache's memory.
func (c *Cache) Close() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.closed = true
	for c.users > 0 {
		c.noUsers.Wait()
	}
	if c.idleTimer != nil {
		c.idleTimer.Stop()
	}
	c.reset()
}

// ReadBytes returns the number of bytes that have been read into the cache.
func (c *Cache) ReadBytes() int64 { return c.loadedBytes.Load() }

// extentOf converts a range of the log to a range of a file, and reports whether the cache can hold
// that range. The arguments are validated, because they may come from a corrupt queue entry.
func (c *Cache) extentOf(offset, size int64) (_ extent, cacheable bool) {
	f := c.findFile(offset)
	if f == nil || f.Destroying() {
		return extent{}, false
	}
	if size <= 0 || size > c.maxExtentBytes() {
		return extent{}, false
	}
	pos := offset - f.Base()
	stable := pos+size <= stablePosition(f) // no append will change these pages
	return extent{f, pos, size}, stable
}

// maxExtentBytes returns the size of the largest range that is loaded for one read.
func (c *Cache) maxExtentBytes() int64 { return c.maxBytes / 8 }

// needsDiskRead reports whether e needs a new disk read. That is so unless each of its pages is in
// memory, being read or queued for reading. The caller holds mu.
func (c *Cache) needsDiskRead(e extent) bool {
	if e.size > 0 && c.memory.blocks[e.blockOffset()] == nil {
		return true // a shortcut, because blocksOf would allocate the missing block
	}
	for b, pages := range c.memory.blocksOf(e) {
		unqueuedPages := b.absent(pages) &^ b.queued
		if unqueuedPages != noPages {
			return true
		}
	}
	return false
}

// queueHotBlocks counts a disk read of e that nobody has announced, and queues those of its blocks
// that are now worth loading whole. The caller holds mu.
func (c *Cache) queueHotBlocks(e extent) {
	for b, pages := range c.memory.blocksOf(e) {
		if c.readCosts.addRead(b.offset(), pages, int64(c.memory.availableFrames())*pageBytes) {
			// No reader has asked for these pages, so nothing protects them from eviction. Let the
			// cache grow by that many pages before it evicts any.
			c.memory.speculativePages += (b.absent(allPages) &^ b.queued).len()
			c.queuePages(b, allPages)
		}
	}
}

// queueExtent queues the pages of e for reading, unless they are in memory or being read. The
// caller holds mu, and calls startQueuedReads afterwards.
func (c *Cache) queueExtent(e extent) {
	for b, pages := range c.memory.blocksOf(e) {
		c.queuePages(b, pages)
	}
}
