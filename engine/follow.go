package engine

import (
	"context"
	"errors"
	"fmt"
	"iter"
)

// Follow returns an iterator over the messages of a queue, in order, starting at the queue offset
// from. At the end of the queue it waits for the next message. The queue need not exist yet.
//
// The messages are copies that the caller may keep. Use [Store.Get] to read without copying or
// with a filter. Messages that retention has already deleted are skipped, which shows as a gap in
// QueueOffset. To resume later, pass the last QueueOffset plus 1.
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
// In place of a corrupt message, Follow yields a [*CorruptionError] and a message in which only
// QueueOffset is set. Continue the loop to skip that message.
//
// The iteration ends when the caller leaves the loop, or after it has yielded any other error of
// Wait or Get. It checks before each message whether ctx is done or the store is closed. After the
// error of ctx or [ErrUnreadable], a new call can resume with the next message. [ErrDispatchStopped]
// lasts until its cause is removed, and the other errors are final.
//
// Any number of goroutines may follow the same queue.
func (s *Store) Follow(ctx context.Context, topic string, queueID int32, from int64) iter.Seq2[StoredMessage, error] {
	return func(yield func(StoredMessage, error) bool) {
		if err := s.checkStartOffset(ctx, topic, queueID, from); err != nil {
			yield(StoredMessage{}, err)
			return
		}
		var result GetResult
		offset := from
		for {
			messages, next, err := s.awaitBatch(ctx, &result, topic, queueID, offset)
			if isCorruption(err) {
				var corrupt StoredMessage
				corrupt.QueueOffset = next - 1 // next is just past the corrupt message
				if !yield(corrupt, err) {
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

// checkStartOffset returns ErrInvalidArgument if offset is greater than the queue offset that Put
// will assign next.
func (s *Store) checkStartOffset(ctx context.Context, topic string, queueID int32, offset int64) error {
	if s.reader.IsClosing() {
		return nil // Follow's call of Wait reports ErrClosing
	}
	if offset <= 0 { // never past the end, even of a queue that does not exist
		return nil
	}
	if q := s.queues.Get(topic, queueID); q != nil && offset <= q.Max() {
		return nil
	}
	// The queue may lag behind the log, so ask the log. That takes the append lock.
	next, err := s.log.NextQueueOffsetContext(ctx, topic, queueID)
	if err != nil {
		return err
	}
	if offset > next {
		return fmt.Errorf("follow queue %s/%d: %w: offset %d is past the end of the queue, whose next message will have offset %d",
			topic, queueID, ErrInvalidArgument, offset, next)
	}
	return nil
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
		return nil, r.Next, err // after corruption, the caller can continue at r.Next
	}
	messages, err = r.CopyAndRelease()
	if errors.Is(err, ErrRevoked) {
		return nil, offset, nil // the file was deleted, and the next Get skips it
	}
	// While the topic is being deleted, Get can set r.Next to 0. Never move backward.
	next = max(offset, r.Next)
	return messages, next, err
}
