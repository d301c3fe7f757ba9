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
	// minFreeBytes is the smallest amount of free memory that a PageCache tries to maintain. It
	// covers the pages that a new file takes at once.
	minFreeBytes = 32 << 20
	// dispatcherKeepBytes is how much stays cached from the dispatcher's position on, however old
	// it is. It covers the read-ahead and what the dispatcher reads during one Step.
	dispatcherKeepBytes = 16 << 20
	// maxChunkBytes is the most that one system call writes back or drops.
	maxChunkBytes = 8 * strideBytes
)

// roundDownToStride rounds a file position down to the start of its stride.
func roundDownToStride(pos int64) int64 { return pos &^ (strideBytes - 1) }

// A rangeCall is an optional system call on a range of a file.
type rangeCall struct {
	name, fallback string // see segment.OptionalCalls.Record
	do             func(f *segment.File, pos, n int64) error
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
// what the consume queues and the index take. Old data is then dropped even if it has not
// been dispatched, because the kernel would otherwise make room by evicting those two as well.
type PageCache struct {
	log *Log
	// neededFrom returns the log offset from which a reader in the store still needs the mapping.
	neededFrom         func() int64
	freeMemoryBytes    func() int64 // see mmap.FreeMemory
	queueAndIndexBytes func() int64 // page cache that the consume queues and the index take

	writebackCursor, dropCursor int64 // log offsets
	// undispatchedDropCursor is the log offset up to which data that is still needed has been
	// dropped. Its reader loads it again, so dropCursor passes over it a second time.
	undispatchedDropCursor int64
}

// PageCache returns the service that manages the page cache of a recovered log. neededFrom returns
// the offset from which the log has yet to be scanned. queueAndIndexBytes
// returns the page cache that the consume queues and the index take.
func (l *Log) PageCache(neededFrom, freeMemoryBytes, queueAndIndexBytes func() int64) *PageCache {
	return &PageCache{
		log:                l,
		neededFrom:         neededFrom,
		freeMemoryBytes:    freeMemoryBytes,
		queueAndIndexBytes: queueAndIndexBytes,
		writebackCursor:    l.Committed(),
		dropCursor:         l.Committed() - l.opt.ColdAfterBytes,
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
	c.writebackCursor = max(c.writebackCursor, l.Flushed()) // flushed data needs no writeback
	writeBack := rangeCall{name: "start writeback", fallback: "the next flush writes the data", do: c.startWriteback}
	handledBytes := c.processNextChunk(&c.writebackCursor, l.Committed(), writeBack)
	if l.readsDirectly.Load() { // otherwise old data can only be read through the page cache
		handledBytes += c.dropOld()
	}
	return handledBytes, nil
}

// startWriteback starts writing [pos, pos+n) of f to the disk.
func (c *PageCache) startWriteback(f *segment.File, pos, n int64) error {
	hugePages := c.log.prefaulter != nil && c.log.prefaulter.UsesHugePages()
	if writesToMapping := c.log.transientPool == nil; writesToMapping && !hugePages {
		_ = f.WriteProtect(pos, n) // a failure only costs time
	}
	return f.StartWriteback(pos, n)
}

// dropOld drops some old, flushed data from the page cache, and returns its size in bytes. Each
// call continues from two cursors:
//
//   - c.dropCursor moves over the data that the dispatcher has already read.
//   - c.undispatchedDropCursor moves over data that a lagging dispatcher has yet to read, but only
//     while memory is short. It skips the dispatcher's next dispatcherKeepBytes.
func (c *PageCache) dropOld() int {
	l := c.log
	dropLimit := min(c.keepFrom(), l.Flushed())
	dispatcherOffset := c.neededFrom()
	if tail := l.files.Last(); tail != nil && l.opt.Files.MemoryLock {
		dropLimit = min(dropLimit, tail.Base()-tail.Size()) // the last two files may be locked
	}
	drop := rangeCall{name: "drop old pages", fallback: "the kernel reclaims them when memory is short", do: c.drop}
	droppedBytes := c.processNextChunk(&c.dropCursor, min(dropLimit, dispatcherOffset), drop)
	dispatcherLags := dispatcherOffset < dropLimit-dispatcherKeepBytes
	if dispatcherLags && c.memoryShortfall() > 0 {
		c.undispatchedDropCursor = max(c.undispatchedDropCursor, dispatcherOffset+dispatcherKeepBytes)
		droppedBytes += c.processNextChunk(&c.undispatchedDropCursor, dropLimit, drop)
	}
	return droppedBytes
}

// keepFrom returns the log offset from which data should stay in the page cache. Normally the last
// ColdAfterBytes of the log stay, unless they are already dropped or deleted. If free memory is
// short by n bytes, n fewer bytes stay, down to a minimum.
func (c *PageCache) keepFrom() int64 {
	logEnd := c.log.Committed()
	maxKeptBytes := c.log.opt.ColdAfterBytes
	normalStart := max(c.dropCursor, c.undispatchedDropCursor, c.log.MinOffset(), logEnd-maxKeptBytes)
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
	floorBytes := min(halfBytes, dispatcherKeepBytes)
	return max(halfBytes-c.queueAndIndexBytes(), floorBytes)
}

// memoryShortfall returns the number of bytes by which free memory is short, or 0. The target is
// an eighth of the log's share of the page cache, and at least minFreeBytes.
func (c *PageCache) memoryShortfall() int64 {
	wantedFree := max(c.log.opt.ColdAfterBytes/8, minFreeBytes)
	return max(wantedFree-c.freeMemoryBytes(), 0)
}

// drop removes [pos, pos+n) of f from the page cache.
func (c *PageCache) drop(f *segment.File, pos, n int64) error {
	// Mark the range as old first, so that readers do not fault the pages back in.
	c.log.droppedOffset.Store(max(c.log.droppedOffset.Load(), f.Base()+pos+n))
	f.DisableReadAhead()
	return f.DropPages(pos, n)
}

// processNextChunk applies call (a writeback or a drop) to the next chunk of the log between
// *cursorOffset and limitOffset. It moves the cursor past the chunk, even if the call fails, and
// returns the chunk's size.
//
// A chunk lies in one file and has at most maxChunkBytes. The kernel writes or drops a huge page
// only as a whole, so the call covers whole huge pages (strides), except at the end of a file.
func (c *PageCache) processNextChunk(cursorOffset *int64, limitOffset int64, call rangeCall) (chunkBytes int) {
	*cursorOffset = max(*cursorOffset, c.log.MinOffset()) // skip deleted files
	f := c.log.files.Find(*cursorOffset)
	if f == nil {
		return 0
	}
	startPos := *cursorOffset - f.Base()
	endPos := min(limitOffset-f.Base(), f.Size(), startPos+maxChunkBytes)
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
		c.log.opt.Files.OptionalCalls.Record(call.name, err, call.fallback)
	}
	*cursorOffset = f.Base() + endPos
	return int(endPos - startPos)
}

// DropScanned drops the log offsets [from, to) from the page cache after recovery has read them.
// Recovery would otherwise fill memory, and the kernel would evict the consume queues that are
// needed next.
//
// Within a file, both bounds are rounded down to a stride (one huge page), so a partly read stride
// is left for the next call. Without direct reads, DropScanned does nothing. It is safe for
// concurrent use.
func (l *Log) DropScanned(from, to int64) {
	if l.blockCache == nil { // direct reads are off
		return
	}
	for f := l.files.Find(from); f != nil && f.Base() < to; f = l.files.Find(f.End()) {
		startPos := roundDownToStride(max(from-f.Base(), 0))
		endPos := f.Size()
		if to < f.End() {
			endPos = roundDownToStride(to - f.Base())
		}
		if startPos < endPos && !f.Missing() {
			_ = f.DropPages(startPos, endPos-startPos) // a failure only costs memory
		}
	}
}

// Evict flushes the log and asks the kernel to drop its files from the page cache, so that
// tests can read from the disk.
func (l *Log) Evict() error {
	if err := l.Flush(); err != nil {
		return err
	}
	l.assumeCachedFrom.Store(l.Committed())
	for _, f := range l.files.Files() {
		if err := f.Evict(); err != nil && !f.Destroying() { // a deleted file needs no eviction
			return err
		}
	}
	return nil
}
