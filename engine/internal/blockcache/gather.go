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
	if len(items) == 0 || !c.enter() {
		return copies, len(items)
	}
	defer c.leave()
	extents := make([]extent, 0, 32) // the size is 0 for an item that is skipped
	for _, it := range items {
		e, ok := c.extentOf(it.Offset, it.Size)
		if !ok {
			e = extent{}
		}
		extents = append(extents, e)
	}
	cached := slices.IndexFunc(extents, c.misses)
	if cached < 0 {
		cached = len(items)
	} else if c.resident(extents[cached]) {
		return copies, len(items)
	}
	n = portion(cached, fromDisk, c.memory.reserved, c.memory.capacity)
	items, extents = items[:n], extents[:n]

	s := c.streams.take(queue, items[0].Offset)
	announced, reading := s.window > 0, int64(0)
	for _, e := range extents {
		if !announced && c.misses(e) {
			c.charge(e, true)
		}
		c.memory.want(e)
		c.needAll(e)
		reading += e.size
	}
	last := items[len(items)-1].Offset
	c.streams.advance(s, last)
	if announced {
		c.readAhead(s, last)
	}
	c.submit()
	defer func() { // the consumer may panic, in a filter or with a memory fault
		for _, e := range extents {
			c.memory.release(e)
		}
		c.streams.put(s, c.now())
	}()
	c.announce(s, consumer, last, reading)

	copies = slices.Grow(copies, int(reading)) // growing page by page would leave five times as much garbage
	for i, e := range extents {
		var ok bool
		if copies, ok = c.await(copies, e); ok && e.size > 0 {
			items[i].Bytes = copies[int64(len(copies))-e.size:]
		}
		c.memory.release(e)
		extents[i] = extent{}
	}
	return copies, n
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
	var records []Item
	func() {
		c.mu.Unlock()
		defer c.mu.Lock()
		records, s.next = consumer.Upcoming(s.next, bytes)
	}()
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

// readAhead queues the records of s that closely follow the log offset last. It leaves out the
// second half of them, whose neighbours the other streams may not have announced yet.
func (c *Cache) readAhead(s *stream, last int64) {
	for ; s.ahead < len(s.records)/2 && s.records[s.ahead].offset() < last+aheadBytes && c.memory.ample(blockPages); s.ahead++ {
		c.needAll(s.records[s.ahead])
	}
}
