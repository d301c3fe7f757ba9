package blockcache

import (
	"sync"

	"commitlab/engine/internal/segment"
	"commitlab/engine/mmap"
)

// headBytes is how much of a record gives its size.
const headBytes = 8

// A SizeFunc returns the size of the record that starts with the given bytes, or 0 if they are
// invalid or fewer than 8.
type SizeFunc func(head []byte) int64

// ReadCached returns a copy of the record at a log offset if its start is in the cache or being
// loaded, and otherwise nil.
func (c *Cache) ReadCached(offset int64, sizeOf SizeFunc) []byte {
	headExtent, ok := c.extentOf(offset, headBytes)
	if !ok {
		return nil
	}
	if !c.lockAndEnter() { // the cache is closed
		return nil
	}
	defer c.leaveAndUnlock()
	if c.needsDiskRead(headExtent) {
		return nil
	}
	// An unreadable or invalid head gives size 0, and extentOf rejects that size.
	size := sizeOf(c.fetch(headExtent))
	recordExtent, ok := c.extentOf(offset, size)
	if !ok {
		return nil
	}
	// Count the read even though it is a hit, so that the cache keeps reading ahead of a scan.
	c.loadHotBlocks(recordExtent, cacheHit)
	return c.fetch(recordExtent)
}

// fetch loads the absent pages of e, waits for them, and returns a copy of the bytes of e. It
// returns nil if a page cannot be loaded. The caller holds mu.
func (c *Cache) fetch(e extent) []byte {
	c.memory.markWanted(e)
	defer c.memory.unmarkWanted(e)
	c.queueExtent(e)
	c.startQueuedReads()
	if data, ok := c.await(make([]byte, 0, e.size), e); ok {
		return data
	}
	return nil
}

// loadHotBlocks counts the read of one record, e, and starts loading any of its blocks that has had
// enough reads to be worth caching whole. If the reads look like a scan, it also loads the
// following blocks. miss says whether the read goes to the disk. The caller holds mu.
func (c *Cache) loadHotBlocks(e extent, miss bool) {
	sequential := c.queueHotBlocks(e, miss)
	if sequential {
		nextBlockPos := e.blockPos() + BlockBytes
		readAheadBytes := min(aheadBytes, c.maxExtentBytes(), e.file.Size()-nextBlockPos)
		c.queueExtent(extent{e.file, nextBlockPos, readAheadBytes})
	}
	c.startQueuedReads()
}

// These limit the size of the first read of a record. The minimum covers any record of up to one
// page. A longer record than expected needs a second read.
const minFirstReadBytes, maxFirstReadBytes = 2 * pageBytes, 16 * pageBytes

var scratch = sync.Pool{New: func() any { return new(mmap.Aligned(maxFirstReadBytes)) }}

// ReadUncached reads the record at byte pos of f directly from the disk, bypassing the cache. It
// returns at most readableBytes. sizeHint is the expected size; a longer record takes a second
// read. If no record starts at pos, it returns the bytes of the first read. The errors are those of
// segment.File.ReadDirect.
func (c *Cache) ReadUncached(f *segment.File, pos, sizeHint, readableBytes int64, sizeOf SizeFunc) ([]byte, error) {
	if isOpen := c.lockAndEnter(); isOpen {
		// Count the read as a miss, so that a block with many misses is loaded into the cache.
		firstByte := extent{file: f, pos: pos, size: 1} // the record's size is not known yet
		c.loadHotBlocks(firstByte, cacheMiss)
		c.leaveAndUnlock()
	}
	c.singleSlots <- struct{}{} // limits the number of concurrent reads
	defer func() { <-c.singleSlots }()
	scratchBuffer := scratch.Get().(*[]byte)
	defer scratch.Put(scratchBuffer)

	firstBuffer := (*scratchBuffer)[:firstReadBytes(f, pos, sizeHint)]
	return c.readRecord(f, pos, readableBytes, sizeOf, firstBuffer)
}

// readRecord returns a copy of the record at byte pos of f. It first reads into firstBuffer, which
// reveals the record's size. If the record does not fit, it reads again into a larger buffer. The
// result never refers to firstBuffer.
//
// A read error is ignored if the whole record was read, as can happen in a truncated file.
func (c *Cache) readRecord(
	f *segment.File, pos, readableBytes int64, sizeOf SizeFunc, firstBuffer []byte,
) ([]byte, error) {
	data, err := c.readSingle(f, pos, readableBytes, firstBuffer)
	size := sizeOf(data)
	isRecord := size > 0
	if isRecord && size <= int64(len(data)) {
		return append([]byte(nil), data[:size]...), nil
	}
	if err != nil {
		return nil, err
	}
	if isRecord && size <= readableBytes { // the record is longer than the first read
		posInPage := pos % pageBytes
		buffer := mmap.Aligned(int(roundUpToPage(posInPage + size)))
		data, err = c.readSingle(f, pos, readableBytes, buffer)
		if size <= int64(len(data)) {
			return data[:size:size], nil
		}
		if err != nil {
			return nil, err
		}
	}
	// There is no whole record at pos. Return the bytes anyway, so that decoding can report why.
	return append([]byte(nil), data...), nil
}

// firstReadBytes returns the size of the first read for the record at pos: enough whole pages for
// sizeHint bytes, and at least minFirstReadBytes. It ignores the hint if the read would exceed
// maxFirstReadBytes, or pass the completely written pages of f.
func firstReadBytes(f *segment.File, pos, sizeHint int64) int64 {
	posInPage := pos % pageBytes
	largestHint := min(maxFirstReadBytes-posInPage, f.StablePosition()-pos)
	if sizeHint > largestHint {
		return minFirstReadBytes
	}
	return max(minFirstReadBytes, roundUpToPage(posInPage+sizeHint))
}

// readSingle fills an aligned buffer with one direct read, starting at the page that contains pos.
// It returns the part of the buffer that starts at pos, limited to readableBytes.
// After an error, it also returns the bytes that were read.
func (c *Cache) readSingle(f *segment.File, pos, readableBytes int64, buffer []byte) ([]byte, error) {
	posInPage := pos % pageBytes
	n, err := f.ReadDirect(buffer, pos-posInPage)
	c.singleBytes.Add(int64(n))
	end := min(int64(n), posInPage+readableBytes)
	end = max(end, posInPage) // a short read may end before pos
	return buffer[posInPage:end], err
}
