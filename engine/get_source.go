package engine

import (
	"commitlab/engine/internal/blockcache"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/logio"
	"commitlab/engine/internal/segment"
)

// A recordSource supplies the records of one Get, in the order of their queue entries.
type recordSource struct {
	copies []blockcache.Item // old records that Store.gather has read, and that have not been used yet
	held   logio.Span        // follows the last record that was read singly; its messages share one reference

	prefetcher logio.Prefetcher
}

// hasCopy reports whether the next record is old, but needs no further read of the disk.
func (s *recordSource) hasCopy() bool { return len(s.copies) > 0 && s.copies[0].Bytes != nil }

// add reads the message at an offset of q, and adds it to r unless the filter rejects it. The errors
// are those of logio.Reader.queued. The caller must guard against memory faults.
func (s *recordSource) add(log *logio.Reader, r *Result, q *consumequeue.NamedQueue, offset, physical int64, filter Filter) (kept bool, err error) {
	m, span := r.next(), s.held
	if len(s.copies) > 0 && s.copies[0].Offset == physical {
		span, s.copies = log.Span(physical, s.copies[0].Bytes), s.copies[1:]
	}
	var view segment.View
	m.bytes = span.Read(&m.Record, physical)
	shared := m.bytes != nil && logio.IsAt(&m.Record, q.Topic, q.ID, offset)
	if !shared {
		if view, err = log.Queued(&m.Record, *q, offset, physical); err != nil {
			m.dropBytes()
			return false, err
		}
		m.setBytes(&view)
	}
	switch {
	case filter != nil && !filter.MatchRecord(&m.Record):
		discard(m, view)
		return false, nil
	case shared:
		r.keepShared()
	default:
		r.keep(view)
		s.held = log.Span(physical, view.Bytes())
	}
	return true, nil
}
