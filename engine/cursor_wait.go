package engine

import (
	"context"
	"errors"
	"weak"

	"commitlab/engine/internal/consumequeue"
)

// A waitingCursor is a cursor that waits at the end of its queue, for Follow and Consume.
type waitingCursor struct {
	cursor
	end int64 // of the queue, at the last read
	// spare is the memory of the batches. No other reader ever gets it, so a message that a handler keeps
	// can harm nobody else. The garbage collector may take it while the cursor waits.
	spare weak.Pointer[GetResult]
}

func (s *Store) newWaitingCursor(topic string, queueID int32) waitingCursor {
	return waitingCursor{cursor: cursor{
		store:       s,
		queue:       consumequeue.NamedQueue{Topic: topic, ID: queueID},
		maxMessages: s.readLimits.cached.messages,
		identity:    new(int),
	}}
}

// interrupted reports whether ctx is done or the store is closing.
func (c *waitingCursor) interrupted(ctx context.Context) bool {
	return ctx.Err() != nil || c.store.closeBegun.Load()
}

// await waits until the queue has a message at an offset, and reads c.batch from there. The batch is
// empty if the messages were deleted or filtered out.
func (c *waitingCursor) await(ctx context.Context, offset int64) error {
	if caughtUp := offset >= c.end; caughtUp || c.interrupted(ctx) {
		c.batch, c.queue.Queue = nil, nil
		if err := c.store.Wait(ctx, c.queue.Topic, c.queue.ID, offset); err != nil {
			return err
		}
		c.batch = c.spare.Value()
	}
	if c.batch == nil {
		c.batch = new(GetResult)
		c.spare = weak.Make(c.batch)
	}
	err := c.read(c.batch, offset)
	c.end = c.batch.Max
	return err
}

// canSkip reports whether the reader can continue at the batch's Next after await has failed with err.
func (c *waitingCursor) canSkip(err error) bool {
	if err == nil || c.batch == nil || c.batch.Next <= c.stoppedAt {
		return false
	}
	_, missed := errors.AsType[*MissedError](err)
	return missed || isCorruption(err)
}
