package engine

import (
	"errors"
	"fmt"

	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/message"
)

// Bounds returns the range [first, next) of offsets that can be read from q, which may be nil.
func (r *recordReader) Bounds(q *consumequeue.Queue) (first, next int64) {
	if q == nil {
		return 0, 0
	}
	return q.MinUnexpired(r.log.MinOffset()), q.Max()
}

// ReadQueued is like ReadRecord, for the message at queueOffset of q, whose queue entry is e. If another
// record or no record starts there, it reports corruption. The error is ErrNotFound only if the message was
// deleted or lies in a range that recovery skipped.
func (r *recordReader) ReadQueued(
	rec *message.Record, to *commitlog.Buffer, q consumequeue.NamedQueue, queueOffset int64, e consumequeue.Entry,
) ([]byte, error) {
	logOffset := e.PhysicalOffset
	record, err := r.ReadRecord(rec, to, logOffset, int64(e.Size))
	if err == nil && isMessageAt(rec, q.Topic, q.ID, queueOffset) {
		return record, nil
	}
	if err == nil { // a valid record, but of another message
		mismatch := fmt.Errorf("entry %d of queue %s/%d points here, but the record is message %d of queue %s/%d",
			queueOffset, q.Topic, q.ID, rec.QueueOffset, rec.Topic, rec.QueueID)
		err = r.log.Corruption(logOffset, mismatch) // ErrNotFound if the file is being deleted
	}
	if errors.Is(err, commitlog.ErrNotFound) {
		// Unless the record was deleted or skipped, the queue entry is corrupt.
		if entryErr := r.checkAbsence(q, queueOffset, logOffset); entryErr != nil {
			return nil, entryErr
		}
	}
	return nil, err
}

// checkAbsence checks why a queue entry has no record at logOffset. It returns nil if retention
// deleted the record or recovery skipped it. Otherwise it reports the entry as corrupt.
func (r *recordReader) checkAbsence(q consumequeue.NamedQueue, queueOffset, logOffset int64) error {
	if queueOffset < q.Min() || r.IsSkipped(logOffset) {
		return nil
	}
	firstUnexpired, err := q.CorrectMin(r.log.MinOffset()) // q.Min may not reflect the latest deletion yet
	if err != nil {
		return unreadable(err)
	}
	if queueOffset < firstUnexpired {
		return nil
	}
	file, position := q.FilePosition(queueOffset)
	reason := fmt.Errorf("queue entry %d points to log offset %d, where no record starts", queueOffset, logOffset)
	return commitlog.Corruption(file, position, reason)
}

// SkipPlaceholders skips the consecutive placeholder entries at a queue offset, and returns the
// queue offset after them. A placeholder stands for a message that was not in the log when the
// queue was rebuilt.
//
// Such a loss is expected if retention deleted that part of the log, or recovery skipped some of
// it. Otherwise it returns a corruption error, and next is still valid.
func (r *recordReader) SkipPlaceholders(q consumequeue.NamedQueue, offset int64) (next int64, err error) {
	next, logFrom, logTo, err := q.PlaceholderRange(offset) // the lost records were within [logFrom, logTo)
	if err != nil {
		return offset, unreadable(err)
	}
	deleted := offset < q.Min() || logFrom < r.log.MinOffset()
	if deleted || r.log.SkippedRanges().Overlaps(logFrom, logTo) {
		return next, nil
	}
	file, position := q.FilePosition(offset)
	reason := fmt.Errorf("no record was found for the queue offsets [%d, %d), which should follow log offset %d",
		offset, next, logFrom)
	return next, commitlog.Corruption(file, position, reason)
}

// isMessageAt reports whether rec is the message at the given offset of a queue.
func isMessageAt(rec *message.Record, topic string, queueID int32, offset int64) bool {
	return rec.QueueOffset == offset && rec.QueueID == queueID && rec.Topic.Is(topic)
}
