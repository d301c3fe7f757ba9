package logscan

import (
	"commitlab/engine/internal/queuemap"
	"commitlab/engine/message"
)

// A Span summarizes the records that one consume queue has in a part of the commit log. If the
// queue's offsets restarted at 0 in that part, only the records since the last restart count. The
// zero Span has no records.
type Span struct {
	From, To        int64 // log offsets: start of the first record, end of the last
	NextQueueOffset int64 // the highest queue offset, plus one
	StartsAtZero    bool  // the first record has queue offset 0
	// EndBeforeRestart is nonzero if the queue's offsets restarted at 0. It is the log offset just
	// past the queue's last record before that restart.
	EndBeforeRestart int64
}

// MergeLater merges s with a span of the same queue from a later part of the log. For example, the
// queue offsets 3-5 followed by 6-9 give 3-9. But 3-5 followed by 0-2 give only 0-2, because the
// queue has restarted at 0.
func (s Span) MergeLater(later Span) Span {
	hasRecords := s.To > 0
	restarts := later.StartsAtZero && hasRecords
	switch {
	case later.EndBeforeRestart > 0: // the offsets restarted within the later span
		return later
	case restarts:
		later.EndBeforeRestart = s.To
		return later
	case !hasRecords:
		s.From = later.From
		s.StartsAtZero = later.StartsAtZero
	}
	s.To = max(s.To, later.To)
	s.NextQueueOffset = max(s.NextQueueOffset, later.NextQueueOffset)
	return s
}

// Add appends a valid record to the run, and to the span of the record's queue.
func (r *Run) Add(rec *message.Record) {
	queued := message.TransactionOf(rec.SysFlag).Queued()
	if r.RecordCount == 0 {
		r.First = RecordInfo{
			Queue:       queuemap.Key{Topic: string(rec.Topic), ID: rec.QueueID},
			QueueOffset: rec.QueueOffset,
			Queued:      queued,
			StoreMs:     rec.StoreTimestamp,
		}
		r.LatestMs = rec.StoreTimestamp
		r.Queues = new(queuemap.Map[Span])
	}
	r.RecordCount++
	r.To = rec.PhysicalOffset + int64(rec.Size)
	r.LatestMs = max(r.LatestMs, rec.StoreTimestamp)
	if !queued { // prepared and rolled-back messages belong to no queue
		return
	}
	span := r.Queues.GetOrAddBytes(rec.Topic, rec.QueueID)
	if span.To > 0 && rec.QueueOffset > 0 { // the usual case of MergeLater, which is much faster like this
		span.To, span.NextQueueOffset = max(span.To, r.To), max(span.NextQueueOffset, rec.QueueOffset+1)
		return
	}
	*span = span.MergeLater(Span{
		From:            rec.PhysicalOffset,
		To:              r.To,
		NextQueueOffset: rec.QueueOffset + 1,
		StartsAtZero:    rec.QueueOffset == 0,
	})
}
