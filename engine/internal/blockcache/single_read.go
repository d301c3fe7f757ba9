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

// Cached returns a copy of the record at a log offset if its start is in the cache or being loaded,
// and otherwise nil.
func (c *Cache) Cached(offset int64, sizeOf SizeFunc) []byte {
	headExtent, ok := c.extentOf(offset, headBytes)
	if !ok {
		return nil
	}
	if !c.enter() {
		return nil
	}
	defer c.leave()
	if c.misses(headExtent) {
		return nil
	}
	size := sizeOf(c.fetch(headExtent))
	recordExtent, ok := c.extentOf(offset, size)
	if !ok {
		return nil
	}
	c.chargeSingle(recordExtent, cacheHit)
	return c.fetch(recordExtent)
}

// fetch loads the absent pages of e, waits for them, and returns a copy of the bytes of e. It
// returns nil if a page cannot be loaded. The caller holds mu.
func (c *Cache) fetch(e extent) []byte {
	c.memory.want(e)
	defer c.memory.release(e)
	c.queueExtent(e)
	c.submit()
	if data, ok := c.await(make([]byte, 0, e.size), e); ok {
		return data
	}
	return nil
}

// chargeSingle charges the read of one record to its blocks, and starts loading the blocks that are
// now worth it. If the reads look like a scan, it also loads the following blocks. The caller holds
// mu.
func (c *Cache) chargeSingle(e extent, miss bool) {
	sequential := c.charge(e, miss)
	if sequential {
		nextBlockPos := e.blockPos() + BlockBytes
		size := min(aheadBytes, c.largestExtent(), e.file.Size()-nextBlockPos)
		c.queueExtent(extent{e.file, nextBlockPos, size})
	}
	c.submit()
}

// These limit the size of the first read of a record. The least covers any record of up to one
// page. A longer record than expected needs a second read.
const leastSingleBytes, mostSingleBytes = 2 * pageBytes, 16 * pageBytes

var scratch = sync.Pool{New: func() any { return new(mmap.Aligned(mostSingleBytes)) }}

// Copy reads the record at byte pos of f directly from the disk, bypassing the cache. It returns at
// most readableBytes. sizeHint is the expected size; a longer record takes a second read. If no
// record starts at pos, Copy returns the bytes of the first read. The errors are those of
// segment.File.ReadDirect.
func (c *Cache) Copy(f *segment.File, pos, sizeHint, readableBytes int64, sizeOf SizeFunc) ([]byte, error) {
	if c.enter() {
		c.chargeSingle(extent{f, pos, 1}, cacheMiss)
		c.leave()
	}
	c.singleSlots <- struct{}{} // limits the number of concurrent reads
	defer func() { <-c.singleSlots }()
	scratchBuffer := scratch.Get().(*[]byte)
	defer scratch.Put(scratchBuffer)

	data, err := c.readSingle(f, pos, readableBytes, (*scratchBuffer)[:firstReadBytes(f, pos, sizeHint)])
	size := sizeOf(data)
	longerThanRead := int64(len(data)) < size && size <= readableBytes
	if err == nil && longerThanRead {
		buffer := mmap.Aligned(int(roundUpToPage(pos%pageBytes + size)))
		data, err = c.readSingle(f, pos, readableBytes, buffer)
		if int64(len(data)) >= size {
			return data[:size:size], nil
		}
	}
	// A read that fails because the file was truncated may still hold the whole record.
	complete := 0 < size && size <= int64(len(data))
	if complete {
		data = data[:size]
	} else if err != nil {
		return nil, err
	}
	return append([]byte(nil), data...), nil
}

// firstReadBytes returns the size of the first read for the record at pos: enough whole pages for
// sizeHint bytes. It ignores a hint that exceeds the scratch buffer or the file's settled data.
func firstReadBytes(f *segment.File, pos, sizeHint int64) int64 {
	posInPage := pos % pageBytes
	largestHint := min(mostSingleBytes-posInPage, f.Settled()-pos)
	if sizeHint > largestHint {
		return leastSingleBytes
	}
	return max(leastSingleBytes, roundUpToPage(posInPage+sizeHint))
}

// readSingle fills an aligned buffer with one direct read, starting at the page that contains pos.
// It returns the part of the buffer that starts at pos, limited to readableBytes.
func (c *Cache) readSingle(f *segment.File, pos, readableBytes int64, buffer []byte) ([]byte, error) {
	posInPage := pos % pageBytes
	n, err := f.ReadDirect(buffer, pos-posInPage)
	c.singleBytes.Add(int64(n))
	end := min(int64(n), posInPage+readableBytes)
	end = max(end, posInPage) // a short read may end before pos
	return buffer[posInPage:end], err
}
