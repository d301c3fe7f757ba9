package engine

import (
	"errors"
	"fmt"

	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/dispatch"
)

// A GetStatus is the outcome of Get, by the name that it has in RocketMQ.
type GetStatus string

// The statuses, in the order in which they are decided.
const (
	// NoMessageInQueue: the queue does not exist or never had a message.
	NoMessageInQueue GetStatus = "NO_MESSAGE_IN_QUEUE"
	// OffsetTooSmall: the messages at the offset have been removed.
	OffsetTooSmall GetStatus = "OFFSET_TOO_SMALL"
	// OffsetOverflowOne: the offset is that of the next message to come.
	OffsetOverflowOne GetStatus = "OFFSET_OVERFLOW_ONE"
	// OffsetOverflowBadly: the offset lies further ahead than that.
	OffsetOverflowBadly GetStatus = "OFFSET_OVERFLOW_BADLY"
	// OffsetFoundNull: the queue's units at the offset have just been removed.
	OffsetFoundNull GetStatus = "OFFSET_FOUND_NULL"
	// NoMatchedMessage: there are messages, but the filter passes none of those
	// looked at.
	NoMatchedMessage GetStatus = "NO_MATCHED_MESSAGE"
	// MessageWasRemoving: the units are there, their records are not any more.
	MessageWasRemoving GetStatus = "MESSAGE_WAS_REMOVING"
	// Found: at least one message is returned.
	Found GetStatus = "FOUND"
)

// A GetResult is the result of Get. Its messages are in queue order. A message that is read from a
// light queue has the topic, queue ID and queue offset of its own queue.
type GetResult struct {
	Result
	Status GetStatus
	// Next is the queue offset to ask for next.
	Next int64
	// Min and Max are the queue's offsets: the first message it still has, and
	// the one behind its last.
	Min, Max int64
	// Bytes is the total size of the messages' records.
	Bytes int64
}

// readLimits bound one Get.
type readLimits struct {
	filterEntries int      // how many units it looks at, if the caller's limit is lower
	cached        transfer // what it returns of messages that are likely in memory
	cold          transfer // and of those more than ColdAfterBytes behind the end of the log
}

// A transfer is a number of messages and of their bytes.
type transfer struct {
	messages int
	bytes    int64
}

// rocketMQReads are the defaults of RocketMQ.
var rocketMQReads = readLimits{filterEntries: 800, cached: transfer{32, 256 << 10}, cold: transfer{8, 64 << 10}}

// Get reads messages of a queue from a queue offset on: at most limit, and no
// more than 32 with 256 KiB, or 8 with 64 KiB that are likely on the disk, but at least
// one if there is one. A nil filter passes all.
//
// Next is past everything that was looked at, found or filtered out, and
// past units whose records were removed, so that a reader which goes on there
// always makes progress and never misses a message that is still in the log. While
// the store closes Get fails with ErrClosing and leaves no message out. A message
// that cannot be read from the disk ends the result before it; if it is the first one
// the error is ErrUnreadable, and Next stays there: only the caller can skip it.
//
// Get releases r and then stores the result in it. The caller must release r; see [Result] for the
// lifetime of the bytes. After an error r has no messages. A limit below 1 is ErrInvalidArgument.
func (s *Store) Get(r *GetResult, topic string, queueID int32, offset int64, limit int, filter Filter) error {
	r.reset()
	*r = GetResult{Result: r.Result, Next: offset}
	if limit < 1 {
		return fmt.Errorf("get %s/%d: %w", topic, queueID, limitError(limit))
	}
	if s.queues == nil {
		return fmt.Errorf("get %s/%d: %w", topic, queueID, ErrNoDispatch)
	}
	if s.reader.isClosing() {
		return fmt.Errorf("get %s/%d: %w", topic, queueID, ErrClosing)
	}
	q := s.queues.Get(topic, queueID)
	if q != nil {
		r.Min, r.Max = q.MinIn(s.log.Min()), q.Max()
	}
	switch {
	case r.Max == 0:
		r.Status, r.Next = NoMessageInQueue, 0
		return nil
	case offset < r.Min:
		r.Status, r.Next = OffsetTooSmall, r.Min
		return nil
	case offset == r.Max:
		r.Status = OffsetOverflowOne
		return nil
	case offset > r.Max:
		r.Status, r.Next = OffsetOverflowBadly, r.Max
		return nil
	}
	return s.scan(r, q, topic, queueID, offset, limit, filter)
}

func limitError(limit int) error {
	return fmt.Errorf("%w: the limit must be at least 1, got %d", ErrInvalidArgument, limit)
}

// scan walks the units of one queue file from offset on.
func (s *Store) scan(r *GetResult, q *consumequeue.Queue, topic string, queueID int32, offset int64, limit int, filter Filter) error {
	entries, err := q.Entries(offset, max(s.reads.filterEntries, limit))
	if errors.Is(err, consumequeue.ErrNotFound) && !s.reader.isClosing() { // deleted since Min was read
		r.Status, r.Next = OffsetFoundNull, max(q.Min(), offset)
		return nil
	}
	if err != nil {
		s.dispatch.QuarantineIfTruncated(q, topic, queueID, offset)
		return fmt.Errorf("get %s: %w", q.Dir(), s.reader.orClosing(err))
	}
	defer entries.Release()
	if filter == nil { // else few of the records may be read
		s.prefetch(&entries, min(limit, s.reads.cached.messages))
	}
	r.Status = NoMatchedMessage
	for at, u := range entries.All() {
		if !s.fits(r, u, limit) {
			break
		}
		if isMissing(q, &entries, at, u) {
			err := restore(s.dispatch, topic, queueID, at)
			if r.Status == Found {
				return nil
			}
			return fmt.Errorf("get %s: %w", q.Dir(), err)
		}
		r.Next = at + 1
		if u.IsPrefill() || filter != nil && !matchEntry(q, u.TagsCode, filter) {
			continue
		}
		m := r.next()
		view, err := s.reader.queued(m, u.PhysicalOffset, topic, queueID, at)
		if err != nil && s.reader.isClosing() { // not removed: gone with the store
			r.reset()
			r.Next, r.Bytes = offset, 0
			return fmt.Errorf("get %s: %w", q.Dir(), ErrClosing)
		}
		if err != nil && !errors.Is(err, ErrNotFound) {
			r.Next = at // it may be there
			if r.Status == Found {
				return nil
			}
			return fmt.Errorf("get %s: message %d: %w", q.Dir(), at, err)
		}
		if err != nil {
			if len(r.Messages) == 0 {
				r.Status = MessageWasRemoving
			}
			continue
		}
		if filter != nil && !filter.MatchRecord(&m.Record) {
			discard(m, view)
			continue
		}
		r.keep(view)
		r.Bytes += int64(u.Size)
		r.Status = Found
	}
	return nil
}

// prefetch prefetches what is decoded of the first n records: the head, and topic and
// properties at the end. The waits for the memory then overlap.
func (s *Store) prefetch(entries *consumequeue.Entries, n int) {
	const partBytes = 96
	for i := range min(n, entries.Len()) {
		u := entries.At(i)
		s.log.Prefetch(u.PhysicalOffset, partBytes)
		s.log.Prefetch(u.PhysicalOffset+int64(u.Size)-partBytes, partBytes)
	}
}

// isMissing reports whether u, one of units, was lost: there are zeros in its place, because its
// file was cut, or a process was killed that restored it.
func isMissing(q *consumequeue.Queue, entries *consumequeue.Entries, offset int64, u consumequeue.Entry) bool {
	return !u.Valid() && !entries.Revoked() && offset >= q.Min()
}

// restore has a queue restored from the log, since the unit at an offset is missing. It returns
// why that cannot be read now. If the log lacks the record too, readers pass over the unit
// afterwards; see dispatcher.fill.
func restore(d *dispatch.Dispatcher, topic string, queueID int32, offset int64) error {
	err := fmt.Errorf("%w: unit %d was lost, and is built again from the log", ErrUnreadable, offset)
	d.QuarantineQueue(topic, queueID, err)
	return err
}

// fits reports whether one more message may be added: the first always may.
// What is likely to come from the disk is limited more tightly.
func (s *Store) fits(r *GetResult, u consumequeue.Entry, limit int) bool {
	n := len(r.Messages)
	if n == 0 {
		return true
	}
	most := s.reads.cached
	if s.log.Committed()-u.PhysicalOffset > s.opt.ColdAfterBytes {
		most = s.reads.cold
	}
	return n < limit && n < most.messages && r.Bytes+int64(u.Size) <= most.bytes
}
