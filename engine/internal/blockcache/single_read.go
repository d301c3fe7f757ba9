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
	head, ok := c.extentOf(offset, headBytes)
	if !ok {
		return nil
	}
	if !c.enter() {
		return nil
	}
	defer c.leave()
	if c.misses(head) {
		return nil
	}
	size := sizeOf(c.fetch(head))
	e, ok := c.extentOf(offset, size)
	if !ok {
		return nil
	}
	c.chargeSingle(e, cacheHit)
	return c.fetch(e)
}

// fetch returns a copy of e, or nil if it cannot be read. The caller holds mu.
func (c *Cache) fetch(e extent) []byte {
	c.memory.want(e)
	defer c.memory.release(e)
	c.needAll(e)
	c.submit()
	if b, ok := c.await(make([]byte, 0, e.size), e); ok {
		return b
	}
	return nil
}

// chargeSingle is like charge, and reads ahead if the reads look like a scan. The caller holds mu.
func (c *Cache) chargeSingle(e extent, miss bool) {
	sequential := c.charge(e, miss)
	if sequential {
		next := e.blockPos() + BlockBytes
		size := min(aheadBytes, c.largestExtent(), e.file.Size()-next)
		c.needAll(extent{e.file, next, size})
	}
	c.submit()
}

// These limit the size of the first read of a record. The least covers any record of up to one
// page. A longer record than expected needs a second read.
const leastSingleBytes, mostSingleBytes = 2 * pageBytes, 16 * pageBytes

var scratch = sync.Pool{New: func() any { return new(mmap.Aligned(mostSingleBytes)) }}

// Copy reads the record at byte pos of f, which ends within the given number of readable bytes,
// past the cache. likely is its expected size, which may be wrong. If no record starts there, Copy
// returns the bytes that it has read. The errors are those of segment.File.ReadDirect.
func (c *Cache) Copy(f *segment.File, pos, likely, readable int64, sizeOf SizeFunc) ([]byte, error) {
	if c.enter() {
		c.chargeSingle(extent{f, pos, 1}, cacheMiss)
		c.leave()
	}
	c.singleSlots <- struct{}{}
	defer func() { <-c.singleSlots }()
	pooled := scratch.Get().(*[]byte)
	defer scratch.Put(pooled)

	b, err := c.readSingle(f, pos, readable, (*pooled)[:firstReadBytes(f, pos, likely)])
	size := sizeOf(b)
	longerThanRead := int64(len(b)) < size && size <= readable
	if err == nil && longerThanRead {
		buffer := mmap.Aligned(int(roundUpToPage(pos%pageBytes + size)))
		b, err = c.readSingle(f, pos, readable, buffer)
		if int64(len(b)) >= size {
			return b[:size:size], nil
		}
	}
	// A read that fails because the file was truncated may still hold the whole record.
	complete := 0 < size && size <= int64(len(b))
	if complete {
		b = b[:size]
	} else if err != nil {
		return nil, err
	}
	return append([]byte(nil), b...), nil
}

// firstReadBytes returns the size of the first read for the record at pos, given its likely size.
func firstReadBytes(f *segment.File, pos, likely int64) int64 {
	skip := pos % pageBytes
	if likely > min(mostSingleBytes-skip, f.Settled()-pos) {
		return leastSingleBytes
	}
	return max(leastSingleBytes, roundUpToPage(skip+likely))
}

// readSingle fills an aligned buffer from the page that contains pos on. It returns the bytes that
// it has read from pos on, but no more than are readable.
func (c *Cache) readSingle(f *segment.File, pos, readable int64, buffer []byte) ([]byte, error) {
	skip := pos % pageBytes
	n, err := f.ReadDirect(buffer, pos-skip)
	c.singleBytes.Add(int64(n))
	end := min(int64(n), skip+readable)
	return buffer[skip:max(skip, end)], err
}
