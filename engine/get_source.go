package engine

import (
	"commitlab/engine/internal/blockcache"
	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/message"
)

// A recordSource supplies the records of one Get, in the order of their queue entries.
type recordSource struct {
	// unusedCopies are the remaining records of those that the block cache has supplied. A record
	// whose Bytes is nil must be read from the log.
	unusedCopies []blockcache.Item
	// cachedBefore is the log offset before which the records are taken to be in the page cache.
	cachedBefore int64
	// assumedCached means that the kernel was not asked about that.
	assumedCached bool
	// loaded is the number of records that were read from the disk for this Get, or 0 if it needed
	// none. used is the number of calls of addMessage.
	loaded, used int
	pagesRead    commitlog.PageCount
	takesFaults  bool // see ColdFault
	// heldSpan is the part of the log that the result's newest view covers. Reading a record in
	// this span needs no new view.
	heldSpan   logSpan
	prefetcher prefetcher
}

// inMemory reports whether the record at a log offset, which is the next one, needs no disk read.
func (s *recordSource) inMemory(logOffset int64) bool {
	return logOffset < s.cachedBefore || len(s.unusedCopies) > 0 && s.unusedCopies[0].Bytes != nil
}

// exhausted reports whether all records that came from the disk have been used. The Get then ends,
// even if its filter has rejected them, because each further one would need a request of its own.
func (s *recordSource) exhausted() bool { return s.loaded > 0 && s.used == s.loaded }

// addMessage reads one message of a Get, and adds it to r unless the filter rejects it. Calls must
// be in queue order. The errors are those of recordReader.ReadQueued. The caller must guard against
// memory faults.
func (s *recordSource) addMessage(
	reader recordReader, r *Result, req *getRequest, queueOffset int64, entry consumequeue.Entry,
) (kept bool, err error) {
	logOffset := entry.PhysicalOffset
	s.used++
	s.pagesRead.Add(logOffset, int64(entry.Size))
	// A Get returns a very large record alone, so one more question about it costs little.
	reader.cached = logOffset < s.cachedBefore && int64(entry.Size) <= defaultReadLimits.cached.bytes
	// First look in memory that r already holds: the next copy from the block cache, or else the view
	// of the log that an earlier call has taken.
	var span logSpan
	if reader.cached || s.takesFaults {
		span = s.heldSpan
	}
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
