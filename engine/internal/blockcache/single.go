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
	if !ok || !c.enter() {
		return nil
	}
	defer c.leave()
	if c.misses(head) {
		return nil
	}
	e, ok := c.extentOf(offset, sizeOf(c.fetch(head)))
	if !ok {
		return nil
	}
	c.chargeSingle(e, false)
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
	if c.charge(e, miss) {
		next := e.pos&^(BlockBytes-1) + BlockBytes
		c.needAll(extent{e.file, next, min(aheadBytes, c.size/8, e.file.Size()-next)})
	}
	c.submit()
}

// These limit the size of the first read of a record. The least covers any record of up to one page. A
// longer record than expected needs a second read.
const leastSingleBytes, mostSingleBytes = 2 * pageBytes, 16 * pageBytes

var scratch = sync.Pool{New: func() any { return new(mmap.Aligned(mostSingleBytes)) }}

// Copy reads the record at byte pos of f, which ends within the given number of readable bytes, past
// the cache. likely is its expected size, which may be wrong. If no record starts there, Copy returns
// the bytes that it has read. The errors are those of segment.File.ReadDirect.
func (c *Cache) Copy(f *segment.File, pos, likely, readable int64, sizeOf SizeFunc) ([]byte, error) {
	if c.enter() {
		c.chargeSingle(extent{f, pos, 1}, true)
		c.leave()
	}
	c.singleSlots <- struct{}{}
	defer func() { <-c.singleSlots }()
	pooled := scratch.Get().(*[]byte)
	defer scratch.Put(pooled)
	skip := pos % pageBytes
	read := func(buffer []byte) ([]byte, error) {
		n, err := f.ReadDirect(buffer, pos-skip)
		c.singleBytes.Add(int64(n))
		return buffer[skip:max(skip, min(int64(n), skip+readable))], err
	}
	first := int64(leastSingleBytes)
	if likely <= min(mostSingleBytes-skip, f.Settled()-pos) {
		first = max(first, (skip+likely+pageBytes-1)&^(pageBytes-1))
	}
	// A read that a truncated file cuts short may still hold the whole record.
	b, err := read((*pooled)[:first])
	size := sizeOf(b)
	if size > int64(len(b)) && size <= readable && err == nil {
		if b, err = read(mmap.Aligned(int(skip+size+pageBytes-1) &^ (pageBytes - 1))); int64(len(b)) >= size {
			return b[:size:size], nil
		}
	}
	if size > 0 && size <= int64(len(b)) {
		b, err = b[:size], nil
	}
	if err != nil {
		return nil, err
	}
	return append([]byte(nil), b...), nil
}
