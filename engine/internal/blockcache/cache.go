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
	c.memory, c.unused.L = memory{mu: &c.mu, capacity: int(size / pageBytes)}, &c.mu
	c.reset()
	return c
}

func (c *Cache) reset() {
	c.memory.reset()
	c.streams, c.tally, c.idle = streams{memory: &c.memory, byQueue: make(map[any][]*stream)}, tally{}, nil
}

// enter locks the cache and keeps it from being reset until leave. It fails if the cache is closed.
func (c *Cache) enter() bool {
	if c.mu.Lock(); c.closed {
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
	if c.users--; c.users == 0 {
		c.unused.Broadcast()
	}
	c.mu.Unlock()
}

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
	for c.closed = true; c.users > 0; {
		c.unused.Wait()
	}
	if c.idle != nil {
		c.idle.Stop()
	}
	c.reset()
}

// ReadBytes returns the number of bytes that have been read into the cache, and by single reads.
func (c *Cache) ReadBytes() (loaded, single int64) { return c.loadedBytes.Load(), c.singleBytes.Load() }

// extentOf returns the extent for a range of the log, and reports whether the cache can hold it. The
// range comes from a file that may be corrupt.
func (c *Cache) extentOf(offset, size int64) (extent, bool) {
	f := c.find(offset)
	if f == nil || f.Destroying() || size <= 0 || size > c.size/8 {
		return extent{}, false
	}
	return extent{f, offset - f.Base(), size}, offset-f.Base()+size <= f.Settled()
}

// misses reports whether a page of e is neither in memory nor on its way. The caller holds mu.
func (c *Cache) misses(e extent) bool {
	if e.size > 0 && c.memory.blocks[e.offset()-e.pos%BlockBytes] == nil {
		return true // without creating the block
	}
	for b, pages := range c.memory.blocksOf(e) {
		if b.absent(pages)&^b.needed != 0 {
			return true
		}
	}
	return false
}

// charge accounts for a read that was not announced, and queues the blocks that are then worth
// loading. It reports whether one of them follows another such block. The caller holds mu.
func (c *Cache) charge(e extent, miss bool) (sequential bool) {
	for b, pages := range c.memory.blocksOf(e) {
		if c.tally.charge(b.offset(), pages, miss, int64(c.memory.room())*pageBytes) {
			c.memory.guessed += b.absent(^b.needed).len()
			c.need(b, pageRange(0, blockPages))
			sequential = sequential || c.tally.accounts[b.offset()-BlockBytes].dense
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
