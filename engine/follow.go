package engine

import (
	"context"
	"iter"
)

// Follow returns an iterator over the messages of a queue, in order, starting at the queue offset
// from. At the end of the queue it waits for the next message. The queue need not exist yet.
//
// Follow is for programs that keep their own positions. [Store.Consume] keeps the position for you,
// and is faster, because Follow yields copies that the caller may keep. To start at the oldest
// message, pass 0. To resume later, pass the last QueueOffset plus 1.
//
// If from is negative or greater than the offset that Put would assign next, the error is
// [ErrInvalidArgument]. [Store.QueueBounds] returns the offsets at which the reader can start.
//
// With FlushAsync, a power cut can lose messages that a reader has already seen, and new messages
// then reuse their offsets. Call [Store.Flush] before saving an offset, so that it never lies past
// the end of the recovered queue.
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
		c := s.newWaitingCursor(topic, queueID)
		c.zeroMeansOldest, c.keepsMessages = true, true
		for next := from; ; next = c.batch.Next {
			err := c.await(ctx, next)
			if c.canSkip(err) {
				var last StoredMessage
				last.QueueOffset = c.batch.Next - 1
				if !yield(last, err) {
					return
				}
			} else if err != nil {
				yield(StoredMessage{}, err)
				return
			}
			for i := range c.batch.Messages {
				if c.interrupted(ctx) {
					break // the next await returns the error
				}
				if !yield(c.batch.Messages[i], nil) {
					return
				}
			}
		}
	}
}
