package engine

import (
	"commitlab/engine/internal/blockcache"
	"commitlab/engine/internal/consumequeue"
)

// A coldGet is the state of a Get that reads old records. It implements blockcache.Consumer.
type coldGet struct {
	store  *Store
	queue  *consumequeue.Queue
	filter Filter
	from   int64 // queue offset at which the Get starts

	gathered, upcoming []blockcache.Item
	copies             []byte // of the gathered records
}

// gather reads the first old records among entries that the filter accepts, so that their waits for
// the disk overlap. The entries start at r.Next, and the copies belong to r. It also returns the
// limit on the number of messages, which the block cache may lower.
func (s *Store) gather(r *GetResult, q *consumequeue.Queue, entries *consumequeue.Entries, limit int, filter Filter) ([]blockcache.Item, int) {
	r.acquire()
	g := &r.lease.holder.cold
	g.store, g.queue, g.filter, g.from = s, q, filter, r.Next
	g.gathered, _ = g.records(g.gathered[:0], entries, g.from, min(limit, s.reads.cached.messages), s.reads.cached.bytes)
	fromDisk, bytes := 0, int64(0)
	for _, it := range g.gathered {
		if bytes += it.Size; fromDisk > 0 && !s.reads.cold.allows(fromDisk+1, bytes) {
			break
		}
		fromDisk++
	}
	var n int
	if g.copies, n = s.log.Gather(q, g, g.gathered, fromDisk, g.copies[:0]); n < len(g.gathered) {
		limit = n
	}
	g.store, g.queue, g.filter = nil, nil, nil // the holder is pooled
	return g.gathered[:n], limit
}

// Upcoming implements blockcache.Consumer.
func (g *coldGet) Upcoming(from, bytes int64) (records []blockcache.Item, next int64) {
	from = max(from, g.from)
	entries, err := g.queue.ColdEntries(from, g.store.reads.filterEntries)
	if err != nil { // the queue ends here, or the Get that reaches these entries reports the error
		return nil, from
	}
	defer entries.Release()
	g.upcoming, next = g.records(g.upcoming[:0], &entries, from, entries.Len(), bytes)
	return g.upcoming, next
}

// records appends to items the old records that the filter accepts among entries, which start at
// the queue offset from. It stops at n records, or before a further one exceeds the given number of
// bytes, and also returns the queue offset at which it has stopped.
func (g *coldGet) records(items []blockcache.Item, entries *consumequeue.Entries, from int64, n int, bytes int64) (_ []blockcache.Item, next int64) {
	i := 0
	for ; i < entries.Len() && len(items) < n; i++ {
		u := entries.At(i)
		if !u.Valid() || u.IsPrefill() || g.store.log.Skipped().Overlap(u.PhysicalOffset, u.PhysicalOffset+1) ||
			g.filter != nil && !matchEntry(g.queue, u.TagsCode, g.filter) {
			continue
		}
		if bytes -= int64(u.Size); bytes < 0 && len(items) > 0 || !g.store.log.IsOld(u.PhysicalOffset) {
			break
		}
		items = append(items, blockcache.Item{Offset: u.PhysicalOffset, Size: int64(u.Size)})
	}
	return items, from + int64(i)
}
