package engine

import (
	"commitlab/engine/internal/blockcache"
	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/logio"
	"commitlab/engine/internal/segment"
)

// A recordSource supplies the records of one Get, in the order of their queue entries.
type recordSource struct {
	// copies are the old records that Store.gather has read, and that have not been used yet.
	copies []blockcache.Item
	// held is the rest of the view that the result took last. Its records need no further view.
	held       logio.Span
	prefetcher logio.Prefetcher
}

// hasCopy reports whether the next record is old, but needs no further read of the disk.
func (s *recordSource) hasCopy() bool { return len(s.copies) > 0 && s.copies[0].Bytes != nil }

// add reads the message at a queue offset, and adds it to r unless the filter rejects it. The
// errors are those of logio.Reader.Queued. The caller must guard against memory faults.
func (s *recordSource) add(
	log *logio.Reader, r *Result, req *getRequest, offset, physical int64,
) (kept bool, err error) {
	span := s.held
	if len(s.copies) > 0 && s.copies[0].Offset == physical {
		span = log.Span(physical, s.copies[0].Bytes)
		s.copies = s.copies[1:]
	}
	m := r.next()
	m.bytes = span.Read(&m.Record, physical)
	alreadyHeld := m.bytes != nil && logio.IsAt(&m.Record, req.queue.Topic, req.queue.ID, offset)

	var view segment.View
	if !alreadyHeld {
		view, err = log.Queued(&m.Record, req.queue, offset, physical)
		if err != nil {
			m.dropBytes()
			return false, err
		}
		m.setBytes(&view)
	}
	if req.filter != nil && !req.filter.MatchRecord(&m.Record) {
		discard(m, view)
		return false, nil
	}
	if alreadyHeld {
		r.keepShared()
	} else {
		r.keep(view)
		s.held = log.Span(physical, view.Bytes())
	}
	return true, nil
}

// A coldGet is the state of a Get that reads old records. It implements blockcache.Consumer.
type coldGet struct {
	log       *commitlog.Log
	request   getRequest
	lookAhead int // number of queue entries that one call of Upcoming examines

	// These buffers are reused by later calls of Get.
	gathered, upcoming []blockcache.Item
	copies             []byte // of the gathered records
}

// gather reads the first old records among entries that the filter accepts, so that their waits for
// the disk overlap. The copies belong to r. If the block cache supplies fewer records, gather
// lowers req.limit to their number.
func (s *Store) gather(r *GetResult, req *getRequest, entries *consumequeue.Entries) []blockcache.Item {
	r.acquire()
	g := &r.lease.holder.cold
	g.log = s.log
	g.request = *req
	g.lookAhead = s.reads.filterEntries

	most := s.reads.cached
	most.messages = min(most.messages, req.limit)
	g.gathered, _ = g.appendOld(g.gathered[:0], entries, req.from, most)
	fromDisk := countWithin(g.gathered, s.reads.cold)
	var supplied int
	g.copies, supplied = s.log.Gather(req.queue.Queue, g, g.gathered, fromDisk, g.copies[:0])
	if supplied < len(g.gathered) {
		req.limit = supplied
	}

	// The holder is pooled, and must not keep the store alive.
	g.log = nil
	g.request = getRequest{}
	return g.gathered[:supplied]
}

// countWithin returns how many of the first records fit in a transfer. The first one always fits.
func countWithin(records []blockcache.Item, most transfer) int {
	var bytes int64
	for i, record := range records {
		bytes += record.Size
		if i > 0 && !most.allows(i+1, bytes) {
			return i
		}
	}
	return len(records)
}

// Upcoming implements blockcache.Consumer.
func (g *coldGet) Upcoming(from, bytes int64) (records []blockcache.Item, next int64) {
	from = max(from, g.request.from)
	entries, err := g.request.queue.ColdEntries(from, g.lookAhead)
	if err != nil { // the queue ends here, or the Get that reaches these entries reports the error
		return nil, from
	}
	defer entries.Release()
	g.upcoming, next = g.appendOld(g.upcoming[:0], &entries, from, transfer{messages: entries.Len(), bytes: bytes})
	return g.upcoming, next
}

// appendOld appends to items the wanted records among entries, which start at the queue offset
// from. It stops at the first recent record or when the transfer is full, and returns that queue
// offset.
func (g *coldGet) appendOld(
	items []blockcache.Item, entries *consumequeue.Entries, from int64, most transfer,
) (_ []blockcache.Item, next int64) {
	var bytes int64
	i := 0
	for ; i < entries.Len() && len(items) < most.messages; i++ {
		entry := entries.At(i)
		if !g.wants(entry) {
			continue
		}
		bytes += int64(entry.Size)
		full := bytes > most.bytes && len(items) > 0
		if full || !g.log.IsOld(entry.PhysicalOffset) {
			break
		}
		items = append(items, blockcache.Item{Offset: entry.PhysicalOffset, Size: int64(entry.Size)})
	}
	return items, from + int64(i)
}

// wants reports whether an entry points to a record that the filter may accept.
func (g *coldGet) wants(e consumequeue.Entry) bool {
	if !e.Valid() || e.IsPrefill() || g.log.Skipped().Overlap(e.PhysicalOffset, e.PhysicalOffset+1) {
		return false
	}
	return !rejects(g.request.filter, g.request.queue.Queue, e.TagsCode)
}
