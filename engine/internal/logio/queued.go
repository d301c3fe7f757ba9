package logio

import (
	"errors"
	"fmt"

	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/dispatch"
	"commitlab/engine/internal/segment"
	"commitlab/engine/message"
)

// Bounds returns the range [first, next) of offsets that can be read from q, which may be nil.
func (r *Reader) Bounds(q *consumequeue.Queue) (first, next int64) {
	if q == nil {
		return 0, 0
	}
	return q.MinIn(r.log.Min()), q.Max()
}

// Queued reads the message at a queue offset of q into rec, like At. physical is the log offset
// from its queue entry. If another record or no record starts there, Queued reports corruption. The
// error is ErrNotFound only if the message was deleted or lies in a skipped range.
func (r *Reader) Queued(rec *message.Record, q consumequeue.NamedQueue, offset, physical int64) (segment.View, error) {
	view, err := r.At(rec, physical, UnknownSize)
	if err == nil && IsAt(rec, q.Topic, q.ID, offset) {
		return view, nil
	}
	if err == nil { // a valid record, but of another message
		mismatch := fmt.Errorf("entry %d of queue %s/%d points here, but the record is message %d of queue %s/%d",
			offset, q.Topic, q.ID, rec.QueueOffset, rec.Topic, rec.QueueID)
		err = r.log.Corruption(physical, mismatch) // ErrNotFound if the file is being deleted
		dropBytes(rec)
		view.Release()
	}
	if errors.Is(err, commitlog.ErrNotFound) {
		if entryErr := r.checkAbsence(q, offset, physical); entryErr != nil {
			return segment.View{}, entryErr
		}
	}
	return segment.View{}, err
}

// checkAbsence is called for a queue entry whose record is not in the log. It returns nil if the
// record was deleted or skipped, and otherwise reports the entry as corrupt.
func (r *Reader) checkAbsence(q consumequeue.NamedQueue, offset, physical int64) error {
	if offset < q.Min() || r.IsSkipped(physical) {
		return nil
	}
	first, err := q.CorrectMin(r.log.Min()) // q.Min may not reflect the latest deletion yet
	if err != nil {
		return Unreadable(err)
	}
	if offset < first {
		return nil
	}
	file, position := q.Place(offset)
	reason := fmt.Errorf("queue entry %d points to log offset %d, where no record starts", offset, physical)
	return commitlog.Corruption(file, position, reason)
}

// Placeholders returns the queue offset after the consecutive placeholder entries at offset. A
// placeholder stands for a message that was not in the log when the queue was rebuilt. Placeholders
// also returns a corruption error, unless the messages were deleted or their part of the log has a
// skipped range.
func (r *Reader) Placeholders(q consumequeue.NamedQueue, offset int64) (next int64, err error) {
	next, logFrom, logTo, err := q.Gap(offset)
	if err != nil {
		return offset, Unreadable(err)
	}
	deleted := offset < q.Min() || logFrom < r.log.Min()
	if deleted || r.log.Skipped().Overlap(logFrom, logTo) {
		return next, nil
	}
	file, position := q.Place(offset)
	reason := fmt.Errorf("no record was found for the queue offsets [%d, %d), which should follow log offset %d",
		offset, next, logFrom)
	return next, commitlog.Corruption(file, position, reason)
}

// IsAt reports whether rec is the message at the given offset of a queue. For a light queue, it
// checks only that rec lists the queue.
func IsAt(rec *message.Record, topic string, queueID int32, offset int64) bool {
	inOwnQueue := rec.QueueOffset == offset && rec.QueueID == queueID && rec.Topic.Is(topic)
	return inOwnQueue || listsLightQueue(rec, topic, queueID)
}

// listsLightQueue reports whether a record lists the given queue as one of its light message queues
// (RocketMQ's LMQ).
func listsLightQueue(rec *message.Record, topic string, queueID int32) bool {
	for position := range rec.LightPositions() {
		if position.QueueID == queueID && position.Topic.Is(topic) {
			return true
		}
	}
	return false
}

// IsMissing reports whether the queue entry e reads as zeros although it has not been deleted. That
// happens if its file was truncated, or if a process was killed while restoring the entry.
func IsMissing(q *consumequeue.Queue, entries *consumequeue.Entries, offset int64, e consumequeue.Entry) bool {
	return !e.Valid() && !entries.Revoked() && offset >= q.Min()
}

// Restore asks the dispatcher to rebuild a queue whose entry at offset is missing, and returns the
// error to report in the meantime. If the record is missing from the log too, the entry becomes a
// placeholder; see Reader.Placeholders.
func Restore(d *dispatch.Dispatcher, topic string, queueID int32, offset int64) error {
	err := fmt.Errorf("%w: queue entry %d is missing and is being rebuilt from the commit log",
		commitlog.ErrUnreadable, offset)
	d.QuarantineQueue(topic, queueID, err)
	return err
}
