package scenario

import (
	"maps"
	"math"
	"os"
	"path/filepath"
	"runtime"
	"strconv"
	"sync"
	"time"

	. "commitlab/engine"
	"commitlab/engine/message"
	"commitlab/engine/mmap"
	"commitlab/engine/mmap/mmaptest"
)

// A pageCache is a mapper that models which pages of the commit log are in memory, and counts what
// reading the others costs. Unlike the kernel, it never evicts or reads ahead by itself, so the counts
// are the same on every machine. Every page is cached until the test evicts it.
type pageCache struct {
	mincoreErr, populateErr, directErr error // returned by these calls; immutable

	mu          sync.Mutex
	gathered    map[int64]bool  // the pages that were read with direct I/O
	evictedFrom int64           // log offset; the pages from there on are absent unless in arrival
	arrival     map[int64]int64 // for each requested page, the count of waits at which it is cached
	waits       int64
	cost        readCost
}

// A readCost is the work of some reads.
type readCost struct {
	requests, bytes int64 // of the disk, with direct I/O or not
	directBytes     int64
	waits           int64 // for the page cache; one wait completes all requests that have been made
	faults          int64 // pages that a reader has used without loading them first

	mincores, populates, gathers int64 // system calls, including those that failed
}

const modelPageBytes = 4096

func newPageCache() *pageCache {
	return &pageCache{gathered: make(map[int64]bool), evictedFrom: math.MaxInt64}
}

// neverCached returns options for a store that finds none of its pages in memory, not even those that
// it has just read.
func (c *pageCache) neverCached(o Options) Options { return withMapper(o, mmaptest.Uncached(c)) }

// evict drops the log from an offset on, and makes the rest of it cached.
func (c *pageCache) evict(from int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.evictedFrom, c.arrival = from, make(map[int64]int64)
	clear(c.gathered)
}

// withoutEffect calls work, and then drops the pages that it has loaded.
func (c *pageCache) withoutEffect(work func()) {
	c.mu.Lock()
	before := maps.Clone(c.arrival)
	c.mu.Unlock()
	work()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.arrival = before
}

// costOf returns the cost of work.
func (c *pageCache) costOf(work func()) readCost {
	c.mu.Lock()
	c.cost = readCost{}
	c.mu.Unlock()
	work()
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.cost
}

// use accounts for the page faults with which a record was read, unless it came from the block cache, and
// returns their number. A mapper cannot see them, so a test calls it for each message that it gets.
func (c *pageCache) use(rec *message.Record) (faults int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for page := range pagesIn(rec.PhysicalOffset, int64(rec.Size)) {
		if !c.gathered[page] {
			faults += c.load(page, 1)
		}
	}
	c.cost.faults += faults
	return faults
}

// MatchRecord makes c a filter that accepts all messages, and lets their page faults take time.
func (c *pageCache) MatchRecord(rec *message.Record) bool {
	const faultTime = 15 * time.Microsecond // of a very fast disk
	for began, faults := time.Now(), c.use(rec); time.Since(began) < time.Duration(faults)*faultTime; {
		runtime.Gosched() // a sleep would take far longer
	}
	return true
}

func (c *pageCache) MatchEntry(int64) bool { return true }

// pagesIn yields the log offset of each page of a range.
func pagesIn(offset, n int64) func(yield func(int64) bool) {
	return func(yield func(int64) bool) {
		for page := offset &^ (modelPageBytes - 1); page < offset+n && yield(page); {
			page += modelPageBytes
		}
	}
}

// The callers of cached, request and load hold mu.

func (c *pageCache) cached(page int64) bool {
	at, requested := c.arrival[page]
	return page < c.evictedFrom || requested && at <= c.waits
}

// request makes one disk request for each run of pages that are neither cached nor requested.
func (c *pageCache) request(offset, n int64) {
	inRun := false
	for page := range pagesIn(offset, n) {
		_, requested := c.arrival[page]
		absent := page >= c.evictedFrom && !requested
		if absent {
			c.arrival[page] = c.waits + 1
			c.cost.bytes += modelPageBytes
			if !inRun {
				c.cost.requests++
			}
		}
		inRun = absent
	}
}

// load waits for each page of a range in turn, and returns the number of waits.
func (c *pageCache) load(offset, n int64) (waits int64) {
	for page := range pagesIn(offset, n) {
		if !c.cached(page) {
			c.request(page, 1)
			c.waits++
			waits++
		}
	}
	c.cost.waits += waits
	return waits
}

func (c *pageCache) Map(f *os.File, length int64, p mmap.Prot) (mmap.Region, error) {
	region, err := mmap.OS.Map(f, length, p)
	dir, name := filepath.Split(f.Name())
	if err != nil || filepath.Base(dir) != "commitlog" {
		return region, err
	}
	base, err := strconv.ParseInt(name, 10, 64)
	if err != nil { // not a file of the log
		return region, nil
	}
	return &modelledFile{region, c, base}, nil
}

// A modelledFile is the mapping of one log file.
type modelledFile struct {
	mmap.Region
	*pageCache
	base int64
}

func (f *modelledFile) Resident(pos, n int64) (bool, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.cost.mincores++
	for page := range pagesIn(f.base+pos, n) {
		if f.mincoreErr != nil || !f.cached(page) {
			return false, f.mincoreErr
		}
	}
	return true, nil
}

func (f *modelledFile) Advise(pos, n int64, advice mmap.Advice) error {
	if advice == mmap.WillNeed {
		const largestRequest = 128 << 10 // of a common device; the kernel ignores the rest
		f.mu.Lock()
		defer f.mu.Unlock()
		f.request(f.base+pos, min(n, largestRequest))
	}
	return f.Region.Advise(pos, n, advice)
}

func (f *modelledFile) Populate(pos, n int64, mode mmap.PopulateMode) error {
	if mode != mmap.PopulateRead {
		return f.Region.Populate(pos, n, mode)
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.cost.populates++
	if f.populateErr == nil {
		f.load(f.base+pos, n)
	}
	return f.populateErr
}

// Gather copies from the mapping, so it works on a file system without direct I/O.
func (f *modelledFile) Gather(_ string, reads []mmap.Read) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.cost.gathers++
	if f.directErr != nil {
		return f.directErr
	}
	for _, read := range reads {
		f.cost.requests++
		for _, p := range read.Buffers {
			n := int64(copy(p, f.Bytes()[read.Off:]))
			f.gathered[f.base+read.Off] = true
			read.Off += n
			f.cost.bytes += n
			f.cost.directBytes += n
		}
	}
	return nil
}
