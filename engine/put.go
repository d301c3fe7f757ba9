package engine

import (
	"context"
	"fmt"
	"slices"

	"commitlab/engine/internal/putwait"
	"commitlab/engine/internal/schedule"
	"commitlab/engine/message"
)

// A PutResult describes where and when a message was stored.
type PutResult struct {
	// PhysicalOffset is the byte offset of the message's record in the commit log. Pass it to
	// [Store.At].
	PhysicalOffset int64
	// QueueOffset is the position of the message in its queue, counted in messages from 0. Pass it
	// to [Store.Get] or [Store.Wait]. That does not apply to a delayed message (see [Store.Put]),
	// or to a prepared or rolled-back one, which is in no queue.
	QueueOffset int64
	// StoreTimestamp is the time at which the message was stored, in Unix milliseconds.
	StoreTimestamp int64
	// Size is the size of the record in bytes. It is 0 if the message was not stored.
	Size int32
}

// End returns the commit log offset just after the message's record.
func (r PutResult) End() int64 { return r.PhysicalOffset + int64(r.Size) }

// Put appends a message to the commit log and returns its position. The message needs a Topic; its
// queue is created automatically, and a nil Body is an empty body. Put does not modify m or keep
// any reference to it.
//
// When Put returns without an error, the guarantees depend on Options.Flush and Options.SyncPath:
//
//	Flush       SyncPath    At finds it   survives kill -9  survives a power failure
//	FlushAsync  SyncMsync   yes           yes               after the next flush
//	FlushAsync  SyncPwrite  after commit  after commit      after the next flush
//	FlushSync   either      yes           yes               yes
//
// A commit writes the transient buffers of SyncPwrite to the page cache. It happens every
// Options.CommitInterval and before each flush. A flush happens in the background (see
// Options.FlushInterval), in [Store.Flush] and in [Store.Close]. A message with the property
// WAIT=false always has the guarantees of FlushAsync.
//
// Get, Query and OffsetByTime find a message only after a background goroutine has dispatched it,
// that is, added it to its queue and to the index. [Store.Wait] and [Store.Follow] wait for that.
// With FlushSync, a message is dispatched only after it has been flushed.
//
// A message with the property DELAY is held in a system topic until it is due, and is then put into
// its own queue. The result is its position in the system topic. As in RocketMQ, the delivered
// message still has the property. Delete it before you forward the message, or it is delayed again.
//
// Put waits while too much of the log is unflushed or undispatched (32 to 128 MiB, depending on the
// memory), and for retention when space is short. If it cannot append in time, by default within
// 5 s, it fails with [ErrOverloaded]; see Options.PutTimeout. Waiting puts are served roughly in
// order of arrival. Snapshot.PutWaits says what they have waited for.
//
// If Put fails and the result's Size is 0, nothing was stored. If Size is not 0, the message was
// appended but may not be on disk. The error is then [ErrFlushTimeout], [ErrSyncFailed], or
// [ErrDiskFull] if a transient buffer could not be written to a sparse file.
func (s *Store) Put(m *message.Message) (PutResult, error) { return s.put(noContext, m) }

// PutContext is like [Store.Put], but waits until ctx ends instead of the timeouts in the options.
// The error then wraps ctx.Err(), and the result's Size says whether the message was stored.
// The only wait that ctx cannot interrupt is in the kernel, while this put writes to the log. An
// example is a page fault.
func (s *Store) PutContext(ctx context.Context, m *message.Message) (PutResult, error) {
	if ctx.Err() != nil {
		return PutResult{}, fmt.Errorf("put: %w", putwait.ContextErr(ctx))
	}
	return s.put(ctx, m)
}

// put implements Put and PutContext, as a batch of one.
func (s *Store) put(ctx context.Context, m *message.Message) (PutResult, error) {
	var batch [1]message.Message
	var plans [1]message.Plan
	batch[0] = *m
	err := s.planRecord(&batch[0], &plans[0])
	if s.reader.IsClosing() { // takes precedence over an invalid message
		return PutResult{}, fmt.Errorf("put: %w", ErrClosing)
	}
	if err != nil {
		return PutResult{}, fmt.Errorf("put: %w", err)
	}
	pos, err := s.writer.Put(ctx, batch[:], plans[:])
	return PutResult(pos), err // pos is also set if only the flush has failed
}

// planRecord validates m and fills plan with the layout of its record. If m is delayed, it is first
// addressed to the system queue in which it waits until it is due.
func (s *Store) planRecord(m *message.Message, plan *message.Plan) error {
	if err := plan.Prepare(m, &s.writer.Limits); err != nil {
		return err
	}
	if !plan.Delayed && !plan.Timed { // neither a delay level nor an exact delivery time
		return nil
	}
	delayed, err := schedule.Redirect(m, s.delayLevels, plan.Timed)
	if err != nil {
		return err
	}
	*m = *delayed
	return plan.Prepare(m, &s.writer.Limits) // again, for the changed message
}

// PutBatch appends messages next to each other in the commit log, either all of them or none, and
// returns one result for each. The guarantees and errors are those of [Store.Put]. With FlushSync
// it waits for the flush unless every message has WAIT=false.
//
// A batch is also all or none after the process was killed. A power failure before its flush has
// finished can leave its first messages without the rest, because the file format does not mark
// batches. Readers may see the first messages before the others have been dispatched.
//
// The batch must not be empty, and all its messages must have the same topic and queue. It cannot
// contain messages with the property DELAY or transactional messages. It must fit in one log file,
// and with SyncPwrite in one buffer, or the error is [ErrRecordTooLarge].
func (s *Store) PutBatch(batch []message.Message) ([]PutResult, error) {
	return s.putBatch(noContext, batch)
}

// PutBatchContext is like [Store.PutBatch], but waits like [Store.PutContext]. The result is nil if
// nothing was stored.
func (s *Store) PutBatchContext(ctx context.Context, batch []message.Message) ([]PutResult, error) {
	if ctx.Err() != nil {
		return nil, fmt.Errorf("put batch: %w", putwait.ContextErr(ctx))
	}
	return s.putBatch(ctx, batch)
}

// putBatch implements PutBatch and PutBatchContext. It validates all messages, appends them, and
// waits for the flush if necessary. If only that wait fails, it returns the results with the error.
func (s *Store) putBatch(ctx context.Context, batch []message.Message) ([]PutResult, error) {
	if len(batch) == 0 {
		return nil, fmt.Errorf("put batch: %w: the batch is empty", ErrIllegalMessage)
	}
	const usualBatch = 128 // the plans of a batch up to this size stay on the stack
	plans := slices.Grow(make([]message.Plan, 0, usualBatch), len(batch))[:len(batch)]
	for i := range batch {
		if err := s.planBatchRecord(batch, i, &plans[i]); err != nil {
			return nil, fmt.Errorf("put batch: %w", err)
		}
	}
	if s.reader.IsClosing() {
		return nil, fmt.Errorf("put batch: %w", ErrClosing)
	}
	pos, err := s.writer.Put(ctx, batch, plans)
	if pos.Size == 0 { // nothing was stored
		return nil, err
	}
	results := make([]PutResult, len(batch))
	results[0] = PutResult(pos)
	for i := 1; i < len(batch); i++ {
		pos = pos.Next(plans[i].Size)
		results[i] = PutResult(pos)
	}
	return results, err
}

// planBatchRecord validates message i of a batch and plans its record.
func (s *Store) planBatchRecord(batch []message.Message, i int, plan *message.Plan) error {
	unsupported := func(what string) error {
		return fmt.Errorf("%w: message %d %s, which a batch does not support", ErrIllegalMessage, i, what)
	}
	m, first := &batch[i], &batch[0]
	if m.Topic != first.Topic || m.QueueID != first.QueueID {
		return fmt.Errorf("%w: message %d is for queue %s/%d, but message 0 is for %s/%d",
			ErrIllegalMessage, i, m.Topic, m.QueueID, first.Topic, first.QueueID)
	}
	if message.TransactionOf(m.SysFlag) != message.TransactionNone {
		return unsupported("is part of a transaction")
	}
	if err := plan.Prepare(m, &s.writer.Limits); err != nil {
		return fmt.Errorf("message %d: %w", i, err)
	}
	switch {
	case plan.Timed:
		return fmt.Errorf("message %d: %w", i, ErrNoTimer)
	case plan.Delayed:
		return unsupported("is delayed")
	}
	return nil
}
