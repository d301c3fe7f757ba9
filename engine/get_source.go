package engine

import (
	"commitlab/engine/internal/blockcache"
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
