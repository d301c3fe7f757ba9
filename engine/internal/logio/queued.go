package logio

import (
	"cmp"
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

// Queued is like At for the message at an offset of q, whose queue entry points to the log offset
// physical. The error is ErrNotFound only if the message was deleted or lies in a skipped range.
func (r *Reader) Queued(rec *message.Record, q consumequeue.NamedQueue, offset, physical int64) (segment.View, error) {
	view, err := r.At(rec, physical, 0)
	if err == nil && !IsAt(rec, q.Topic, q.ID, offset) {
		mismatch := fmt.Errorf("entry %d of queue %s/%d points here, but the record is message %d of queue %s/%d",
			offset, q.Topic, q.ID, rec.QueueOffset, rec.Topic, rec.QueueID)
		err = r.log.Corruption(physical, mismatch) // ErrNotFound if the file is being deleted
		dropBytes(rec)
		view.Release()
	}
	if errors.Is(err, commitlog.ErrNotFound) {
		err = cmp.Or(r.checkAbsence(q, offset, physical), err)
	}
	if err != nil {
		return segment.View{}, err
	}
	return view, nil
}

// checkAbsence is called for a queue entry whose record is not in the log. It returns nil if the
// record was deleted or skipped, and otherwise reports the entry as corrupt.
func (r *Reader) checkAbsence(q consumequeue.NamedQueue, offset, physical int64) error {
	if offset < q.Min() || r.IsSkipped(physical) {
		return nil
	}
	first, err := q.CorrectMin(r.log.Min())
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

// Placeholders examines the consecutive placeholders around an offset of q, and returns the queue
// offset after them. They represent messages that the log did not have when the queue was rebuilt.
// That is corruption, unless their part of the log was deleted or has a skipped range.
func (r *Reader) Placeholders(q consumequeue.NamedQueue, offset int64) (next int64, err error) {
	next, from, to, err := q.Gap(offset)
	if err != nil {
		return offset, Unreadable(err)
	}
	if offset < q.Min() || from < r.log.Min() || r.log.Skipped().Overlap(from, to) {
		return next, nil
	}
	file, position := q.Place(offset)
	reason := fmt.Errorf("no record was found for the queue offsets [%d, %d), which should follow log offset %d",
		offset, next, from)
	return next, commitlog.Corruption(file, position, reason)
}

// IsAt reports whether rec is the message at the given offset of a queue.
func IsAt(rec *message.Record, topic string, queueID int32, offset int64) bool {
	inOwnQueue := rec.QueueOffset == offset && rec.QueueID == queueID && rec.Topic.Is(topic)
	return inOwnQueue || isLight(rec, topic, queueID)
}

// isLight reports whether a record lists the given queue as one of its light message queues
// (RocketMQ's LMQ).
func isLight(rec *message.Record, topic string, queueID int32) bool {
	for place := range rec.LightPositions() {
		if place.QueueID == queueID && place.Topic.Is(topic) {
			return true
		}
	}
	return false
}

// IsMissing reports whether the queue entry e has been lost and reads as zeros. That happens if its
// file was truncated, or if a process was killed while restoring it.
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
