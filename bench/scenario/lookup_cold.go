package scenario

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"sort"
	"sync"
	"sync/atomic"
	"time"

	"commitlab/bench/measure"
	"commitlab/engine"
)

// A coldLookup looks up keys in a commit log that is not in the page cache, so every record is read
// from disk. An independent 1 ms ticker runs concurrently and shows how much the readers' waits for
// the disk delay other goroutines.
//
//	log       │ block │ block │ block │ …     a round reads one record from
//	                                          each block, in random order
//	          evict ─► round ─► evict ─► round ─► …
//
// Because of read-ahead, a record is cold only if no nearby record was read since the last
// eviction. A block is therefore larger than Linux's default read-ahead. If the device uses a
// larger read-ahead and advise is not random, the counter roundBytes shows whether a round has
// cached the whole log.
//
// The worker that finishes a round evicts the log while the others wait. That time counts toward
// the operation "turn" but not toward "read". Evicting on a timer does not work: slow readers delay
// the evicting goroutine, and the log becomes cached.
type coldLookup struct {
	lookup
	blocks []int // index in put of each block's first message, then len(put)

	round    sync.RWMutex // held for reading during a lookup, for writing during eviction
	order    []int        // guarded by round; block numbers in reading order
	next     atomic.Int64 // index in order of the next block
	rand     *rand.Rand   // guarded by round
	evicting atomic.Bool

	ticks  durationBuffer
	stop   chan struct{}
	ticker sync.WaitGroup

	mu    sync.Mutex
	cache cacheStats // guarded by mu
}

// cacheStats describes how much of the commit log was in the page cache during a lookup_cold run.
type cacheStats struct {
	LogBytes int64 `json:"logBytes"`
	Blocks   int   `json:"blocks"` // number of reads per round
	Rounds   int64 `json:"rounds"` // number of evictions
	// Unknown, if set, explains why the kernel cannot report the cached pages. The byte counts
	// below are then zero.
	Unknown string `json:"unknown,omitempty"`
	// FilledBytes is the number of cached bytes after the store was filled. RoundBytes is the
	// maximum at the end of a round, and LeftBytes is the maximum after an eviction.
	FilledBytes int64 `json:"filledBytes"`
	RoundBytes  int64 `json:"roundBytes"`
	LeftBytes   int64 `json:"leftBytes"`
	TicksLost   int64 `json:"ticksLost,omitempty"`
}

const (
	tickerInterval = time.Millisecond
	// coldBlockBytes is twice the default amount that Linux reads around a faulting page.
	coldBlockBytes = 256 << 10
)

func newColdLookup(spec Spec) measure.Instance {
	return &coldLookup{
		lookup: lookup{filledStore: filledStore{spec: spec}},
		rand:   rand.New(rand.NewPCG(spec.Workload.Seed, 0)),
		ticks:  durationBuffer{op: opTicker}, stop: make(chan struct{}),
	}
}

// Setup fills the store and evicts its commit log from the page cache.
func (c *coldLookup) Setup(ctx context.Context) error {
	if err := c.lookup.Setup(ctx); err != nil {
		return err
	}
	end := c.put[len(c.put)-1].offset
	for at := int64(0); at <= end; at += coldBlockBytes {
		first := sort.Search(len(c.put), func(i int) bool { return c.put[i].offset >= at })
		if n := len(c.blocks); n == 0 || first > c.blocks[n-1] { // skip blocks that lie inside one large message
			c.order = append(c.order, len(c.blocks))
			c.blocks = append(c.blocks, first)
		}
	}
	c.blocks = append(c.blocks, len(c.put))
	c.cache.LogBytes, c.cache.Blocks = end+int64(c.put[len(c.put)-1].size), len(c.order)
	cached, err := c.cachedBytes()
	if errors.Is(err, errors.ErrUnsupported) {
		c.cache.Unknown, err = err.Error(), nil
	}
	c.cache.FilledBytes = cached
	if err == nil {
		err = c.begin()
	}
	if err != nil {
		return errors.Join(err, c.store.Close())
	}
	c.ticker.Go(c.tick)
	return nil
}

// cachedBytes returns the number of commit log bytes in the page cache, or 0 if the kernel cannot
// report it.
func (c *coldLookup) cachedBytes() (int64, error) {
	if c.cache.Unknown != "" { // immutable after Setup
		return 0, nil
	}
	stat, err := c.store.LogCache()
	return stat.CachedPages * int64(os.Getpagesize()), err
}

// begin evicts the commit log and starts a new round. Except during Setup, the caller must hold
// c.round for writing.
func (c *coldLookup) begin() error {
	c.evicting.Store(true)
	defer c.evicting.Store(false)
	before, err := c.cachedBytes()
	if err != nil {
		return err
	}
	if err := c.store.EvictLog(); err != nil {
		return err
	}
	after, err := c.cachedBytes()
	if err != nil {
		return err
	}
	c.mu.Lock()
	if c.cache.Rounds > 0 {
		c.cache.RoundBytes = max(c.cache.RoundBytes, before)
	}
	c.cache.LeftBytes = max(c.cache.LeftBytes, after)
	c.cache.Rounds++
	c.mu.Unlock()
	c.rand.Shuffle(len(c.order), func(i, j int) { c.order[i], c.order[j] = c.order[j], c.order[i] })
	c.next.Store(0)
	return nil
}

// tick wakes up every millisecond and records how late each wake-up is. Missed ticks also count as
// late. Ticks during an eviction are ignored.
func (c *coldLookup) tick() {
	begin := time.Now()
	for due := tickerInterval; ; due += tickerInterval {
		time.Sleep(due - time.Since(begin))
		select {
		case <-c.stop:
			return
		default:
		}
		if !c.evicting.Load() {
			c.ticks.add(time.Since(begin) - due)
		}
	}
}

// Op looks up a random message from the round's next unread block.
func (c *coldLookup) Op(w *measure.Worker) error {
	c.ticks.observe(w)
	block, err := c.take()
	if err != nil {
		return err
	}
	defer c.round.RUnlock()
	first, end := c.blocks[block], c.blocks[block+1]
	q := c.keyQuery(first + w.Rand.IntN(end-first))
	start := w.Now()
	if err := c.readers[w.ID].check(c.store, q); err != nil {
		return err
	}
	w.Observe(opRead, w.Now()-start)
	return nil
}

// take returns a block that has not been read in this round. On success, the caller holds c.round
// for reading and must unlock it.
func (c *coldLookup) take() (block int, err error) {
	for {
		c.round.RLock()
		if n := int(c.next.Add(1)) - 1; n < len(c.order) {
			return c.order[n], nil
		}
		c.round.RUnlock()
		if err := c.renew(); err != nil {
			return 0, fmt.Errorf("evict the commit log from the page cache: %w", err)
		}
	}
}

// renew starts the next round, unless another worker has already started it.
func (c *coldLookup) renew() error {
	c.round.Lock()
	defer c.round.Unlock()
	if int(c.next.Load()) < len(c.order) {
		return nil
	}
	return c.begin()
}

// Counters returns the store's counters and the page cache statistics.
func (c *coldLookup) Counters() any {
	c.mu.Lock()
	cache := c.cache
	c.mu.Unlock()
	cache.TicksLost = c.ticks.dropped()
	return struct {
		engine.Snapshot
		Cache cacheStats `json:"cache"`
	}{c.store.Snapshot(), cache}
}

// Close stops the ticker and closes the store.
func (c *coldLookup) Close() error {
	close(c.stop)
	c.ticker.Wait()
	return c.lookup.Close()
}
