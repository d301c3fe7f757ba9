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

// Gather reads items, which are consecutive records of one queue, in few disk requests. It appends
// the records to the buffer copies, and points each item's Bytes at its copy. It also asks consumer
// for its next records, to read ahead. reader is any comparable value that identifies the
// consumer or, if that is unknown, its queue.
//
// Gather returns the extended buffer and a count n. The caller should consume only items[:n] now.
// At most maxFromDisk of them need a new disk read. maxFromDisk must be between 1 and len(items).
//
// Gather is only an optimization. Bytes stays nil for an item that cannot be read. The caller
// then reads such items one by one.
func (c *Cache) Gather(reader any, consumer Consumer, items []Item, maxFromDisk int, copies []byte) (_ []byte, n int) {
	if len(items) == 0 {
		return copies, 0
	}
	if open := c.lockAndEnter(); !open {
		return copies, len(items)
	}
	defer c.leaveAndUnlock()
	const usualItems = 32 // this many extents need no allocation
	extents := c.appendExtents(make([]extent, 0, usualItems), items)
	cachedItems := c.countLeadingHits(extents)
	n = itemsToServe(cachedItems, maxFromDisk, c.memory.reservedFrames, c.memory.maxFrames)
	items, extents = items[:n], extents[:n]

	s := c.streams.take(reader, items[0].Offset) // this consumer's state from its previous call
	lastOffset := items[len(items)-1].Offset
	readBytes := c.startReads(s, extents, lastOffset)
	// The consumer may panic in refillUpcoming, so the cleanup is deferred. Without a panic,
	// copyItems has already unmarked and emptied the extents.
	defer func() {
		for _, e := range extents {
			c.memory.unmarkWanted(e)
		}
		c.streams.put(s, c.now())
	}()
	c.refillUpcoming(s, consumer, lastOffset, readBytes)

	copies = slices.Grow(copies, int(readBytes)) // growing page by page would leave five times as much garbage
	return c.copyItems(copies, items, extents), n
}

// countLeadingHits returns the number of extents before the first one that needs a new read. The
// caller holds mu.
func (c *Cache) countLeadingHits(extents []extent) int {
	for i, e := range extents {
		if c.needsDiskRead(e) {
			return i
		}
	}
	return len(extents)
}

// appendExtents appends the extent of each item, or an empty one if the cache cannot hold the item.
func (c *Cache) appendExtents(extents []extent, items []Item) []extent {
	for _, item := range items {
		e, ok := c.extentOf(item.Offset, item.Size)
		if !ok {
			e = extent{}
		}
		extents = append(extents, e)
	}
	return extents
}

// startReads starts loading the records that a consumer needs now, and returns their total size.
// Their extents are protected from eviction until the caller passes them to unmarkWanted. It also
// moves the consumer's read-ahead state, s, past lastOffset, the log offset of the last record. The
// caller holds mu.
func (c *Cache) startReads(s *stream, extents []extent, lastOffset int64) (totalBytes int64) {
	continuesEarlierRead := s.windowBytes > 0 // a new stream has no window yet
	for _, e := range extents {
		if !continuesEarlierRead && c.needsDiskRead(e) {
			c.queueHotBlocks(e)
		}
		c.memory.markWanted(e)
		c.queueExtent(e)
		totalBytes += e.size
	}
	c.streams.dropThrough(s, lastOffset)
	if continuesEarlierRead {
		c.readAhead(s, lastOffset)
	}
	c.startQueuedReads()
	return totalBytes
}

// copyItems waits until each extent is loaded, appends its bytes to copies, and sets the Bytes
// field of the matching item. It calls unmarkWanted for each extent, and returns the extended
// buffer. The caller holds mu.
func (c *Cache) copyItems(copies []byte, items []Item, extents []extent) []byte {
	for i, e := range extents {
		start := len(copies)
		var ok bool
		copies, ok = c.await(copies, e)
		if ok && e.size > 0 { // an empty extent stands for an item that the cache cannot hold
			items[i].Bytes = copies[start:]
		}
		c.memory.unmarkWanted(e)
		extents[i] = extent{} // so that Gather does not unmark it again
	}
	return copies
}

// refillUpcoming asks the consumer which records it will read next, and adds them to s. The
// consumer's current read has readBytes bytes, and its last record starts at lastOffset. The caller
// holds mu, which is released during the call to the consumer.
func (c *Cache) refillUpcoming(s *stream, consumer Consumer, lastOffset, readBytes int64) {
	refillBytes := c.streams.resizeWindow(s, readBytes)
	if refillBytes == 0 { // it is not yet time to announce more
		return
	}
	if len(s.upcoming) == 0 {
		refillBytes += readBytes // Upcoming will start with the records of the current read
	}
	records := c.askConsumer(s, consumer, refillBytes)
	if len(records) == 0 {
		// The consumer probably has no more old records. Ask again only after it has read half of
		// the records that are already in s.
		s.recordsUntilRefill = len(s.upcoming) / 2
	}
	c.trackRecords(s, records, lastOffset)
}

// trackRecords adds the cacheable records that start after the log offset afterOffset to s. It
// keeps s in log order, by skipping records that a corrupt queue entry has put out of order. The
// caller holds mu.
func (c *Cache) trackRecords(s *stream, records []Item, afterOffset int64) {
	if n := len(s.upcoming); n > 0 {
		afterOffset = s.upcoming[n-1].offset()
	}
	for _, record := range records {
		e, cacheable := c.extentOf(record.Offset, record.Size)
		if cacheable && record.Offset > afterOffset {
			c.streams.addUpcoming(s, e)
			afterOffset = record.Offset
		}
	}
}

// askConsumer asks the consumer for about the given number of bytes of the records that it will
// read next. The caller holds mu, which is released during the call.
func (c *Cache) askConsumer(s *stream, consumer Consumer, bytes int64) (records []Item) {
	c.mu.Unlock()
	defer c.mu.Lock()
	records, s.nextQueueOffset = consumer.Upcoming(s.nextQueueOffset, bytes)
	return records
}

// readAhead queues disk reads for the upcoming records of s that start within aheadBytes after
// lastOffset, while memory allows. It continues after the s.readAheadCount records that earlier
// calls have queued.
//
// It leaves out the second half of s.upcoming. That gives other consumers time to report nearby
// records, which the same disk requests can then cover.
func (c *Cache) readAhead(s *stream, lastOffset int64) {
	for ; s.readAheadCount < len(s.upcoming)/2; s.readAheadCount++ {
		record := s.upcoming[s.readAheadCount]
		if record.offset() >= lastOffset+aheadBytes || !c.memory.canReadAhead(blockPages) {
			return
		}
		c.queueExtent(record.extent(&c.memory))
	}
}
