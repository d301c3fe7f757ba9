package commitlog

import "commitlab/engine/message"

// A Span summarizes the records that one consume queue has in a part of the commit log. If the
// queue's offsets restarted at 0 in that part, only the records since the last restart count. The
// zero Span has no records.
type Span struct {
	From, To int64 // log offsets: start of the first record, end of the last
	Next     int64 // queue offset after the highest one
	FromZero bool  // the first record has queue offset 0
	// Earlier is nonzero if the queue's offsets restarted at 0. It is the log offset just past the
	// queue's last record before that restart.
	Earlier int64
}

// Then merges two summaries of the same queue's records. The argument must describe a later part of
// the commit log than s.
func (s Span) Then(next Span) Span {
	// A record may list a light queue twice, so only a later record restarts the offsets.
	restarts := next.FromZero && s.To > 0 && next.From >= s.To
	switch {
	case next.Earlier > 0: // the offsets restarted within next
		return next
	case restarts:
		next.Earlier = s.To
		return next
	case s.To == 0: // s has no records
		s.From = next.From
		s.FromZero = next.FromZero
	}
	s.To = max(s.To, next.To)
	s.Next = max(s.Next, next.Next)
	return s
}

// Add extends this sequence of consecutive valid records with one more record. If the light
// argument is true, it also tracks the record's offsets in RocketMQ light message queues (LMQ).
func (r *Run) Add(rec *message.Record, light bool) {
	queued := message.TransactionOf(rec.SysFlag).Queued()
	if r.Records == 0 {
		r.First = RecordInfo{
			Queue:       QueueKey{string(rec.Topic), rec.QueueID},
			QueueOffset: rec.QueueOffset,
			Queued:      queued,
			StoreMs:     rec.StoreTimestamp,
		}
		r.LatestMs = rec.StoreTimestamp
		r.Queues = new(QueueMap[Span])
	}
	r.Records++
	r.To = rec.PhysicalOffset + int64(rec.Size)
	r.LatestMs = max(r.LatestMs, rec.StoreTimestamp)
	if !queued {
		return
	}
	one := Span{From: rec.PhysicalOffset, To: r.To, Next: rec.QueueOffset + 1, FromZero: rec.QueueOffset == 0}
	span := r.Queues.OfBytes(rec.Topic, rec.QueueID)
	*span = span.Then(one)
	if light {
		r.addToLightQueues(rec)
	}
}

// addToLightQueues adds rec, the last record of the run, to the spans of its light queues.
func (r *Run) addToLightQueues(rec *message.Record) {
	for place := range rec.LightPositions() {
		one := Span{Next: place.QueueOffset + 1}
		// In other records, the light queue offset may come from an earlier put.
		if message.UsesLightQueues(rec.Topic) {
			one.From = rec.PhysicalOffset
			one.To = r.To
			one.FromZero = place.QueueOffset == 0
		}
		span := r.Queues.OfBytes(place.Topic, place.QueueID)
		*span = span.Then(one)
	}
}
