package engine

import (
	"commitlab/engine/internal/blockcache"
	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/segment"
)

// A recordSource supplies the records of one Get, in the order of their queue entries.
type recordSource struct {
	copies []blockcache.Item // old records that Store.gather has read, and that have not been used yet
	held   logSpan           // follows the last record that was read singly; its messages share one reference

	fetched, toFetch int   // number of entries whose records have been, and are to be, prefetched
	ahead            int64 // prefetched bytes of the records that have not been decoded
}

// hasCopy reports whether the next record is old, but needs no further read of the disk.
func (s *recordSource) hasCopy() bool { return len(s.copies) > 0 && s.copies[0].Bytes != nil }

// add reads the message at an offset of q, and adds it to r unless the filter rejects it. The errors
// are those of logReader.queued. The caller must guard against memory faults.
func (s *recordSource) add(log *logReader, r *Result, q *consumequeue.NamedQueue, offset, physical int64, filter Filter) (kept bool, err error) {
	m, span := r.next(), s.held
	if len(s.copies) > 0 && s.copies[0].Offset == physical {
		span, s.copies = log.span(physical, s.copies[0].Bytes), s.copies[1:]
	}
	var view segment.View
	shared := span.read(m, physical) && m.isAt(q.Topic, q.ID, offset)
	if !shared {
		if view, err = log.queued(m, *q, offset, physical); err != nil {
			return false, err
		}
	}
	switch {
	case filter != nil && !filter.MatchRecord(&m.Record):
		discard(m, view)
		return false, nil
	case shared:
		r.keepShared()
	default:
		r.keep(view)
		s.held = log.span(physical, view.Bytes())
	}
	return true, nil
}

// While Get decodes a record, it prefetches about prefetchBytes of the following records into the
// CPU cache, so that the wait for memory overlaps with decoding. Short message bodies are then also
// in the CPU cache when the caller reads them.
const (
	prefetchBytes = 4 << 10
	// If a record is longer than prefetchWhole, only its first and last prefetchEnd bytes are
	// prefetched. Get decodes only the header, at the start, and the topic and properties, at the end.
	prefetchWhole = 2 << 10
	prefetchEnd   = 96
)

// prefetch starts loading the next records of entries into the CPU cache. It must be called for each
// entry in turn.
func (s *recordSource) prefetch(log *commitlog.Log, entries *consumequeue.Entries, current consumequeue.Entry) {
	for ; s.fetched < s.toFetch && s.ahead < prefetchBytes; s.fetched++ {
		u := entries.At(s.fetched)
		if s.ahead += prefetched(u); u.Size <= prefetchWhole {
			log.Prefetch(u.PhysicalOffset, int64(u.Size))
		} else {
			log.Prefetch(u.PhysicalOffset, prefetchEnd)
			log.Prefetch(u.PhysicalOffset+int64(u.Size)-prefetchEnd, prefetchEnd)
		}
	}
	s.ahead -= prefetched(current)
}

// prefetched returns the number of bytes that prefetch loads for the queue entry u.
func prefetched(u consumequeue.Entry) int64 {
	if u.Size <= prefetchWhole {
		return int64(u.Size)
	}
	return 2 * prefetchEnd
}
