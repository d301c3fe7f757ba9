package engine

import (
	"fmt"

	"commitlab/engine/internal/consumequeue"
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
	// OffsetOverflowBadly means that the offset is past the last dispatched message.
	OffsetOverflowBadly GetStatus = "OFFSET_OVERFLOW_BADLY"
	// OffsetFoundNull means that the queue entries at the offset were deleted during the call.
	OffsetFoundNull GetStatus = "OFFSET_FOUND_NULL"
	// NoMatchedMessage means that the filter rejected all the messages that Get examined.
	NoMatchedMessage GetStatus = "NO_MATCHED_MESSAGE"
	// MessageWasRemoving means that the queue entries exist, but their messages are gone.
	MessageWasRemoving GetStatus = "MESSAGE_WAS_REMOVING"
	// Found means that the result has at least one message.
	Found GetStatus = "FOUND"
)

// A GetResult receives the result of [Store.Get]. The zero value is ready for use. The embedded
// [Result] holds the messages, in queue order.
type GetResult struct {
	Result
	Status GetStatus
	// Next is the queue offset to pass to the next call of Get.
	Next int64
	// Min is the offset of the oldest message in the queue, and Max is the offset after the newest.
	// After a deletion, Min may be too low unless Status is OffsetTooSmall. [Store.QueueBounds] is
	// exact.
	Min, Max int64
	// Bytes is the total size of the returned records.
	Bytes int64
}

// readLimits limits the work of one Get call.
type readLimits struct {
	entriesToExamine int        // unless the caller's limit is higher
	cached           batchLimit // for messages that are probably in memory
	cold             batchLimit // for messages that are probably not; see ColdAfterBytes
}

// A batchLimit limits the number and total size of the messages that one Get call returns.
type batchLimit struct {
	messages int
	bytes    int64
}

func (t batchLimit) allows(messages int, bytes int64) bool {
	return messages <= t.messages && bytes <= t.bytes
}

// defaultReadLimits holds RocketMQ's default read limits.
var defaultReadLimits = readLimits{
	entriesToExamine: 800,
	cached:           batchLimit{messages: 32, bytes: 256 << 10},
	cold:             batchLimit{messages: 8, bytes: 64 << 10},
}

// Get reads up to limit messages from a queue, starting at a queue offset, and stores them in r. It
// does not wait for new messages; use [Store.Wait] for that, or [Store.Follow] for both. A nil
// filter accepts every message. The queue need not exist yet, and offset 0 means its oldest
// message. If r has no messages, r.Status gives the reason. [Store.Consume] is simpler to use.
//
// Get overwrites the previous messages of r; see [Result].
//
// Whatever the limit, one call returns at most 32 messages and 256 KiB. It may return fewer old
// messages, to keep consumers that catch up together in the log. The first message is returned even
// if it is larger. Continue at r.Next, which is past all messages that were returned or filtered out.
// A reader that does so always makes progress and misses no message without an error.
//
// Get returns an error if the offset is no valid place to continue. r.Status, r.Next, r.Min and
// r.Max are then still set, as in RocketMQ:
//
//   - After a [*MissedError], r.Next is past the messages that are gone. Continue there to skip them.
//   - [ErrInvalidArgument] means that the offset is greater than the one that Put would assign next.
//     r.Next is the end of the queue.
//
// If a message is corrupt or cannot be read, the result ends before it. If it is the first message,
// Get returns an error:
//
//   - After a [*CorruptionError], r.Next is past the corrupt message. Continue there to skip it.
//   - After [ErrUnreadable], r.Next points to the message, and a retry may succeed. The error is
//     also [ErrDispatchBehind] if the queue ends early, because dispatch waits for a shortage to
//     end. It is also [ErrDispatchStopped] if the queue has lost the entry.
//
// The other errors are [ErrInvalidArgument] for a limit below 1, [ErrDispatchStopped] and
// [ErrClosing]. After an error r has no messages.
func (s *Store) Get(r *GetResult, topic string, queueID int32, offset int64, limit int, filter Filter) error {
	c := cursor{
		store:           s,
		queue:           consumequeue.NamedQueue{Topic: topic, ID: queueID},
		filter:          filter,
		maxMessages:     limit,
		zeroMeansOldest: true,
	}
	return c.read(r, offset)
}

func limitError(limit int) error {
	return fmt.Errorf("%w: the limit must be at least 1, got %d", ErrInvalidArgument, limit)
}
