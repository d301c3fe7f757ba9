package audit

import (
	"context"
	"fmt"

	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/message"
)

// ByOffset lists the messages of one queue, starting at a queue offset, and passes a [RecordLine]
// for each to the line function.
func (q Query) ByOffset(ctx context.Context, path string, id int32, offset int64, line func(fmt.Stringer) error) error {
	dir, unpin := pin(path)
	defer unpin()
	reached := func(at int64, _ *message.Record) bool { return at >= offset }
	return q.list(ctx, dir, id, reached, line)
}

// ByTime is like [Query.ByOffset] but starts at the first message stored at or after ms, a Unix
// time in milliseconds.
//
// It may start too late if the system clock was set back.
func (q Query) ByTime(ctx context.Context, path string, id int32, ms int64, line func(fmt.Stringer) error) error {
	dir, unpin := pin(path)
	defer unpin()
	reached := func(_ int64, rec *message.Record) bool {
		unreadable := rec.Size == 0 // its time is unknown, so it could be the first match
		return unreadable || rec.StoreTimestamp >= ms
	}
	return q.list(ctx, dir, id, reached, line)
}

// A queueStart reports whether a message is at or after the start of a listing. An unreadable
// record is zero.
type queueStart func(queueOffset int64, rec *message.Record) bool

// search returns the queue offset of the first message for which reached is true. Lost entries
// and corrupt records can make the result too low, but not too high.
func (reached queueStart) search(log *logWalk, q *queue) (int64, error) {
	begin, end, err := q.boundsFrom(log.report.CommitLog.Min)
	if err != nil {
		return 0, err
	}
	return q.search(begin, end, func(offset int64, e consumequeue.Entry) (bool, error) {
		rec, _, err := log.recordAt(e.PhysicalOffset)
		return reached(offset, &rec), err
	})
}

// list passes the messages of a queue to the line function, from the given start on.
func (q Query) list(ctx context.Context, dir string, id int32, reached queueStart, line lineFunc) error {
	listing := queueListing{query: q, dir: dir, id: id, reached: reached}
	return q.run(line, func(showRecord, showFault lineFunc) error { return listing.pass(ctx, showRecord, showFault) })
}

// A queueListing is the state of one call of ByOffset or ByTime.
type queueListing struct {
	query   Query
	dir     string
	id      int32
	reached queueStart
	// end is the queue offset at which the files ended in the first pass, or 0 before that. Later
	// passes stop there, so that the listing of a growing queue ends.
	end int64
}

// pass is a queryPass.
func (l *queueListing) pass(ctx context.Context, showRecord, showFault lineFunc) error {
	q, dir, id, reached := l.query, l.dir, l.id, l.reached
	log, err := openLogForQuery(dir)
	if err != nil {
		return err
	}
	queues, err := loadQueuesOf(log.report, dir, func(topic string) bool { return topic == q.Topic })
	if err != nil {
		return err
	}
	queue := queues.byName[q.Topic][id]
	switch {
	case queue == nil && l.end > 0: // its topic has just been deleted
		return nil
	case queue == nil:
		return fmt.Errorf("audit: %s has no consume queue %s/%d", dir, q.Topic, id)
	case l.end == 0:
		l.end = queue.filesEndOffset
	}
	begin, err := reached.search(log, queue)
	if err != nil {
		return err
	}
	shownAny := false
	return queue.eachEntry(begin, showFault, func(offset int64, e consumequeue.Entry) error {
		if err := ctx.Err(); err != nil {
			return err
		}
		if offset >= l.end {
			return errLimitReached
		}
		afterUnexpired := shownAny // a message that was shown is still in the log
		rec, fault, err := log.recordOfEntry(queue, offset, e, afterUnexpired)
		switch {
		case err != nil:
			return err
		case !shownAny && !reached(offset, &rec): // corruption made the search start too early
			return nil
		case fault != "":
			return showFault(queue.faultLineAt(offset, "the entry at queue offset %d %s", offset, fault))
		case rec.Size == 0, log.report.State.DeletedTopics.Hides(&rec): // deleted or skipped
			return nil
		}
		shownAny = true
		l.reached = func(at int64, _ *message.Record) bool { return at > offset } // for the next pass
		return showRecord(q.recordLine(&rec))
	})
}

// recordOfEntry returns the record that e, the entry at a queue offset of q, points to. If the
// entry or the record is corrupt, fault describes the problem. If the message was deleted or lies
// in a range that the store skips, both rec and fault are zero.
//
// afterUnexpired means that an earlier message of the queue is still in the log, so the message of
// e cannot have expired.
func (l *logWalk) recordOfEntry(
	q *queue, offset int64, e consumequeue.Entry, afterUnexpired bool,
) (rec message.Record, fault string, err error) {
	if e.IsPrefill() { // a placeholder, normally for an expired or skipped message
		mayBeSkipped := len(l.report.State.Skipped) > 0
		if afterUnexpired && !mayBeSkipped {
			return message.Record{}, "is a placeholder for a message that was not found in the log", nil
		}
		return message.Record{}, "", nil
	}
	wronglyExpired := afterUnexpired && e.PhysicalOffset < l.report.CommitLog.Min
	if l.isOmitted(e.PhysicalOffset) && !wronglyExpired {
		return message.Record{}, "", nil
	}
	rec, foundInstead, err := l.intactRecordAt(e.PhysicalOffset)
	if err != nil {
		return message.Record{}, "", err
	}
	if intact := foundInstead == ""; intact {
		if q.owns(&rec, offset) {
			return rec, "", nil
		}
		foundInstead = fmt.Sprintf("message %d of queue %s/%d", rec.QueueOffset, rec.Topic, rec.QueueID)
	}
	return message.Record{}, fmt.Sprintf("points to log offset %d, which holds %s", e.PhysicalOffset, foundInstead), nil
}

// owns reports whether a record belongs at the given offset of q.
func (q *queue) owns(rec *message.Record, offset int64) bool {
	return rec.QueueOffset == offset && rec.QueueID == q.id && rec.Topic.Is(q.topic)
}
