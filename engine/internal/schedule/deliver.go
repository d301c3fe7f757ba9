package schedule

import (
	"errors"
	"fmt"
	"math"

	"commitlab/engine/internal/commitlog"
	"commitlab/engine/message"
)

// Deliver implements store by putting the message into its real topic and queue. It stores
// the log offset of the original record in PreparedOffset, which otherwise only transactions use,
// so that recovery can tell which messages were delivered.
//
// A message that is corrupt, illegal or without a destination is skipped and counted as lost.
// After any other failure, Deliver returns an error, and later messages of the level wait. A message
// is not delivered to a topic that was deleted after it was put.
func (d *delayQueues) Deliver(level int, offset int64, entry Entry) error {
	skip := func(reason error) error {
		d.Logger.Warn("skipping a delayed message that cannot be delivered",
			"level", level, "queueOffset", offset, "reason", reason)
		d.faults.add(fmt.Errorf("delayed message %d of level %d is lost: %w", offset, level, reason), 1)
		return nil
	}
	q := d.namedQueue(level)
	if entry == lostEntry || q.Queue == nil {
		return skip(errors.New("its record is not in the commit log"))
	}

	var rec message.Record
	_, err := d.Reader.ReadQueued(&rec, &d.buffer, q, offset, entry.queueEntry())
	if err != nil {
		if errors.Is(err, commitlog.ErrNotFound) && entry.PhysicalOffset < d.Log.MinOffset() {
			return nil // the deletion has already been logged
		}
		if errors.Is(err, commitlog.ErrUnreadable) || d.Reader.IsClosing() {
			return err // the schedule service retries the delivery
		}
		return skip(err)
	}

	m := rec.Message()
	m.PreparedOffset = entry.PhysicalOffset
	if err := restoreDestination(&m); err != nil {
		return skip(err)
	}
	if err := d.Dispatch.Failure(); err != nil {
		return err // stop, because after this failure no back-pressure would limit the deliveries
	}
	err = d.putUnlessDeleted(&m, entry.PhysicalOffset)
	if errors.Is(err, message.ErrIllegal) {
		return skip(err)
	}
	return err
}

// putUnlessDeleted delivers the delayed message m, unless its topic was deleted while it waited.
// originalOffset is the log offset at which it was first put.
func (d *delayQueues) putUnlessDeleted(m *message.Message, originalOffset int64) error {
	return d.Deleted.Hold(func() error {
		// The store forgets deletions before the start of the log. If the original is that old, its
		// topic may have been deleted without a trace, so the message is dropped as well.
		if originalOffset < d.Deleted.Before(m.Topic) || originalOffset < d.Log.MinOffset() {
			return nil
		}
		pos, err := d.putToDestination(m)
		if err != nil {
			return err
		}
		d.lastDelivered = pos // Sync waits for this position
		return nil
	})
}

// putToDestination delivers a delayed message whose delay has elapsed, by appending it to the log
// under its destination topic. It does not wait for a flush. It ignores the body size limit,
// because the message has already been accepted once.
//
// The new record can exceed the record size limit, for example because the destination topic has a
// longer name. To make it fit, putToDestination drops the properties that held the destination
// (REAL_TOPIC and REAL_QID). A message that was accepted without a record CRC may have no room for
// one even then.
func (d *delayQueues) putToDestination(m *message.Message) (commitlog.Position, error) {
	limits := d.Limits
	limits.MaxBodyBytes = math.MaxInt32 // no limit: the body was accepted when it was first put
	// A message that Open has not scanned may list light queues. It must still reach its own queue.
	deleteProperties(m, message.PropertyLightQueues)
	plan, err := message.Prepare(m, limits)
	if err != nil {
		deleteProperties(m, message.PropertyRealTopic, message.PropertyRealQueue)
		plan, err = message.Prepare(m, limits)
	}
	if err != nil {
		limits.AppendCRC = false
		plan, err = message.Prepare(m, limits)
	}
	if err != nil {
		return commitlog.Position{}, err
	}
	plan.NoWait = true // Sync waits once for the flush of many deliveries
	return d.Put(m, &plan)
}
