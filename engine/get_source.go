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
	// copies are the old records that gatherOldRecords has read, and that have not been used yet.
	copies []blockcache.Item
	// held is the part of the log that the result's newest view covers. Reading a record in this
	// span needs no new view.
	held       logio.Span
	prefetcher logio.Prefetcher
}

// hasCopy reports whether gatherOldRecords has already copied the next record into memory.
func (s *recordSource) hasCopy() bool { return len(s.copies) > 0 && s.copies[0].Bytes != nil }

// add reads the message with the given queue offset and physical offset, and adds it to r unless
// the filter rejects it. It prefers bytes that r already holds (a copy or the newest view), and
// otherwise takes a new view of the log. The errors are those of logio.Reader.Queued. The caller
// must guard against memory faults.
func (s *recordSource) add(
	reader *logio.Reader, r *Result, req *getRequest, offset, physical int64,
) (kept bool, err error) {
	span := s.held
	if len(s.copies) > 0 && s.copies[0].Offset == physical {
		span = reader.Span(physical, s.copies[0].Bytes)
		s.copies = s.copies[1:]
	}
	m := r.next()
	m.bytes = span.Read(&m.Record, physical)
	alreadyHeld := m.bytes != nil && logio.IsAt(&m.Record, req.queue.Topic, req.queue.ID, offset)

	var view segment.View // stays empty if the bytes are already held
	if !alreadyHeld {
		view, err = reader.Queued(&m.Record, req.queue, offset, physical)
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
		s.held = reader.Span(physical, view.Bytes())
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

// gatherOldRecords copies old records into a buffer that r owns, and returns them. It selects
// up to one batch of the entries that the filter accepts. Their records are read together, so that
// the waits for the disk overlap. If the block cache supplies fewer records than requested,
// req.limit is lowered to their number.
func (s *Store) gatherOldRecords(r *GetResult, req *getRequest, entries *consumequeue.Entries) []blockcache.Item {
	r.acquire()
	cold := &r.lease.holder.cold
	cold.log = s.log
	cold.request = *req
	cold.lookAhead = s.reads.filterEntries

	batch := s.reads.cached
	batch.messages = min(batch.messages, req.limit)
	cold.gathered, _ = cold.appendOld(cold.gathered[:0], entries, req.from, batch)
	maxFromDisk := countWithin(cold.gathered, s.reads.cold)
	var supplied int
	cold.copies, supplied = s.log.Gather(req.queue.Queue, cold, cold.gathered, maxFromDisk, cold.copies[:0])
	if supplied < len(cold.gathered) {
		req.limit = supplied
	}

	// The holder is pooled, and must not keep the store alive.
	cold.log = nil
	cold.request = getRequest{}
	return cold.gathered[:supplied]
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

// Upcoming implements blockcache.Consumer. It returns the old records that the consumer will read
// next, starting at the queue offset from and up to about the given total size, and the queue
// offset after them.
func (g *coldGet) Upcoming(from, bytes int64) (records []blockcache.Item, next int64) {
	from = max(from, g.request.from)
	entries, err := g.request.queue.ColdEntries(from, g.lookAhead)
	if err != nil { // the queue ends here, or the Get that reaches these entries reports the error
		return nil, from
	}
	defer entries.Release()
	limit := batchLimit{messages: entries.Len(), bytes: bytes}
	g.upcoming, next = g.appendOld(g.upcoming[:0], &entries, from, limit)
	return g.upcoming, next
}

// appendOld appends to items the log offset and size of each record that g wants among entries. The
// entries start at the queue offset from. It stops at the first recent record or at the limit, and
// also returns the queue offset at which it stopped.
func (g *coldGet) appendOld(
	items []blockcache.Item, entries *consumequeue.Entries, from int64, limit batchLimit,
) (_ []blockcache.Item, next int64) {
	var bytes int64
	i := 0
	for ; i < entries.Len() && len(items) < limit.messages; i++ {
		entry := entries.At(i)
		if !g.wants(entry) {
			continue
		}
		bytes += int64(entry.Size)
		full := bytes > limit.bytes && len(items) > 0
		if full || !g.log.IsOld(entry.PhysicalOffset) {
			break
		}
		items = append(items, blockcache.Item{Offset: entry.PhysicalOffset, Size: int64(entry.Size)})
	}
	return items, from + int64(i)
}

// wants reports whether an entry points to a record that the filter may accept.
func (g *coldGet) wants(e consumequeue.Entry) bool {
	if !e.Valid() || e.IsPrefill() {
		return false
	}
	inSkippedRange := g.log.Skipped().Overlap(e.PhysicalOffset, e.PhysicalOffset+1)
	if inSkippedRange {
		return false
	}
	return !rejectsEntry(g.request.filter, g.request.queue.Queue, e.TagsCode)
}
