package engine

import (
	"math"
	"sync"

	"commitlab/engine/internal/blockcache"
	"commitlab/engine/internal/coldread"
	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/consumequeue"
)

// load decides where the records of a batch come from, brings them into memory with one round
// of disk requests, and tells source where they are:
//
//   - Cached records are taken from the mapping.
//   - An isolated batch whose records lie together reads only that range into the page cache.
//   - A consumer whose backlog fits in memory reads ahead into the page cache.
//   - Any other consumer gets copies from the block cache, and may get fewer than it asked for.
func (c *cursor) load(entries *consumequeue.Entries, source *recordSource) {
	s := c.store
	if source.takesFaults = s.opt.ColdRead == ColdFault; source.takesFaults {
		return
	}
	limit := c.limit()
	count := min(limit.messages, entries.Len())
	first, last := entries.At(0), entries.At(count-1)
	if c.identity == nil { // the queue guesses whether this Get continues another
		c.catchUp, c.catchingUp = c.queue.TakeCatchUp(c.start)
	}
	if !c.catchingUp {
		likelyBytes := min(int64(count)*int64(first.Size), c.cachedLimit().bytes)
		source.guess, source.assumedCached = s.log.Loader().AssumeCached(first.PhysicalOffset, last.PhysicalOffset, likelyBytes)
		if source.assumedCached {
			source.cachedBefore = math.MaxInt64
			return
		}
		c.catchUp = consumequeue.CatchUp{}
	}
	c.catchingUp = c.loadUnlessCached(entries, limit, source)
}

// loadUnlessCached is the part of load that asks the kernel. It reports whether the next batch continues a
// read from the disk.
func (c *cursor) loadUnlessCached(entries *consumequeue.Entries, limit batchLimit, source *recordSource) (catchingUp bool) {
	s, loader, continues := c.store, c.store.log.Loader(), c.catchingUp
	g := coldBatches.Get().(*coldBatch)
	source.cold = g
	g.log, g.lookAheadEntries = s.log, s.readLimits.entriesToExamine
	g.queue, g.filter, g.start = c.queue.Queue, c.filter, c.start
	g.needed, _ = g.appendRecords(g.needed[:0], entries, c.start, limit)
	if len(g.needed) == 0 {
		return continues
	}
	loader.Plan(&g.batch, g.needed)
	isolated := !continues && g.batch.Requests() == 1
	direct := !isolated && loader.ReadsDirectly() && !loader.Fits(g.needed[0].Offset)
	source.cachedBefore = g.needed[len(g.needed)-1].Offset + 1

	if readingAhead := continues && !direct; !readingAhead {
		cached, known := loader.Cached(&g.batch)
		if cached {
			source.cachedBefore = math.MaxInt64
			return false
		}
		direct = direct && known // a direct read would go to the disk even for cached records
	}
	source.loaded = len(g.needed)
	switch {
	case isolated:
		g.batch.RequestExactly()
		loader.Await(&g.batch)
	case direct:
		source.cachedBefore = 0
		var reader any = c.identity
		if c.identity == nil { // the block cache guesses too
			reader = g.queue
		}
		source.copies = g.gather(reader, countWithin(g.needed, s.readLimits.cold))
		source.loaded = len(source.copies)
	default:
		bytesPerRecord := loader.RequestBlocks(&g.batch)/int64(len(g.needed)) + 1
		allCached := continues && g.readAhead(&c.catchUp, bytesPerRecord) && g.batch.Requests() == 0
		loader.Await(&g.batch)
		return !allCached
	}
	return true
}

// A coldBatch is the state of a batch whose records may not be cached. It implements blockcache.Consumer.
type coldBatch struct {
	log              *commitlog.Log
	queue            *consumequeue.Queue
	filter           Filter // may be nil
	start            int64  // queue offset
	lookAheadEntries int    // number of queue entries that one call of Upcoming examines

	// These buffers are reused by later batches.
	needed, upcoming []blockcache.Item
	batch, ahead     coldread.Batch // of those records
	copyBuffer       []byte         // for the block cache's copies
}

var coldBatches = sync.Pool{New: func() any { return new(coldBatch) }}

// release returns g to the pool, where it must not keep the store alive.
func (g *coldBatch) release() {
	g.log, g.queue, g.filter = nil, nil, nil
	g.batch.Reset()
	g.ahead.Reset()
	coldBatches.Put(g)
}

// gather returns the first needed records as copies from the block cache. At most maxFromDisk of them
// need a new disk read.
func (g *coldBatch) gather(reader any, maxFromDisk int) []blockcache.Item {
	var supplied int
	g.copyBuffer, supplied = g.log.Loader().Gather(reader, g, g.needed, maxFromDisk, g.copyBuffer[:0])
	return g.needed[:supplied]
}

// countWithin returns how many leading records fit within limit. The first one always fits.
func countWithin(records []blockcache.Item, limit batchLimit) int {
	var bytes int64
	for i, record := range records {
		bytes += record.Size
		if i > 0 && !limit.allows(i+1, bytes) {
			return i
		}
	}
	return len(records)
}

const (
	// readAheadBytes is how much of the log a consumer requests at a time. It does so when it starts
	// on the previous portion. More would only make a sync of the log wait longer for the disk.
	readAheadBytes = 1 << 20
	// maxReadAheadSteps limits the queue entries that are examined for one portion, which a filter
	// may all reject.
	maxReadAheadSteps = 64
)

// readAhead starts to read the consumer's next records into the page cache, if that is due. It
// reports whether it has found them all cached. Each is expected to take bytesPerRecord of the log.
func (g *coldBatch) readAhead(state *consumequeue.CatchUp, bytesPerRecord int64) (allCached bool) {
	if g.start < state.RefillAt {
		return false
	}
	state.RefillAt = max(state.RequestedTo, g.start)
	state.RequestedTo = state.RefillAt
	allCached = true
	for steps, bytes := 0, int64(0); steps < maxReadAheadSteps && bytes < readAheadBytes; steps++ {
		limit := batchLimit{messages: int((readAheadBytes-bytes)/bytesPerRecord) + 1, bytes: readAheadBytes - bytes}
		records, next := g.listFrom(state.RequestedTo, limit)
		if next == state.RequestedTo { // the queue ends here
			break
		}
		state.RequestedTo = next
		g.log.Loader().Plan(&g.ahead, records)
		bytes += g.log.Loader().RequestBlocks(&g.ahead)
		allCached = allCached && g.ahead.Requests() == 0
	}
	return allCached
}

// Upcoming implements blockcache.Consumer. It lists about maxBytes of the records that the consumer
// will read, starting at the queue offset from. next is the queue offset after them. The next call
// overwrites the list.
func (g *coldBatch) Upcoming(from, maxBytes int64) (records []blockcache.Item, next int64) {
	from = max(from, g.start) // the consumer has passed the earlier messages
	return g.listFrom(from, batchLimit{messages: g.lookAheadEntries, bytes: maxBytes})
}

func (g *coldBatch) listFrom(from int64, limit batchLimit) (records []blockcache.Item, next int64) {
	entries, err := g.queue.ColdEntries(from, g.lookAheadEntries)
	if err != nil { // the queue ends here, or the batch that reaches these entries reports the error
		return nil, from
	}
	defer entries.Release()
	g.upcoming, next = g.appendRecords(g.upcoming[:0], &entries, from, limit)
	return g.upcoming, next
}

// appendRecords lists the records that the consumer needs, by appending their log offsets and sizes
// to items. It scans entries until it reaches the limit. from is the queue offset of the first entry,
// and next is the queue offset at which the scan stopped.
func (g *coldBatch) appendRecords(
	items []blockcache.Item, entries *consumequeue.Entries, from int64, limit batchLimit,
) (_ []blockcache.Item, next int64) {
	var bytes int64
	i := 0
	for ; i < entries.Len() && len(items) < limit.messages; i++ {
		entry := entries.At(i)
		if !g.needsRecord(entry) {
			continue
		}
		bytes += int64(entry.Size)
		if bytes > limit.bytes && len(items) > 0 { // the first record always fits
			break
		}
		items = append(items, blockcache.Item{Offset: entry.PhysicalOffset, Size: int64(entry.Size)})
	}
	return items, from + int64(i)
}

// needsRecord reports whether the record of a queue entry is worth reading from the disk. The
// record must exist, must lie outside the corrupt ranges that recovery has skipped, and must not be
// rejected by the filter.
func (g *coldBatch) needsRecord(e consumequeue.Entry) bool {
	if !e.Valid() || e.IsPrefill() { // a lost entry or a placeholder has no record
		return false
	}
	inSkippedRange := g.log.SkippedRanges().Overlaps(e.PhysicalOffset, e.PhysicalOffset+1)
	if inSkippedRange {
		return false
	}
	if g.filter == nil {
		return true
	}
	_, accepted := matchEntry(g.queue, e.TagsCode, g.filter)
	return accepted
}
