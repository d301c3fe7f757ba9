package blockcache

import "slices"

// An Item is a record that Gather is asked to read, or that is announced to it.
type Item struct {
	Offset, Size int64
	Bytes        []byte // a copy of the record; nil if it was not read
}

// A Consumer is the queue whose records Gather reads.
type Consumer interface {
	// Upcoming returns the records that the consumer will probably read next, up to about the given
	// number of bytes, and the queue offset after them. They start at the queue offset from, or at
	// the first item of this Gather if that is later. It is called without a lock, and may block.
	Upcoming(from, bytes int64) (records []Item, next int64)
}

// Gather reads consecutive records of a queue, which any comparable value identifies. It appends
// their copies to the given buffer and returns it, and the number of items that the caller should
// consume now; see portion. At most fromDisk items, but at least one, are read from the disk.
//
// Gather is only an optimization: it skips the items that it cannot read, or all of them if they
// seem to be in the page cache, and the caller then reads those one by one.
func (c *Cache) Gather(queue any, consumer Consumer, items []Item, fromDisk int, copies []byte) (_ []byte, n int) {
	if len(items) == 0 {
		return copies, 0
	}
	if !c.enter() {
		return copies, len(items)
	}
	defer c.leave()
	const usualItems = 32 // this many extents need no allocation
	extents := c.appendExtents(make([]extent, 0, usualItems), items)
	cached := slices.IndexFunc(extents, c.misses)
	if cached < 0 {
		cached = len(items)
	} else if c.resident(extents[cached]) {
		return copies, len(items)
	}
	n = portion(cached, fromDisk, c.memory.reserved, c.memory.capacity)
	items, extents = items[:n], extents[:n]

	s := c.streams.take(queue, items[0].Offset)
	last := items[len(items)-1].Offset
	reading := c.startReads(s, extents, last)
	defer func() { // the consumer may panic, in a filter or with a memory fault
		for _, e := range extents {
			c.memory.release(e)
		}
		c.streams.put(s, c.now())
	}()
	c.announce(s, consumer, last, reading)

	copies = slices.Grow(copies, int(reading)) // growing page by page would leave five times as much garbage
	return c.copyItems(copies, items, extents), n
}

// appendExtents appends the extent of each item, or an empty one if the cache cannot hold the item.
func (c *Cache) appendExtents(extents []extent, items []Item) []extent {
	for _, it := range items {
		e, ok := c.extentOf(it.Offset, it.Size)
		if !ok {
			e = extent{}
		}
		extents = append(extents, e)
	}
	return extents
}

// startReads marks the extents as wanted, starts to load them, and returns their total size. It
// advances s past the last of them, whose log offset is given. The caller holds mu.
func (c *Cache) startReads(s *stream, extents []extent, last int64) (bytes int64) {
	announced := s.window > 0
	for _, e := range extents {
		if !announced && c.misses(e) {
			c.charge(e, cacheMiss)
		}
		c.memory.want(e)
		c.needAll(e)
		bytes += e.size
	}
	c.streams.advance(s, last)
	if announced {
		c.readAhead(s, last)
	}
	c.submit()
	return bytes
}

// copyItems waits for the extent of each item, appends its bytes to copies, and points the item at
// them. It then releases and clears the extent. The caller holds mu.
func (c *Cache) copyItems(copies []byte, items []Item, extents []extent) []byte {
	for i, e := range extents {
		start := len(copies)
		var ok bool
		copies, ok = c.await(copies, e)
		if ok && e.size > 0 {
			items[i].Bytes = copies[start:]
		}
		c.memory.release(e)
		extents[i] = extent{}
	}
	return copies
}

// resident reports whether e starts in the page cache. It releases mu meanwhile.
func (c *Cache) resident(e extent) bool {
	c.mu.Unlock()
	defer c.mu.Lock()
	resident, _ := e.file.Resident(e.pos, 1)
	return resident
}

// announce adds the consumer's next records to s. The consumer is reading the given number of bytes
// of records, up to the one at the log offset last. It releases mu meanwhile.
func (c *Cache) announce(s *stream, consumer Consumer, last, reading int64) {
	bytes := c.streams.widen(s, reading)
	if bytes == 0 {
		return
	}
	if len(s.records) == 0 {
		bytes += reading // Upcoming starts with those
	}
	records := c.upcoming(s, consumer, bytes)
	if len(records) == 0 { // probably the end of the old records
		s.pause = len(s.records) / 2
	}
	if n := len(s.records); n > 0 {
		last = s.records[n-1].offset() // a corrupt entry must not disturb the order
	}
	for _, it := range records {
		if e, ok := c.extentOf(it.Offset, it.Size); ok && it.Offset > last {
			c.streams.announce(s, e)
			last = it.Offset
		}
	}
}

// upcoming asks the consumer for the next records of s. It releases mu meanwhile.
func (c *Cache) upcoming(s *stream, consumer Consumer, bytes int64) (records []Item) {
	c.mu.Unlock()
	defer c.mu.Lock()
	records, s.next = consumer.Upcoming(s.next, bytes)
	return records
}

// readAhead queues the records of s that closely follow the log offset last. It leaves out the
// second half of them, whose neighbours the other streams may not have announced yet.
func (c *Cache) readAhead(s *stream, last int64) {
	for ; s.ahead < len(s.records)/2; s.ahead++ {
		next := s.records[s.ahead]
		if next.offset() >= last+aheadBytes || !c.memory.ample(blockPages) {
			return
		}
		c.needAll(next)
	}
}
