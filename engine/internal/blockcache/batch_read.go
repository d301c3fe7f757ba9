package blockcache

import (
	"commitlab/engine/internal/segment"
	"commitlab/engine/mmap"
)

// A batch holds requests to one file that are submitted together, which saves CPU time.
type batch struct {
	file     *segment.File
	requests []request
	frames   []int32 // for the pages of all requests, in order
}

// A request reads consecutive pages of a block.
type request struct {
	block *block
	pages pageSet
	fresh pageSet // those that were absent; the others only fill gaps
}

// mostBatches is the number of batches in flight, which hides the latency of a slow disk.
const mostBatches = 4

// admits reports whether another batch may begin. A sync of the log is several requests in a row,
// and each waits for the reads in flight. While puts wait for one, only one batch is therefore in
// flight.
func (c *Cache) admits() bool {
	if c.batches == 0 {
		return true
	}
	return c.batches < mostBatches && !c.syncing()
}

// need queues the absent pages of b for reading. The caller holds mu, and calls submit afterwards.
func (c *Cache) need(b *block, pages pageSet) {
	settled := min(max(b.file.Settled()-b.pos, 0), BlockBytes)
	pages = b.absent(pages) & pagesCovering(0, settled)
	if b.needed == 0 && pages != 0 {
		c.queue = append(c.queue, b)
	}
	b.needed |= pages
}

// submit starts batches while there is room for them. Requests are planned only now, when most is
// known about the wanted pages. The caller holds mu.
func (c *Cache) submit() {
	for len(c.queue) > 0 && c.admits() {
		next := c.nextBatch()
		if len(next.requests) > 0 {
			c.batches++
			c.users++
			go c.read(next)
		}
	}
}

// nextBatch takes requests for one file from the front of the queue, which must not be empty.
func (c *Cache) nextBatch() *batch {
	next := &batch{file: c.queue[0].file}
	for len(c.queue) > 0 && len(next.requests) < mmap.ConcurrentReads {
		b := c.queue[0]
		if b.file != next.file {
			break
		}
		pages := c.plan(b)
		if len(next.frames)+pages.len() > blockPages {
			break
		}
		if pages == 0 { // its readers must do without the cache
			b.needed = 0
			b.loaded.Broadcast()
		} else {
			c.addRequest(next, b, pages)
		}
		if b.needed == 0 {
			c.queue = c.queue[1:]
			c.memory.update(b)
		}
	}
	return next
}

// plan returns the pages of the next request for b, or none if its readers must do without the
// cache. While memory is short, it leaves out the pages that are not both needed and wanted.
func (c *Cache) plan(b *block) pageSet {
	pages := planRequest(b.needed, b.absent(b.wanted))
	if !c.memory.ample(pages.len()) {
		if b.needed&b.wanted == 0 {
			return 0
		}
		pages = planRequest(b.needed&b.wanted, 0)
	}
	if c.closed || !c.memory.canTake(pages.len()) {
		return 0
	}
	return pages
}

// addRequest adds a request for some pages of b to a batch, and reserves their frames.
func (c *Cache) addRequest(to *batch, b *block, pages pageSet) {
	r := request{block: b, pages: pages, fresh: b.absent(pages)}
	b.loading |= r.fresh
	b.needed &^= pages
	to.requests = append(to.requests, r)
	for range pages.len() {
		to.frames = append(to.frames, c.memory.take())
	}
}

// readsOf returns the reads that fill the frames of a batch. The caller need not hold mu, because
// the memory's region does not change while the cache has users.
func (c *Cache) readsOf(work *batch) []mmap.Read {
	buffers := make([][]byte, len(work.frames))
	for i, frame := range work.frames {
		buffers[i] = c.memory.frame(frame)
	}
	reads := make([]mmap.Read, len(work.requests))
	for i, r := range work.requests {
		n := r.pages.len()
		reads[i] = mmap.Read{Buffers: buffers[:n], Off: r.block.pagePos(r.pages.first())}
		buffers = buffers[n:]
	}
	return reads
}

// read performs a batch. If that fails, each reader gets the error from its own single read.
func (c *Cache) read(work *batch) {
	err := work.file.Gather(c.readsOf(work))
	if err == nil {
		c.loadedBytes.Add(int64(len(work.frames)) * pageBytes)
	}

	c.mu.Lock()
	defer c.leave()
	c.batches--
	frames := work.frames
	for _, r := range work.requests {
		for page := range r.pages.all {
			filled := err == nil && r.fresh.has(page)
			c.memory.put(frames[0], r.block, page, filled)
			frames = frames[1:]
		}
		r.block.loading &^= r.fresh
		r.block.loaded.Broadcast()
		c.memory.update(r.block)
	}
	c.submit()
}

// await waits for the reads of the pages of e, which the caller wants, and appends its bytes to a
// buffer like memory.appendTo. The caller holds mu.
func (c *Cache) await(buffer []byte, e extent) (_ []byte, ok bool) {
	for b, pages := range c.memory.blocksOf(e) {
		for pages&(b.needed|b.loading) != 0 {
			b.loaded.Wait()
		}
	}
	return c.memory.appendTo(buffer, e)
}
