package engine

import (
	"commitlab/engine/internal/blockcache"
	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/message"
)

// A recordSource supplies the records of one Get, in the order of their queue entries.
type recordSource struct {
	// unusedCopies are the remaining records of those that gatherOldRecords has read.
	unusedCopies []blockcache.Item
	inPageCache  bool // gatherOldRecords has found the records there
	// heldSpan is the part of the log that the result's newest view covers. Reading a record in
	// this span needs no new view.
	heldSpan   logSpan
	prefetcher prefetcher
}

// inMemory reports whether gatherOldRecords has found or put the next record in memory.
func (s *recordSource) inMemory() bool {
	return s.inPageCache || len(s.unusedCopies) > 0 && s.unusedCopies[0].Bytes != nil
}

// addMessage reads one message of a Get, and adds it to r unless the filter rejects it. Calls must
// be in queue order. The errors are those of recordReader.ReadQueued. The caller must guard against
// memory faults.
func (s *recordSource) addMessage(
	reader *recordReader, r *Result, req *getRequest, queueOffset int64, entry consumequeue.Entry,
) (kept bool, err error) {
	logOffset := entry.PhysicalOffset
	// First look in memory that r already holds: the next copy that gatherOldRecords has made, or
	// else the view of the log that an earlier call has taken.
	span := s.heldSpan
	if len(s.unusedCopies) > 0 && s.unusedCopies[0].Offset == logOffset {
		span = logSpan{logOffset, s.unusedCopies[0].Bytes}
		s.unusedCopies = s.unusedCopies[1:]
	}
	m := r.nextSlot()
	m.bytes = span.Read(&m.Record, logOffset)
	alreadyHeld := m.bytes != nil && isMessageAt(&m.Record, req.queue.Topic, req.queue.ID, queueOffset)
	if alreadyHeld {
		if req.rejects(&m.Record) {
			m.dropBytes()
			return false, nil
		}
		r.keepSlot()
		return true, nil
	}

	// Otherwise take a new view of the log.
	view, err := reader.ReadQueued(&m.Record, req.queue, queueOffset, logOffset, entry.Size)
	if err != nil {
		m.dropBytes()
		return false, err
	}
	m.setBytes(&view)
	if req.rejects(&m.Record) {
		discard(m, view)
		return false, nil
	}
	r.keepSlotAndView(view)
	s.heldSpan = logSpan{logOffset, view.Bytes()} // may contain the next messages too
	return true, nil
}

// A coldGet is the state of a Get that reads old records. It implements blockcache.Consumer.
type coldGet struct {
	log              *commitlog.Log
	request          getRequest
	lookAheadEntries int // number of queue entries that one call of Upcoming examines

	// These buffers are reused by later calls of Get.
	gathered, upcoming []blockcache.Item
	copyBuffer         []byte // of the gathered records
}

// gatherOldRecords reads the old records of one Get in a batch, so that the waits for the disk
// overlap. It returns copies of them, in a buffer that r owns. If the block cache supplies only
// some of the records, it lowers req.maxMessages so that the Get ends after them.
//
// A record whose Bytes is nil was not copied, and the caller must read it from the log. If the first
// and the last record are in the page cache, none is copied.
func (s *Store) gatherOldRecords(
	r *GetResult, req *getRequest, entries *consumequeue.Entries,
) (copies []blockcache.Item, inPageCache bool) {
	// The buffers are part of r's pooled holder, so they stay valid until r is released.
	r.ensureLease()
	cold := &r.lease.holder.cold
	cold.log = s.log
	cold.request = *req
	cold.lookAheadEntries = s.readLimits.entriesToExamine
	// The holder is pooled, and must not keep the store alive.
	defer func() { cold.log, cold.request = nil, getRequest{} }()

	// List as many records as Get could return if all of them were cached.
	batch := s.readLimits.cached
	batch.messages = min(batch.messages, req.maxMessages)
	cold.gathered, _ = cold.appendOldRecords(cold.gathered[:0], entries, req.startOffset, batch)
	if n := len(cold.gathered); n > 0 && s.log.Cached(cold.gathered[0].Offset) && s.log.Cached(cold.gathered[n-1].Offset) {
		return nil, true
	}

	// Copy them. Records that must come from the disk have a stricter limit.
	maxFromDisk := countWithin(cold.gathered, s.readLimits.cold)
	var supplied int
	cold.copyBuffer, supplied = s.log.Gather(req.queue.Queue, cold, cold.gathered, maxFromDisk, cold.copyBuffer[:0])
	if supplied < len(cold.gathered) {
		req.maxMessages = supplied
	}
	return cold.gathered[:supplied], false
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

// Upcoming implements blockcache.Consumer, so that the block cache can read ahead. It lists about
// maxBytes of the old records that the consumer will read, starting at the queue offset from. next
// is the queue offset after them. The next call overwrites the list.
func (g *coldGet) Upcoming(from, maxBytes int64) (records []blockcache.Item, next int64) {
	from = max(from, g.request.startOffset) // the consumer has passed the earlier messages
	entries, err := g.request.queue.ColdEntries(from, g.lookAheadEntries)
	if err != nil { // the queue ends here, or the Get that reaches these entries reports the error
		return nil, from
	}
	defer entries.Release()
	limit := batchLimit{messages: entries.Len(), bytes: maxBytes}
	g.upcoming, next = g.appendOldRecords(g.upcoming[:0], &entries, from, limit)
	return g.upcoming, next
}

// appendOldRecords lists the old records that the consumer needs, by appending their log offsets
// and sizes to items. It scans entries until it reaches the limit or a recent record. from is the
// queue offset of the first entry, and next is the queue offset at which the scan stopped.
func (g *coldGet) appendOldRecords(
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
		full := bytes > limit.bytes && len(items) > 0 // the first record always fits
		if full || !g.log.MayBeUncached(entry.PhysicalOffset) {
			break
		}
		items = append(items, blockcache.Item{Offset: entry.PhysicalOffset, Size: int64(entry.Size)})
	}
	return items, from + int64(i)
}

// needsRecord reports whether the record of a queue entry is worth reading from the disk. The
// record must exist, must lie outside the corrupt ranges that recovery has skipped, and must not be
// rejected by the filter.
func (g *coldGet) needsRecord(e consumequeue.Entry) bool {
	if !e.Valid() || e.IsPrefill() { // a lost entry or a placeholder has no record
		return false
	}
	inSkippedRange := g.log.SkippedRanges().Overlaps(e.PhysicalOffset, e.PhysicalOffset+1)
	if inSkippedRange {
		return false
	}
	return !rejectsEntry(g.request.filter, g.request.queue.Queue, e.TagsCode)
}

// A logSpan is a part of the commit log that is in memory and to which the caller holds a reference.
type logSpan struct {
	from  int64 // log offset
	bytes []byte
}

// Read decodes the record at a log offset into rec and returns its bytes, or nil if the span holds
// no valid record there. The caller must guard against memory faults.
func (s logSpan) Read(rec *message.Record, offset int64) []byte {
	if offset < s.from || offset-s.from >= int64(len(s.bytes)) {
		return nil
	}
	rest := s.bytes[offset-s.from:]
	if commitlog.Decode(rec, rest, offset) != nil {
		return nil
	}
	return rest[:rec.Size:rec.Size]
}
