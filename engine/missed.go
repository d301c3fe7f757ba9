package engine

import (
	"context"
	"fmt"
)

// A MissedError reports, as a pointer, that messages are gone before a consumer has read them.
// Retention has deleted them, or they lie in a corrupt range that Open has skipped. [Store.Consume],
// [Store.Follow] and [Store.Get] return it. The consumer can stop, or skip the messages and continue
// at Next.
//
// There is no such error for messages that were deleted with their topic. Nor is there one for Get
// and Follow at offset 0, which means "from the oldest message" to them.
type MissedError struct {
	Count int64 // offsets that are gone; a filter may have rejected some, and a skipped range may have had fewer messages
	Next  int64 // queue offset after them
}

func (e *MissedError) Error() string {
	return fmt.Sprintf("%d unread message(s) from queue offset %d on have expired or may be lost; to skip them, continue at offset %d",
		e.Count, e.Next-e.Count, e.Next)
}

// checkMissed returns a MissedError if the reader of a queue misses messages by moving from one
// queue offset to another, past messages that are gone.
func (s *Store) checkMissed(topic string, queueID int32, from, to int64) error {
	missed := to - max(from, s.deleted.NextOffset(topic, queueID))
	if missed <= 0 {
		return nil
	}
	err := fmt.Errorf("get from queue %s/%d: %w", topic, queueID, &MissedError{Count: missed, Next: to})
	if len(s.log.SkippedRanges()) > 0 {
		return fmt.Errorf("%w (after corruption, a queue also skips offsets that may never have had a message)", err)
	}
	return err
}

// checkAssigned returns ErrInvalidArgument if offset is negative, or greater than the queue offset
// that Put will assign next.
func (s *Store) checkAssigned(ctx context.Context, topic string, queueID int32, offset int64) error {
	if offset < 0 {
		return fmt.Errorf("read queue %s/%d: %w: offset %d is negative; QueueBounds returns the start and the end of the queue",
			topic, queueID, ErrInvalidArgument, offset)
	}
	if offset <= s.deleted.NextOffset(topic, queueID) { // which is 0 unless the topic was deleted
		return nil
	}
	if q := s.queues.Get(topic, queueID); q != nil && offset <= q.Max() {
		return nil
	}
	// The queue may lag behind the log, so ask the log. That takes the append lock.
	next, err := s.log.NextQueueOffsetContext(ctx, topic, queueID)
	if err == nil && offset > next {
		err = fmt.Errorf("%w: offset %d is past the end of the queue, whose next message will have offset %d",
			ErrInvalidArgument, offset, next)
	}
	if err != nil {
		return fmt.Errorf("read queue %s/%d: %w", topic, queueID, s.reader.OrClosing(err))
	}
	return nil
}
