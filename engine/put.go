package engine

import (
	"fmt"
	"slices"

	"commitlab/engine/internal/commitlog"
	"commitlab/engine/message"
)

// A PutResult describes where and when a message was stored.
type PutResult struct {
	// PhysicalOffset is the byte offset of the message's record in the commit log. Pass it to
	// [Store.At].
	PhysicalOffset int64
	// QueueOffset is the position of the message in its queue, counted in messages from 0. Pass it
	// to [Store.Get] or [Store.Wait].
	QueueOffset int64
	// StoreTimestampMs is the time at which the message was stored, in Unix milliseconds.
	StoreTimestampMs int64
	// Size is the size of the record in bytes. It is 0 if the message was not stored.
	Size int32
}

// End returns the commit log offset just after the message's record.
func (r PutResult) End() int64 { return r.PhysicalOffset + int64(r.Size) }

// Put appends a message to the commit log and returns its position. The store reads m only
// during the call. Put is safe for concurrent use.
//
// What holds when Put returns without an error depends on the options Flush and SyncPath:
//
//	Flush  SyncPath          At reads it   survives kill -9   survives a power cut
//	async  msync, fdatasync  yes           yes                after the next flush
//	async  pwrite            after commit  after commit       after the next flush
//	sync   any               yes           yes                yes
//
// A commit writes the transient buffers of pwrite to the page cache, every CommitInterval and
// before each flush. A flush happens in the background (see FlushInterval), in Flush and in
// Close. A message with the property WAIT=false has the guarantees of async in either mode.
//
// In every mode, Get, Query and OffsetByTime find the message only after it has been dispatched,
// which happens in the background. Call Wait first. With synchronous flush, only durable
// messages are dispatched.
//
// A message with the property DELAY waits in the schedule topic until it is due
// and is then put again; the result is its place in the schedule topic.
//
// If the result of a failed Put has a Size, the message is stored but not known
// to be durable: ErrFlushTimeout, ErrSyncFailed, or ErrDiskFull where a sparse
// file found no blocks for what was in a transient buffer. Otherwise nothing was
// stored.
func (s *Store) Put(m *message.Message) (PutResult, error) {
	var plan message.Plan
	err := plan.Prepare(m, &s.writer.limits)
	if err == nil && (plan.Delayed || plan.Timed) {
		if m, err = s.delayed(m, plan.Timed); err == nil {
			err = plan.Prepare(m, &s.writer.limits)
		}
	}
	if err != nil {
		return PutResult{}, fmt.Errorf("put: %w", err)
	}
	return s.writer.put(m, &plan)
}

// PutBatch stores messages of one topic and queue next to each other in the
// log, all or none. Results and errors are as for Put, one result for each
// message.
func (s *Store) PutBatch(batch []message.Message) ([]PutResult, error) {
	if len(batch) == 0 {
		return nil, fmt.Errorf("put batch: %w: it is empty", ErrIllegalMessage)
	}
	plans := make([]message.Plan, len(batch))
	wait := false
	for i := range batch {
		m := &batch[i]
		if m.Topic != batch[0].Topic || m.QueueID != batch[0].QueueID {
			return nil, fmt.Errorf("put batch: %w: message %d goes to queue %s/%d, message 0 to %s/%d",
				ErrIllegalMessage, i, m.Topic, m.QueueID, batch[0].Topic, batch[0].QueueID)
		}
		if message.TransactionOf(m.SysFlag) != message.TransactionNone {
			return nil, fmt.Errorf("put batch: %w: message %d is part of a transaction", ErrIllegalMessage, i)
		}
		plan := &plans[i]
		if err := plan.Prepare(m, &s.writer.limits); err != nil {
			return nil, fmt.Errorf("put batch: message %d: %w", i, err)
		}
		if plan.Timed {
			return nil, fmt.Errorf("put batch: message %d: %w", i, ErrNoTimer)
		}
		if plan.Delayed {
			return nil, fmt.Errorf("put batch: %w: message %d is delayed", ErrIllegalMessage, i)
		}
		if plan.Light { // RocketMQ stores it, and its light queues never get it
			return nil, fmt.Errorf("put batch: %w: message %d names light queues", ErrIllegalMessage, i)
		}
		wait = wait || !plan.NoWait
	}
	if err := s.writer.check(); err != nil {
		return nil, fmt.Errorf("put batch: %w", err)
	}
	positions := make([]commitlog.Position, 0, 64) // on the stack for a batch of usual size
	positions = slices.Grow(positions, len(batch))[:len(batch)]
	if err := s.log.AppendBatch(batch, plans, positions); err != nil {
		return nil, fmt.Errorf("put batch: %w", classify(err))
	}
	results := make([]PutResult, len(batch))
	for i, pos := range positions {
		results[i] = PutResult(pos)
	}
	last := results[len(results)-1]
	if s.writer.durable && wait {
		if err := s.writer.awaitDurable(last); err != nil {
			return results, err
		}
	}
	return results, nil
}
