package engine

import (
	"errors"
	"fmt"

	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/logio"
	"commitlab/engine/mmap"
)

// A GetStatus describes the outcome of [Store.Get]. The values are RocketMQ's status names.
type GetStatus string

// The values of GetStatus, in the order in which Get checks for them. Only Found comes with
// messages. In every case GetResult.Next is the offset at which to continue.
const (
	// NoMessageInQueue means that the queue does not exist or has never had a message.
	NoMessageInQueue GetStatus = "NO_MESSAGE_IN_QUEUE"
	// OffsetTooSmall means that the message at the offset has been deleted.
	OffsetTooSmall GetStatus = "OFFSET_TOO_SMALL"
	// OffsetOverflowOne means that the offset is the end of the queue: the reader has caught up.
	OffsetOverflowOne GetStatus = "OFFSET_OVERFLOW_ONE"
	// OffsetOverflowBadly means that the offset is past the end of the queue.
	OffsetOverflowBadly GetStatus = "OFFSET_OVERFLOW_BADLY"
	// OffsetFoundNull means that the queue entries at the offset were deleted during the call.
	OffsetFoundNull GetStatus = "OFFSET_FOUND_NULL"
	// NoMatchedMessage means that the filter rejected all the messages that Get examined.
	NoMatchedMessage GetStatus = "NO_MATCHED_MESSAGE"
	// MessageWasRemoving means that the queue entries exist, but their messages have been deleted.
	MessageWasRemoving GetStatus = "MESSAGE_WAS_REMOVING"
	// Found means that the result has at least one message.
	Found GetStatus = "FOUND"
)

// A GetResult receives the result of [Store.Get]. The zero value is ready for use. The embedded
// [Result] holds the messages, in queue order, and must be released.
//
// A message that is read from a light queue (a secondary queue, RocketMQ's LMQ) has the topic,
// queue ID and queue offset of the queue that it was put to.
type GetResult struct {
	Result
	Status GetStatus
	// Next is the queue offset to pass to the next call of Get.
	Next int64
	// Min is the offset of the oldest message in the queue, and Max is the offset after the newest.
	// After a deletion, Min may be too low unless Status is OffsetTooSmall. [Store.QueueBounds] is exact.
	Min, Max int64
	// Bytes is the total size of the returned records.
	Bytes int64
}

// readLimits limits the work of one Get call.
type readLimits struct {
	filterEntries int      // queue entries to examine, unless the caller's limit is higher
	cached        transfer // for messages that are probably in memory
	cold          transfer // for messages that are probably not; see ColdAfterBytes
}

// A transfer is a limit on the number and total size of the messages that one Get call returns.
type transfer struct {
	messages int
	bytes    int64
}

func (t transfer) allows(messages int, bytes int64) bool {
	return messages <= t.messages && bytes <= t.bytes
}

// rocketMQReads holds RocketMQ's default read limits.
var rocketMQReads = readLimits{filterEntries: 800, cached: transfer{32, 256 << 10}, cold: transfer{8, 64 << 10}}

// Get reads up to limit messages from a queue, starting at a queue offset, and stores them in r. It
// does not wait for new messages; use [Store.Wait] for that, or [Store.Follow] for both. A nil
// filter accepts every message. An unknown queue or an offset outside the queue is not an error: r
// has no messages, and r.Status gives the reason.
//
// Get first releases the previous contents of r. The caller must release r after the last use; see
// [Result] for how long the messages' bytes are valid.
//
// Whatever the limit, one call returns at most 32 messages and 256 KiB, or 8 messages and 64 KiB if
// they are probably not in memory. It may return fewer old messages, to keep consumers that catch up
// together in the log. The first message is returned even if it is larger.
// Continue at r.Next, which is past all messages that were returned, filtered out, deleted or in a
// range that Open has skipped. A reader that does so always makes progress and misses no other
// message.
//
// If a message is corrupt or cannot be read, the result ends before it. If it is the first message,
// Get returns an error:
//
//   - After a [*CorruptionError], r.Next is past the corrupt message. Continue there to skip it.
//   - After [ErrUnreadable], r.Next points to the message, and a retry may succeed. The error is
//     also [ErrDispatchBehind] if the queue ends early, because it is quarantined or Open could not
//     complete it on a full disk.
//
// The other errors are [ErrInvalidArgument] for a limit below 1, [ErrDispatchStopped],
// [ErrNoDispatch] and [ErrClosing]. After an error r has no messages.
func (s *Store) Get(r *GetResult, topic string, queueID int32, offset int64, limit int, filter Filter) error {
	r.reset()
	*r = GetResult{Result: r.Result, Next: offset}
	if limit < 1 {
		return fmt.Errorf("get from queue %s/%d: %w", topic, queueID, limitError(limit))
	}
	if s.queues == nil {
		return fmt.Errorf("get from queue %s/%d: %w", topic, queueID, ErrNoDispatch)
	}
	if s.reader.IsClosing() {
		return fmt.Errorf("get from queue %s/%d: %w", topic, queueID, ErrClosing)
	}
	if err := s.dispatch.CheckQueue(topic, queueID, offset); err != nil {
		return fmt.Errorf("get from queue %s/%d: %w", topic, queueID, err)
	}
	q := s.queues.Get(topic, queueID)
	if q != nil {
		r.Min, r.Max = q.Min(), q.Max()
	}
	switch {
	case r.Max == 0:
		r.Status, r.Next = NoMessageInQueue, 0
	case offset < r.Min:
		s.skipDeleted(r, q)
	case offset == r.Max:
		r.Status = OffsetOverflowOne
	case offset > r.Max:
		r.Status, r.Next = OffsetOverflowBadly, r.Max
	default:
		return s.scan(r, q, topic, queueID, offset, limit, filter)
	}
	return nil
}

// skipDeleted makes r.Min exact. If r.Next is below it, it moves r.Next there and returns true.
//
// After a deletion, this searches the oldest entries of the queue on a disk that is busy freeing
// the file. A reader of recent messages must not wait for that.
func (s *Store) skipDeleted(r *GetResult, q *consumequeue.Queue) bool {
	if r.Min, r.Max = q.MinIn(s.log.Min()), q.Max(); r.Next < r.Min {
		r.Status, r.Next = OffsetTooSmall, r.Min
	}
	return r.Status == OffsetTooSmall
}

func limitError(limit int) error {
	return fmt.Errorf("%w: the limit must be at least 1, got %d", ErrInvalidArgument, limit)
}

// scan reads messages for Get, starting at offset and staying within one consume queue file.
func (s *Store) scan(r *GetResult, q *consumequeue.Queue, topic string, queueID int32, offset int64, limit int, filter Filter) error {
	entries, err := s.entries(r, q, offset, limit, filter)
	// The entries may have been deleted after Get read the queue's bounds.
	if errors.Is(err, consumequeue.ErrNotFound) && !s.reader.IsClosing() {
		r.Status, r.Next = OffsetFoundNull, max(q.Min(), offset)
		return nil
	}
	if err != nil {
		s.dispatch.QuarantineIfTruncated(q, topic, queueID, offset)
		return fmt.Errorf("get from queue %s: %w", q.Dir(), s.reader.OrClosing(fmt.Errorf("%w: %w", ErrUnreadable, err)))
	}
	defer entries.Release()
	r.Status = NoMatchedMessage
	err = s.readMessages(r, consumequeue.NamedQueue{Topic: topic, ID: queueID, Queue: q}, &entries, limit, filter)
	if fault, ok := err.(*mmap.FaultError); ok {
		if r.next().dropBytes(); r.Status != Found {
			return fmt.Errorf("get from queue %s: read the message at queue offset %d: %w: %w", q.Dir(), r.Next, ErrUnreadable, fault)
		}
		return nil
	}
	return err
}

// readMessages adds the messages of entries, which start at r.Next, to r. After a memory fault, it
// returns a bare *mmap.FaultError, and r.Next is the offset of the message that caused it.
func (s *Store) readMessages(r *GetResult, q consumequeue.NamedQueue, entries *consumequeue.Entries, limit int, filter Filter) (err error) {
	defer mmap.Recover(&err, mmap.GuardFaults())
	if entries.Len() == 0 {
		return nil
	}
	first := entries.At(0).PhysicalOffset
	if (first < s.log.Min() || s.log.IsOld(first)) && s.skipDeleted(r, q.Queue) {
		return nil
	}
	var source recordSource
	if s.log.Gathers(first) {
		source.copies, limit = s.gather(r, q.Queue, entries, limit, filter)
	} else if filter == nil { // a filter may reject most records without reading them
		source.prefetcher.Limit = min(limit, s.reads.cached.messages, entries.Len())
	}
	return s.collect(r, q, entries, &source, limit, filter)
}

// collect checks and filters one entry after the other, and adds its message to r.
func (s *Store) collect(r *GetResult, q consumequeue.NamedQueue, entries *consumequeue.Entries, source *recordSource, limit int, filter Filter) (err error) {
	var passTo int64 // queue offset before which placeholders may be passed over
	offset := r.Next
	for i := range entries.Len() {
		at := offset + int64(i)
		r.Next = at // before the entry, which may fault
		u := entries.At(i)
		if !s.fits(r, u, limit, source.hasCopy()) {
			return nil
		}
		source.prefetcher.Advance(s.log, entries, u)
		if logio.IsMissing(q.Queue, entries, at, u) {
			err := logio.Restore(s.dispatch, q.Topic, q.ID, at)
			if r.Status == Found {
				return nil
			}
			return fmt.Errorf("get from queue %s: %w", q.Dir(), err)
		}
		if u.IsPrefill() && at >= passTo {
			if passTo, err = s.reader.Placeholders(q, at); err != nil {
				return s.endBefore(r, q.Queue, offset, passTo, err)
			}
		}
		if u.IsPrefill() || filter != nil && !matchEntry(q.Queue, u.TagsCode, filter) {
			continue
		}
		switch kept, err := source.add(&s.reader, &r.Result, &q, at, u.PhysicalOffset, filter); {
		case kept:
			r.Status, r.Bytes = Found, r.Bytes+int64(u.Size)
		case err == nil:
		// An invalid entry that is not missing belongs to a queue file that has just been deleted.
		case u.Valid() && !errors.Is(err, ErrNotFound) || s.reader.IsClosing():
			return s.endBefore(r, q.Queue, offset, at+1, err)
		case len(r.Messages) == 0:
			r.Status = MessageWasRemoving
		}
	}
	r.Next = offset + int64(entries.Len())
	return nil
}

// endBefore ends a Get that began at the queue offset from, because reading the message at r.Next
// failed with err. It returns the error of Get. If it reports corruption, the reader continues at
// the queue offset next.
func (s *Store) endBefore(r *GetResult, q *consumequeue.Queue, from, next int64, err error) error {
	if s.reader.IsClosing() { // a read that fails because of Close must not skip the message
		r.reset()
		r.Next, r.Bytes = from, 0
		return fmt.Errorf("get from queue %s: %w", q.Dir(), ErrClosing)
	}
	if r.Status == Found { // the next call reports the error
		return nil
	}
	err = fmt.Errorf("get from queue %s: read the message at queue offset %d: %w", q.Dir(), r.Next, err)
	if isCorruption(err) {
		r.Next = next
	}
	return err
}

// entries returns the queue entries that one Get examines. r has the bounds of the queue.
//
// Whether the entries are old must be estimated without reading them. The estimate assumes that the
// queue's messages are spread evenly over the log.
func (s *Store) entries(r *GetResult, q *consumequeue.Queue, offset int64, limit int, filter Filter) (consumequeue.Entries, error) {
	end, share := s.log.Committed(), float64(r.Max-offset)/float64(r.Max-r.Min)
	n := max(s.reads.filterEntries, limit)
	if s.opt.ColdRead == ColdFault || !s.log.IsOld(end-int64(share*float64(end-s.log.Min()))) {
		return q.Entries(offset, n)
	}
	if filter == nil {
		n = min(limit, s.reads.cached.messages)
	}
	return q.ColdEntries(offset, n)
}

// fits reports whether the message of entry u can be added to r within the read limits. The first
// message always fits. Lower limits apply to messages that are probably not in memory.
func (s *Store) fits(r *GetResult, u consumequeue.Entry, limit int, gathered bool) bool {
	n := len(r.Messages)
	if n == 0 {
		return true
	}
	most := s.reads.cached
	if !gathered && s.log.IsOld(u.PhysicalOffset) {
		most = s.reads.cold
	}
	return n < limit && most.allows(n+1, r.Bytes+int64(u.Size))
}
