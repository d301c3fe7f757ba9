package engine

import (
	"context"
	"fmt"

	"commitlab/engine/internal/putwait"
	"commitlab/engine/internal/queuemap"
	"commitlab/engine/message"
)

// Wait blocks until the message at the given queue offset has been dispatched, so that Get and
// Query can find it. It returns immediately if that has already happened. It also returns if the
// message has been deleted, by retention or with its topic. Pass the QueueOffset of a [PutResult]
// to wait for that message, or the Next of a [GetResult] to wait for the next one.
//
// The queue need not exist yet, and the offset may be any distance past its end. Wait therefore
// does not validate a consumer's saved offset; Get and [Store.Follow] do.
//
// The error wraps one of these:
//
//   - [ErrInvalidArgument] if Put would reject the topic or the queue ID.
//   - ctx.Err() once ctx is done, even if the message has arrived. If a shortage, such as a full
//     disk, holds up dispatch, the error also wraps [ErrDispatchBehind] and that shortage. If
//     delayed messages cannot be delivered, it wraps the reason.
//   - [ErrClosing] if the store is closed.
//   - [ErrDispatchStopped] if the message cannot arrive.
func (s *Store) Wait(ctx context.Context, topic string, queueID int32, offset int64) error {
	if err := s.checkQueueName(topic, queueID); err != nil {
		return fmt.Errorf("wait for queue %s/%d: %w", topic, queueID, err)
	}
	var failure error // set if dispatch stops before the message arrives
	arrivedOrFailed := func() bool {
		// Read the failure before checking the queue. Otherwise the message could arrive and
		// dispatch could fail between the two reads, and Wait would fail for a readable message.
		dispatchErr := s.dispatch.Failure()
		if s.hasArrived(topic, queueID, offset) {
			return true
		}
		failure = dispatchErr
		return failure != nil
	}
	if !arrivedOrFailed() { // registering a waiter allocates
		s.waiters.Wait(ctx, s.closing, queuemap.Key{Topic: topic, ID: queueID}, arrivedOrFailed)
	}
	// If several errors apply, the context's comes first, then ErrClosing, then that of dispatch.
	err := s.reader.OrClosing(failure)
	if ctx.Err() != nil {
		err = putwait.ContextErr(ctx)
		if dispatchErr := s.dispatch.Err(); dispatchErr != nil {
			err = fmt.Errorf("%w: %w", err, dispatchErr)
		} else if deliveryErr := s.delivery.Blocked(); deliveryErr != nil {
			err = fmt.Errorf("%w: %w", err, deliveryErr)
		}
	}
	if err != nil {
		return fmt.Errorf("wait for queue %s/%d to reach offset %d: %w", topic, queueID, offset, err)
	}
	return nil
}

// checkQueueName returns ErrInvalidArgument for a queue that does not exist, and that no put can
// create.
func (s *Store) checkQueueName(topic string, queueID int32) error {
	if s.queues.Get(topic, queueID) != nil {
		return nil
	}
	var plan message.Plan
	if err := plan.Prepare(&message.Message{Topic: topic, QueueID: queueID}, &s.writer.Limits); err != nil {
		return fmt.Errorf("%w: no put can create this queue: %v", ErrInvalidArgument, err)
	}
	return nil
}

// hasArrived reports whether the message at a queue offset was dispatched, or deleted with its
// topic.
func (s *Store) hasArrived(topic string, queueID int32, offset int64) bool {
	if q := s.queues.Get(topic, queueID); q != nil && offset < q.Max() {
		return true
	}
	return offset < s.deleted.NextOffset(topic, queueID)
}
