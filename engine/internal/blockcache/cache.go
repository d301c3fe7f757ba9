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
	find        func(offset int64) *segment.File // immutable
	syncing     func() bool                      // immutable
	now         func() time.Time                 // immutable
	size        int64                            // immutable; bytes
	singleSlots chan struct{}

	loadedBytes, singleBytes atomic.Int64

	mu      sync.Mutex // guards the following fields
	memory  memory
	streams streams
	tally   tally
	batches int      // in flight
	queue   []*block // those with needed pages, oldest first

	users  int         // calls and batches in progress
	unused sync.Cond   // signals that users has become 0
	used   bool        // since idle was set
	idle   *time.Timer // nil while the cache is empty
	closed bool
}

// New returns a cache of at most the given size in bytes, which it takes only while it is in use.
// The find function returns the file that holds a log offset, or nil. The syncing function reports
// whether puts are waiting for the disk, and must not block.
func New(size int64, find func(offset int64) *segment.File, syncing func() bool) *Cache {
	c := &Cache{find: find, syncing: syncing, now: time.Now, size: size, singleSlots: make(chan struct{}, singleReads)}
	c.memory = memory{mu: &c.mu, capacity: int(size / pageBytes)}
	c.unused.L = &c.mu
	c.reset()
	return c
}

// reset empties the cache and frees its memory. The cache must have no users.
func (c *Cache) reset() {
	c.memory.reset()
	c.streams = streams{memory: &c.memory, byQueue: make(map[any][]*stream)}
	c.tally = tally{}
	c.idle = nil
}

// enter locks the cache and keeps it from being reset until leave. It fails if the cache is closed.
func (c *Cache) enter() bool {
	c.mu.Lock()
	if c.closed {
		c.mu.Unlock()
		return false
	}
	if c.idle == nil {
		c.idle = time.AfterFunc(idleTime, c.resetIfIdle)
	}
	c.users++
	return true
}

// leave unlocks the cache.
func (c *Cache) leave() {
	c.used = true
	c.users--
	if c.users == 0 {
		c.unused.Broadcast()
	}
	c.mu.Unlock()
}

// resetIfIdle runs every idleTime, and empties a cache that was not used since the last time.
func (c *Cache) resetIfIdle() {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case c.closed:
	case c.used || c.users > 0:
		c.used = false
		c.streams.closeIfIdle(c.now())
		c.idle.Reset(idleTime)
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
		c.unused.Wait()
	}
	if c.idle != nil {
		c.idle.Stop()
	}
	c.reset()
}

// ReadBytes returns the number of bytes that have been read into the cache, and by single reads.
func (c *Cache) ReadBytes() (loaded, single int64) { return c.loadedBytes.Load(), c.singleBytes.Load() }

// extentOf returns the extent for a range of the log, and reports whether the cache can hold it.
// The range comes from a file that may be corrupt.
func (c *Cache) extentOf(offset, size int64) (extent, bool) {
	f := c.find(offset)
	if f == nil || f.Destroying() {
		return extent{}, false
	}
	if size <= 0 || size > c.largestExtent() {
		return extent{}, false
	}
	pos := offset - f.Base()
	return extent{f, pos, size}, pos+size <= f.Settled()
}

// largestExtent returns the size of the largest range that is loaded for one read.
func (c *Cache) largestExtent() int64 { return c.size / 8 }

// misses reports whether a page of e is neither in memory nor on its way. The caller holds mu.
func (c *Cache) misses(e extent) bool {
	if e.size > 0 && c.memory.blocks[e.blockOffset()] == nil {
		return true // without creating the block
	}
	for b, pages := range c.memory.blocksOf(e) {
		unqueued := b.absent(pages) &^ b.needed
		if unqueued != 0 {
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

// charge accounts for a read that was not announced, and queues the blocks that are then worth
// loading. It reports whether one of them follows another such block. The caller holds mu.
func (c *Cache) charge(e extent, miss bool) (sequential bool) {
	for b, pages := range c.memory.blocksOf(e) {
		roomBytes := int64(c.memory.room()) * pageBytes
		worthLoading := c.tally.charge(b.offset(), pages, miss, roomBytes)
		if !worthLoading {
			continue
		}
		unqueued := b.absent(allPages) &^ b.needed
		c.memory.guessed += unqueued.len()
		c.need(b, allPages)
		if previous := c.tally.accounts[b.offset()-BlockBytes]; previous.dense {
			sequential = true
		}
	}
	return sequential
}

// needAll queues the absent pages of e. The caller holds mu.
func (c *Cache) needAll(e extent) {
	for b, pages := range c.memory.blocksOf(e) {
		c.need(b, pages)
	}
}
