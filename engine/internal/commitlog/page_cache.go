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

// roundDownToStride rounds a file position down to the start of its stride.
func roundDownToStride(pos int64) int64 { return pos &^ (strideBytes - 1) }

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
	// neededFrom returns the log offset from which a reader in the store still needs the mapping.
	neededFrom           func() int64
	freeBytes            func() int64 // see mmap.FreeMemory
	lentBytes            func() int64 // page cache that the consume queues and the index take
	writtenBack, dropped int64        // log offsets
	// droppedAhead is the log offset up to which data that is still needed has been dropped. Its
	// reader loads it again, so dropCursor passes over it a second time.
	droppedAhead int64
}

// PageCache returns the service that manages the page cache of a recovered log. neededFrom returns
// the offset from which the log has yet to be scanned. freeBytes returns the free memory. lentBytes
// returns the page cache that the consume queues and the index take.
func (l *Log) PageCache(neededFrom, freeBytes, lentBytes func() int64) *PageCache {
	return &PageCache{
		log:         l,
		neededFrom:  neededFrom,
		freeBytes:   freeBytes,
		lentBytes:   lentBytes,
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
	if l.rejectErr.Load() != nil { // the log is closing, or a sync has failed
		return 0, nil
	}
	c.writtenBack = max(c.writtenBack, l.Flushed()) // flushed data needs no writeback
	handledBytes := c.advance(&c.writtenBack, l.Committed(), startWriteback)
	if l.readsDirectly.Load() { // otherwise old data can only be read through the page cache
		handledBytes += c.dropOld()
	}
	return handledBytes, nil
}

// dropOld drops some old, flushed data from the page cache, and returns its size in bytes. Each
// call continues from two cursors:
//
//   - c.dropped moves over the data that the dispatcher has already read.
//   - c.droppedAhead moves over data that a lagging dispatcher has yet to read, but only while
//     memory is short. It skips the dispatcher's next neededBytes.
func (c *PageCache) dropOld() int {
	l := c.log
	dropLimit := min(c.keepFrom(), l.Flushed())
	dispatcherOffset := c.neededFrom()
	if tail := l.queue.Last(); tail != nil && l.opt.Files.MemoryLock {
		dropLimit = min(dropLimit, tail.Base()-tail.Size()) // the last two files may be locked
	}
	drop := rangeCall{name: "drop old pages", fallback: "the kernel reclaims them when memory is short", do: c.drop}
	droppedBytes := c.advance(&c.dropped, min(dropLimit, dispatcherOffset), drop)
	dispatcherLags := dispatcherOffset < dropLimit-neededBytes
	if dispatcherLags && c.memoryShortfall() > 0 {
		c.droppedAhead = max(c.droppedAhead, dispatcherOffset+neededBytes)
		droppedBytes += c.advance(&c.droppedAhead, dropLimit, drop)
	}
	return droppedBytes
}

// keepFrom returns the log offset from which data should stay in the page cache. Normally the last
// ColdAfterBytes of the log stay, unless they are already dropped or deleted. If free memory is
// short by n bytes, n fewer bytes stay, down to a minimum.
func (c *PageCache) keepFrom() int64 {
	logEnd := c.log.Committed()
	maxKeptBytes := c.log.opt.ColdAfterBytes
	normalStart := max(c.dropped, c.droppedAhead, c.log.Min(), logEnd-maxKeptBytes)
	latestStart := logEnd - c.minKeptBytes()
	if normalStart+strideBytes > latestStart { // not even one more huge page can be dropped
		return normalStart
	}
	return min(normalStart+c.memoryShortfall(), latestStart)
}

// minKeptBytes returns how much of the end of the log stays cached even when memory is short. That
// is half of the normal amount, less the page cache of the consume queues and the index.
func (c *PageCache) minKeptBytes() int64 {
	halfBytes := c.log.opt.ColdAfterBytes / 2
	floorBytes := min(halfBytes, neededBytes)
	return max(halfBytes-c.lentBytes(), floorBytes)
}

// memoryShortfall returns the number of bytes by which free memory is short, or 0. The target is
// an eighth of the log's share of the page cache, and at least leastFree.
func (c *PageCache) memoryShortfall() int64 {
	wantedFree := max(c.log.opt.ColdAfterBytes/8, leastFree)
	return max(wantedFree-c.freeBytes(), 0)
}

// drop removes [pos, pos+n) of f from the page cache.
func (c *PageCache) drop(f *segment.File, pos, n int64) error {
	// Mark the range as old first, so that readers do not fault the pages back in.
	c.log.dropped.Store(max(c.log.dropped.Load(), f.Base()+pos+n))
	f.EndReadAhead()
	return f.Drop(pos, n)
}

// advance applies call (a writeback or a drop) to the next chunk of the log between *cursorOffset
// and limitOffset. It moves the cursor past the chunk, even if the call fails, and returns the
// chunk's size.
//
// A chunk lies in one file and has at most advanceBytes. The kernel writes or drops a huge page
// only as a whole, so the call covers whole huge pages (strides), except at the end of a file.
func (c *PageCache) advance(cursorOffset *int64, limitOffset int64, call rangeCall) (chunkBytes int) {
	*cursorOffset = max(*cursorOffset, c.log.Min()) // skip deleted files
	f := c.log.queue.Find(*cursorOffset)
	if f == nil {
		return 0
	}
	startPos := *cursorOffset - f.Base()
	endPos := min(limitOffset-f.Base(), f.Size(), startPos+advanceBytes)
	if endPos < f.Size() {
		endPos = roundDownToStride(endPos)
	}
	if endPos <= startPos {
		return 0
	}
	alignedPos := roundDownToStride(startPos)
	err := call.do(f, alignedPos, endPos-alignedPos)
	// The call is optional, so a failure is only recorded. It is expected if f is being deleted.
	if !f.Destroying() {
		c.log.opt.Files.Optional.Record(call.name, err, call.fallback)
	}
	*cursorOffset = f.Base() + endPos
	return int(endPos - startPos)
}

// DropBehind drops the log offsets [from, to) from the page cache after recovery has read them.
// Recovery would otherwise fill memory, and the kernel would evict the consume queues that are
// needed next.
//
// Within a file, both bounds are rounded down to a stride (one huge page), so a partly read stride
// is left for the next call. Without direct reads, DropBehind does nothing. It is safe for
// concurrent use.
func (l *Log) DropBehind(from, to int64) {
	if l.blockCache == nil { // direct reads are off
		return
	}
	for f := l.queue.Find(from); f != nil && f.Base() < to; f = l.queue.Find(f.End()) {
		startPos := roundDownToStride(max(from-f.Base(), 0))
		endPos := f.Size()
		if to < f.End() {
			endPos = roundDownToStride(to - f.Base())
		}
		if startPos < endPos && !f.Missing() {
			_ = f.Drop(startPos, endPos-startPos) // a failure only costs memory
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
		if err := f.Evict(); err != nil && !f.Destroying() { // a deleted file needs no eviction
			return err
		}
	}
	return nil
}
