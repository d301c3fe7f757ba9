package engine

import (
	"context"
	"errors"
	"iter"
)

// Follow returns an iterator over the messages of a queue, in order, starting at the queue offset
// from. At the end of the queue it waits for the next message. The queue need not exist yet.
//
// The messages are copies that the caller may keep. Use [Store.Get] to read without copying or
// with a filter. To start at the oldest message, pass 0. To resume later, pass the last QueueOffset
// plus 1.
//
// If from is greater than the offset that Put would assign next, the error is [ErrInvalidArgument].
// The offset then belongs to another store or to messages that were lost, and waiting for it would
// skip new messages. [Store.QueueBounds] returns the offsets at which the consumer can start again.
//
// With FlushAsync, a power cut can lose messages that a consumer has already read, and new messages
// then reuse their offsets. Call [Store.Flush] before saving an offset, so that it never lies past
// the end of the recovered queue. A flush is slow, so save about once a second, and not after each
// message. README.md has a complete consumer.
//
// In place of messages that have expired or are lost, Follow yields a [*MissedError]. In place of a
// corrupt message, it yields a [*CorruptionError]. Both come with a message in which only
// QueueOffset is set, to that of the last affected message. Continue the loop to skip them.
//
// The iteration ends when the caller leaves the loop, or after it has yielded any other error of
// Wait or Get. It checks before each message whether ctx is done or the store is closed. After the
// error of ctx or [ErrUnreadable], a new call can resume with the next message. [ErrDispatchStopped]
// lasts until its cause is removed, and the other errors are final.
//
// Any number of goroutines may follow the same queue.
func (s *Store) Follow(ctx context.Context, topic string, queueID int32, from int64) iter.Seq2[StoredMessage, error] {
	return func(yield func(StoredMessage, error) bool) {
		if err := s.checkAssigned(ctx, topic, queueID, from); err != nil {
			yield(StoredMessage{}, err)
			return
		}
		var result GetResult
		offset := from
		for {
			messages, next, err := s.awaitBatch(ctx, &result, topic, queueID, offset)
			if _, missed := errors.AsType[*MissedError](err); missed || isCorruption(err) {
				var last StoredMessage
				last.QueueOffset = next - 1
				if !yield(last, err) {
					return
				}
			} else if err != nil {
				yield(StoredMessage{}, err)
				return
			}
			for _, m := range messages {
				if ctx.Err() != nil || s.reader.IsClosing() {
					break // the next awaitBatch returns the error
				}
				if !yield(m, nil) {
					return
				}
			}
			offset = next
		}
	}
}

// awaitBatch waits until the queue has a message at offset. It returns copies of the messages from
// there on, and the offset at which to continue. The batch is empty if the messages have been
// deleted. r is only a buffer that successive calls reuse.
func (s *Store) awaitBatch(
	ctx context.Context, r *GetResult, topic string, queueID int32, offset int64,
) (messages []StoredMessage, next int64, err error) {
	if err := s.Wait(ctx, topic, queueID, offset); err != nil {
		return nil, 0, err
	}
	largestBatch := s.readLimits.cached.messages
	if err := s.Get(r, topic, queueID, offset, largestBatch, nil); err != nil {
		return nil, r.Next, err // after corruption or missed messages, the caller can continue at r.Next
	}
	messages, err = r.CopyAndRelease()
	if errors.Is(err, ErrRevoked) {
		return nil, offset, nil // the file was deleted, and the next Get reports it
	}
	return messages, r.Next, err
}
