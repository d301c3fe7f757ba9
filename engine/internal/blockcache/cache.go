package blockcache

import (
	"sync"
	"sync/atomic"
	"time"

	"commitlab/engine/internal/segment"
)

const (
	// aheadBytes is how far in the log the cache reads ahead of a reader, so that the disk works
	// while the reader does.
	aheadBytes = 2 << 20
	// idleTime is how long an unused cache keeps its memory, at least.
	idleTime = 15 * time.Second
	// singleReads is the most single reads in flight. They do not queue behind the batches.
	singleReads = 16
)

// A Cache reads old records of one log. All readers share it, and it is safe for concurrent use.
type Cache struct {
	findFile    func(offset int64) *segment.File // immutable
	putsWaiting func() bool                      // immutable
	now         func() time.Time                 // immutable
	size        int64                            // immutable; bytes
	singleSlots chan struct{}

	loadedBytes, singleBytes atomic.Int64

	mu              sync.Mutex // guards the following fields
	memory          memory
	streams         streams
	tally           tally
	batchesInFlight int
	queue           []*block // those with needed pages, oldest first

	users     int         // calls and batches in progress
	noUsers   sync.Cond   // signals that users has become 0
	used      bool        // since idleTimer was set
	idleTimer *time.Timer // nil while the cache is empty
	closed    bool
}

// New returns a cache that uses at most maxBytes of memory, and frees that memory when idle.
// findFile returns the file that holds a log offset, or nil. putsWaiting reports whether puts are
// waiting for the disk, and must not block.
func New(maxBytes int64, findFile func(offset int64) *segment.File, putsWaiting func() bool) *Cache {
	c := &Cache{
		findFile:    findFile,
		putsWaiting: putsWaiting,
		now:         time.Now,
		size:        maxBytes,
		singleSlots: make(chan struct{}, singleReads),
	}
	c.memory = memory{mu: &c.mu, capacity: int(maxBytes / pageBytes)}
	c.noUsers.L = &c.mu
	c.reset()
	return c
}

// reset empties the cache and frees its memory. The cache must have no users.
func (c *Cache) reset() {
	c.memory.reset()
	c.streams = streams{memory: &c.memory, byQueue: make(map[any][]*stream)}
	c.tally = tally{}
	c.idleTimer = nil
}

// enter locks mu and registers the caller as a user, which prevents a reset until leave is called.
// It starts the idle timer if necessary. If the cache is closed, enter returns false with mu
// unlocked.
func (c *Cache) enter() bool {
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

// leave unregisters a user of the cache and unlocks mu. The last user wakes a waiting Close.
func (c *Cache) leave() {
	c.used = true
	c.users--
	if c.users == 0 {
		c.noUsers.Broadcast()
	}
	c.mu.Unlock()
}

// resetIfIdle runs every idleTime. It empties the cache if nobody has used it since the previous
// run. Otherwise it only closes idle streams and restarts the timer.
func (c *Cache) resetIfIdle() {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case c.closed: // Close resets the cache
	case c.used || c.users > 0:
		c.used = false
		c.streams.closeIfIdle(c.now())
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

// ReadBytes returns the number of bytes that have been read into the cache, and by single reads.
func (c *Cache) ReadBytes() (loaded, single int64) { return c.loadedBytes.Load(), c.singleBytes.Load() }

// extentOf converts a range of the log to a range of a file, and reports whether the cache can hold
// that range. The arguments are validated, because they may come from a corrupt queue entry.
func (c *Cache) extentOf(offset, size int64) (extent, bool) {
	f := c.findFile(offset)
	if f == nil || f.Destroying() {
		return extent{}, false
	}
	if size <= 0 || size > c.largestExtent() {
		return extent{}, false
	}
	pos := offset - f.Base()
	settled := pos+size <= f.Settled() // later pages may still change
	return extent{f, pos, size}, settled
}

// largestExtent returns the size of the largest range that is loaded for one read.
func (c *Cache) largestExtent() int64 { return c.size / 8 }

// misses reports whether e has a page that is not in memory, being read or queued for reading. The
// caller holds mu.
func (c *Cache) misses(e extent) bool {
	if e.size > 0 && c.memory.blocks[e.blockOffset()] == nil {
		return true // blocksOf would allocate the block
	}
	for b, pages := range c.memory.blocksOf(e) {
		unqueuedPages := b.absent(pages) &^ b.needed
		if unqueuedPages != noPages {
			return true
		}
	}
	return false
}

// These are the values of the parameter miss, which says whether a read went to the disk.
const (
	cacheMiss = true
	cacheHit  = false
)

// charge adds the cost of an unannounced read of e to the blocks that e covers. A block whose reads
// have made it worth loading is queued as a whole. sequential is true if the block before such a
// block was also found worth loading, which suggests a scan. The caller holds mu.
func (c *Cache) charge(e extent, miss bool) (sequential bool) {
	for b, pages := range c.memory.blocksOf(e) {
		roomBytes := int64(c.memory.availableFrames()) * pageBytes
		worthLoading := c.tally.charge(b.offset(), pages, miss, roomBytes)
		if !worthLoading {
			continue
		}
		unqueuedPages := b.absent(allPages) &^ b.needed
		// No reader has announced these pages, so let the memory keep that many more spare ones.
		c.memory.speculativePages += unqueuedPages.len()
		c.queuePages(b, allPages)
		if previousBlock := c.tally.accounts[b.offset()-BlockBytes]; previousBlock.dense {
			sequential = true
		}
	}
	return sequential
}

// queueExtent queues the absent pages of e. The caller holds mu.
func (c *Cache) queueExtent(e extent) {
	for b, pages := range c.memory.blocksOf(e) {
		c.queuePages(b, pages)
	}
}
