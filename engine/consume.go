package engine

import (
	"context"
	"fmt"

	"commitlab/engine/internal/consumer"
)

// Consume calls handle for each message of c's queue, in order, and waits at the end of the queue.
// It starts where the last call for c has stopped, even in an earlier process. A new consumer starts
// at the oldest message. The queue need not exist yet.
//
// The message is a copy, which handle may change. The consumer reuses it and its byte slices after handle
// has returned, so use [StoredMessage.Clone] to keep it. A handler holds no file, however long it takes.
//
// The position moves past a message when handle returns nil. The store saves it within a second or
// two, and only when everything that was put until then is on disk. After a crash, the messages since
// the last save come again. So does a message whose handler is still running when the store closes; to
// avoid that, cancel ctx and wait for Consume before you call Close.
//
// If the position has moved, Consume flushes the log and saves the position before it returns, and
// also if handle panics. If that fails, the error wraps the reason too, and the store keeps trying.
//
// Consume always returns an error, which wraps one of these:
//
//   - A [*HandlerError] with the error of handle. That message comes again in the next call.
//   - ctx.Err() or [ErrClosing].
//   - A [*MissedError] if unread messages have expired or are lost, or a [*CorruptionError] if the
//     next one is corrupt. Every call returns it until you skip them with [Store.SetPosition]: move
//     to the MissedError's Next, or to [Store.Position] plus 1 for a corrupt message.
//   - [ErrConsumerRunning] if another call for c has not returned yet.
//   - [ErrInvalidArgument] if c is invalid. That includes a filter that looks like a mistake; see [Tags].
//   - [ErrUnreadable] or [ErrDispatchStopped]; see [Store.Get].
func (s *Store) Consume(ctx context.Context, c Consumer, handle func(*StoredMessage) error) error {
	return s.withPosition(c, func(p *consumer.Position) (err error) {
		if err := checkFilter(c.Filter); err != nil {
			return err
		}
		if _, known := p.Next(); !known {
			first, _ := s.QueueBounds(c.Topic, c.QueueID)
			p.Start(first)
			// Saving at once lets the consumer learn of missed messages even after an early crash.
			// If that fails, as on a full disk, it must still run. The store retries and warns.
			_ = p.Save()
		}
		defer func() {
			if next, known := p.Next(); !known && s.hasArrived(c.Topic, c.QueueID, next) {
				p.Restart(next)
			}
			if saveErr := p.Save(); saveErr != nil && err != nil { // err is nil during a panic
				err = fmt.Errorf("%w; the position is not saved: %w", err, classify(saveErr))
			}
		}()
		return s.consume(ctx, c, p, handle)
	})
}

func (s *Store) consume(ctx context.Context, c Consumer, p *consumer.Position, handle func(*StoredMessage) error) error {
	reader := s.newWaitingCursor(c.Topic, c.QueueID)
	reader.filter = c.Filter
	for {
		next, _ := p.Next()
		err := reader.await(ctx, next)
		if reader.canSkip(err) {
			p.Advance(reader.stoppedAt) // the filter has rejected the messages before a corrupt one
			return fmt.Errorf("%w; the consumer stays at offset %d until SetPosition moves it to %d",
				err, reader.stoppedAt, reader.batch.Next)
		}
		if err != nil {
			return err
		}
		if len(reader.batch.Messages) > 0 && p.Restart(next) {
			_ = p.Save() // like that of a new consumer
		}
		if err := reader.deliver(ctx, p, handle); err != nil {
			return err
		}
	}
}

// deliver passes the messages of c.batch to handle, and moves p past each that it has handled. It stops
// early without an error if the next read will report one.
func (c *waitingCursor) deliver(ctx context.Context, p *consumer.Position, handle func(*StoredMessage) error) error {
	messages := c.batch.Messages
	for i := range messages {
		if c.interrupted(ctx) {
			return nil
		}
		m := &messages[i]
		offset := m.QueueOffset // the handler could change it
		if err := handle(m); err != nil {
			return &HandlerError{QueueOffset: offset, Err: err, closing: c.store.reader.IsClosing()}
		}
		if !p.Advance(offset + 1) {
			return nil // the topic was deleted
		}
	}
	p.Advance(c.batch.Next) // past the messages that the filter has rejected
	return nil
}
