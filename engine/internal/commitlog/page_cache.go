package commitlog

import (
	"errors"
	"time"

	"commitlab/engine/internal/segment"
	"commitlab/engine/mmap"
)

// maxChunkBytes is the most that one system call covers.
const maxChunkBytes = 8 * StrideBytes

// A rangeCall is an optional system call on a range of a file.
type rangeCall struct {
	name, fallback string // see optional.Calls.Record
	do             func(f *segment.File, pos, n int64) error
}

// A PageCache is the background service that makes it cheap for the kernel to reclaim the log's
// pages. It keeps them clean, and says which are old. The kernel decides what stays cached.
//
//	         old          │                  recent                   │
//	──────────────────────┼───────────────────┬───────────────┬───────┼──► log
//	                 advised cold          flushed       written back  appended
//	                      │◄────────────── ColdAfterBytes ───────────►│
type PageCache struct {
	log        *Log
	neededFrom func() int64

	writebackCursor, coldCursor int64 // log offsets
}

// PageCache returns the service that manages the page cache of a recovered log. neededFrom returns
// the offset from which the log has yet to be scanned.
func (l *Log) PageCache(neededFrom func() int64) *PageCache {
	return &PageCache{
		log:             l,
		neededFrom:      neededFrom,
		writebackCursor: l.Committed(),
		coldCursor:      l.Committed() - l.opt.ColdAfterBytes,
	}
}

// Name implements service.Service.
func (c *PageCache) Name() string { return "page-cache" }

// Step starts the writeback of new data, so that a flush finds little to do, and marks old data as
// cold. It returns the number of bytes that it has handled.
func (c *PageCache) Step(time.Time) (int, error) {
	l := c.log
	if l.rejectErr.Load() != nil { // the log is closing, or a sync has failed
		return 0, nil
	}
	c.writebackCursor = max(c.writebackCursor, l.Flushed()) // flushed data needs no writeback
	writeBack := rangeCall{name: "start writeback", fallback: "the next flush writes the data", do: c.startWriteback}
	adviseCold := rangeCall{name: "madvise cold", fallback: "the kernel finds old pages itself", do: markCold}
	handledBytes := c.processNextChunk(&c.writebackCursor, l.Committed(), writeBack)
	handledBytes += c.processNextChunk(&c.coldCursor, c.coldLimit(), adviseCold)
	return handledBytes, nil
}

// startWriteback starts writing [pos, pos+n) of f to the disk.
func (c *PageCache) startWriteback(f *segment.File, pos, n int64) error {
	writesToMapping := c.log.buffers == nil && !c.log.bulk.covers(f.Base()+pos)
	if writesToMapping && !c.log.opt.hugePages() {
		_ = f.WriteProtect(pos, n) // a failure only costs time
	}
	return f.StartWriteback(pos, n)
}

// markCold tells the kernel that the pages of [pos, pos+n) are no longer in active use.
func markCold(f *segment.File, pos, n int64) error {
	return f.WithRegion(func(r mmap.Region) error { return r.Advise(pos, n, mmap.Cold) })
}

// coldLimit returns the log offset before which the data is old, flushed and dispatched.
func (c *PageCache) coldLimit() int64 {
	l := c.log
	limit := min(l.Committed()-l.opt.ColdAfterBytes, l.Flushed(), c.neededFrom())
	if tail := l.files.Last(); tail != nil && l.opt.MemoryLock {
		return min(limit, tail.Base()-tail.Size()) // the last two files may be locked
	}
	return limit
}

// processNextChunk applies call to the next chunk of the log between
// *cursorOffset and limitOffset. It moves the cursor past the chunk, even if the call fails, and
// returns the chunk's size.
//
// A chunk lies in one file and has at most maxChunkBytes. The call covers whole strides, except
// at the end of a file.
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
	if !l.opt.ManagePageCache { // direct reads are off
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
	for _, f := range l.files.Files() {
		// Dirty and locked pages cannot be dropped.
		err := errors.Join(f.SyncAll(), unlockPages(f), f.DropPages(0, f.Size()))
		if err != nil && !f.Destroying() { // a deleted file needs no eviction
			return err
		}
	}
	return nil
}
