package commitlog

import (
	"time"

	"commitlab/engine/internal/segment"
)

// PageCacheInterval is how often a PageCache needs to run while the log is growing.
const PageCacheInterval = 10 * time.Millisecond

const (
	// strideBytes is the size and alignment of the ranges that are written back and dropped. It
	// is one huge page, which the kernel can only write or drop as a whole.
	strideBytes = segment.StrideBytes
	// leastFree is the smallest amount of free memory that a PageCache tries to maintain. It covers
	// the pages that a new file takes at once.
	leastFree = 32 << 20
	// neededBytes is how much stays cached from the dispatcher's position on, however old it is. It
	// covers the read-ahead and what the dispatcher reads during one Step.
	neededBytes = 16 << 20
	// advanceBytes is the most that one system call writes back or drops.
	advanceBytes = 8 * strideBytes
)

// wholeStrides rounds a file position down to the start of its stride.
func wholeStrides(pos int64) int64 { return pos &^ (strideBytes - 1) }

// A rangeCall is an optional system call on a range of a file.
type rangeCall struct {
	name, fallback string // see segment.OptionalCalls.Record
	do             func(f *segment.File, pos, n int64) error
}

var startWriteback = rangeCall{
	name:     "start writeback",
	fallback: "the next flush writes the data",
	do:       (*segment.File).StartWriteback,
}

// A PageCache is the background service that keeps the log's part of the page cache small and
// clean. The kernel then rarely has to reclaim memory, which would stall the threads that need it.
//
//	    on disk only     │            in the page cache              │
//	─────────────────────┼───────────────────┬───────────────┬───────┼──► log
//	                  dropped             flushed       written back  appended
//	                     │◄────────────── ColdAfterBytes ───────────►│
//
// While free memory is short, the cached part shrinks to as little as half of ColdAfterBytes, less
// what is lent to the consume queues and the index. Old data is then dropped even if it has not
// been dispatched, because the kernel would otherwise make room by evicting those two as well.
type PageCache struct {
	log *Log
	// needed returns the log offset from which a reader in the store still needs the mapping.
	needed               func() int64
	free                 func() int64 // see mmap.FreeMemory
	lent                 func() int64 // page cache that the consume queues and the index take
	writtenBack, dropped int64        // log offsets
	// droppedAhead is the log offset up to which data that is still needed has been dropped. Its
	// reader loads it again, so dropped passes over it a second time.
	droppedAhead int64
}

// PageCache returns the service that manages the page cache of a recovered log. The needed function
// returns the offset from which the log has yet to be scanned, the free function the bytes of
// free memory, and lent the bytes of page cache that the consume queues and the index take.
func (l *Log) PageCache(needed, free, lent func() int64) *PageCache {
	return &PageCache{
		log:         l,
		needed:      needed,
		free:        free,
		lent:        lent,
		writtenBack: l.Committed(),
		dropped:     l.Committed() - l.opt.ColdAfterBytes,
	}
}

// Name implements service.Service.
func (c *PageCache) Name() string { return "page-cache" }

// Step starts the writeback of new data, so that a flush finds little to do, and drops old data.
// It returns the number of bytes that it has handled.
func (c *PageCache) Step(time.Time) (int, error) {
	l := c.log
	if l.rejected.Load() != nil {
		return 0, nil
	}
	c.writtenBack = max(c.writtenBack, l.Flushed())
	worked := c.advance(&c.writtenBack, l.Committed(), startWriteback)
	if l.readsDirectly.Load() { // otherwise old data can only be read through the page cache
		worked += c.dropOld()
	}
	return worked, nil
}

// dropOld drops some old, flushed data from the page cache, and returns its size in bytes.
func (c *PageCache) dropOld() int {
	l := c.log
	limit := min(c.keepFrom(), l.Flushed())
	needed := c.needed()
	if tail := l.queue.Last(); tail != nil && l.opt.Files.MemoryLock {
		limit = min(limit, tail.Base()-tail.Size()) // the last two files may be locked
	}
	drop := rangeCall{name: "drop old pages", fallback: "the kernel reclaims them when memory is short", do: c.drop}
	worked := c.advance(&c.dropped, min(limit, needed), drop)
	readerLags := needed < limit-neededBytes
	if readerLags && c.memoryShortfall() > 0 {
		c.droppedAhead = max(c.droppedAhead, needed+neededBytes)
		worked += c.advance(&c.droppedAhead, limit, drop)
	}
	return worked
}

// keepFrom returns the log offset from which data should stay in the page cache.
func (c *PageCache) keepFrom() int64 {
	end := c.log.Committed()
	mostKept := c.log.opt.ColdAfterBytes
	earliest := max(c.dropped, c.droppedAhead, c.log.Min(), end-mostKept)

	// While memory is short, the cached part shrinks by the missing amount, down to leastKept.
	half := mostKept / 2
	leastKept := max(half-c.lent(), min(half, neededBytes))
	latest := end - leastKept
	if earliest+strideBytes > latest {
		return earliest
	}
	return min(earliest+c.memoryShortfall(), latest)
}

// memoryShortfall returns the number of bytes by which free memory is short, or 0.
func (c *PageCache) memoryShortfall() int64 {
	wantedFree := max(c.log.opt.ColdAfterBytes/8, leastFree)
	return max(wantedFree-c.free(), 0)
}

func (c *PageCache) drop(f *segment.File, pos, n int64) error {
	// This comes first, so that readers do not fault the pages back in.
	c.log.dropped.Store(max(c.log.dropped.Load(), f.Base()+pos+n))
	f.EndReadAhead()
	return f.Drop(pos, n)
}

// advance applies an optional system call to a few whole strides between the log offsets *from and
// limit, and moves *from past them. It returns their size in bytes.
func (c *PageCache) advance(from *int64, limit int64, call rangeCall) int {
	*from = max(*from, c.log.Min())
	f := c.log.queue.Find(*from)
	if f == nil {
		return 0
	}
	pos := *from - f.Base()
	end := min(limit-f.Base(), f.Size(), pos+advanceBytes)
	if end < f.Size() {
		end = wholeStrides(end)
	}
	if end <= pos {
		return 0
	}
	first := wholeStrides(pos)
	err := call.do(f, first, end-first)
	if !f.Destroying() {
		c.log.opt.Files.Optional.Record(call.name, err, call.fallback)
	}
	*from = f.Base() + end
	return int(end - pos)
}

// DropBehind keeps a pass of recovery from filling memory, which would make the kernel evict the
// consume queues that recovery needs next. The pass has just advanced from one log offset to
// another. If it has completed any strides by that, they are dropped from the page cache, unless
// old data can only be read through it. It is safe for concurrent use.
func (l *Log) DropBehind(from, to int64) {
	if l.blocks == nil {
		return
	}
	for f := l.queue.Find(from); f != nil && f.Base() < to; f = l.queue.Find(f.End()) {
		pos := wholeStrides(max(from-f.Base(), 0))
		end := f.Size()
		if to < f.End() {
			end = wholeStrides(to - f.Base())
		}
		if pos < end && !f.Missing() {
			_ = f.Drop(pos, end-pos) // a failure only costs memory
		}
	}
}

// Evict flushes the log and asks the kernel to drop its files from the page cache, so that
// tests can read from the disk.
func (l *Log) Evict() error {
	if err := l.Flush(); err != nil {
		return err
	}
	l.writtenFrom.Store(l.Committed())
	for _, f := range l.queue.Files() {
		if err := f.Evict(); err != nil && !f.Destroying() {
			return err
		}
	}
	return nil
}
