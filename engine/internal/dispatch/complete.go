package dispatch

import (
	"cmp"
	"errors"
	"fmt"

	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/consumequeue"
)

// LostKey is the key under which the index lists corrupt records, whose own keys are unknown. Its
// topic is empty, so no message has it.
const LostKey = "lost"

var (
	errRecovering = errors.New("recovery is not finished")
	errRepaired   = errors.New("it was being rebuilt")
)

// recoveryErr returns errRecovering while a message that was readable before the restart may still
// be missing from its queue or the index. That can last beyond Open, if the disk is full or
// replication must confirm the records again.
func (d *Dispatcher) recoveryErr() error {
	dispatchedTo := d.nextOffset.Load()
	if dispatchedTo >= d.recoveryEnd { // the end of the log at Open
		return nil
	}
	// Without replication, any record may have been readable. With replication, only those that
	// were already in a queue count.
	replicated := d.confirmedOffset.Load() != notReplicated
	if dispatchedTo < d.queuedEndAtOpen || !replicated {
		return errRecovering
	}
	return nil
}

// indexIncomplete is the version of an index that may be missing keys.
const indexIncomplete = 0

// IndexVersion returns 0 while the index may be missing keys of readable messages. Otherwise it
// returns a number that changes with each repair of the index.
func (d *Dispatcher) IndexVersion() int64 {
	if d.recoveryErr() != nil || d.Failure() != nil {
		return indexIncomplete
	}
	return d.quarantine.indexVersion.Load()
}

// CheckIndex checks whether a finished search of the index may have missed keys. version is the
// result of IndexVersion before the search. CheckIndex returns an error wrapping ErrBehind if the
// index has been incomplete at any time since then.
func (d *Dispatcher) CheckIndex(version int64) error {
	if version != indexIncomplete && version == d.quarantine.indexVersion.Load() {
		return nil
	}
	if err := d.Failure(); err != nil {
		return err
	}
	// If the index is neither quarantined nor recovering now, it has been repaired in the meantime.
	reason := cmp.Or(d.IndexErr(), d.recoveryErr(), errRepaired)
	return fmt.Errorf("%w: the index may be missing keys: %v", ErrBehind, reason)
}

// CheckQueue lets a reader distinguish a queue that has no new messages from one that is stuck. It
// returns an error if all of these are true:
//
//   - The queue has no entry at the given queue offset yet.
//   - The log has further messages for the queue.
//   - A fault holds them back: dispatch has stopped, recovery is unfinished, or the queue is
//     quarantined.
//
// If dispatch has stopped, the error is that of Failure. Otherwise it wraps ErrBehind and
// commitlog.ErrUnreadable. Call CheckQueue before reading the queue, because the fault may end at
// any time.
func (d *Dispatcher) CheckQueue(topic string, id int32, offset int64) error {
	failure := d.Failure()
	reason := cmp.Or(failure, d.recoveryErr()) // the first fault that affects all queues, if any
	if reason == nil && !d.quarantine.hasAnyQueue() {
		return nil
	}
	var queueEnd int64 // 0 if the queue does not exist
	if q := d.queues.Get(topic, id); q != nil {
		queueEnd = q.Max()
	}
	if offset < queueEnd {
		return nil
	}
	quarantineErr := d.quarantine.reason(commitlog.QueueKey{Topic: topic, ID: id})
	// Waiting for the deletion of a topic is a delay, not a fault.
	if quarantineErr != nil && !errors.Is(quarantineErr, consumequeue.ErrDeleting) {
		reason = quarantineErr
	}
	if reason == nil {
		return nil
	}
	// Messages that were deleted with their topic are not missing.
	if d.log.NextQueueOffset(topic, id) <= max(queueEnd, d.waiters.DeletedBefore(topic, id)) {
		return nil // the log has no further message for this queue
	}
	if failure != nil {
		return failure
	}
	return fmt.Errorf("%w: %w: the queue is missing its messages from offset %d on: %v",
		commitlog.ErrUnreadable, ErrBehind, queueEnd, reason)
}
