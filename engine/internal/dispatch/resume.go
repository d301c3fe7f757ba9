package dispatch

import (
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/mmap"
)

// Resume is the last phase of recovery. It corrects the first offset of each queue and tells the
// commit log which queue offsets to assign next. Undispatched records have used up queue offsets
// too, which the caller must skip.
func (d *Dispatcher) Resume() error {
	if err := d.queues.CorrectMin(d.log.MinOffset()); err != nil { // the next retention pass retries
		d.logger.Warn("cannot update the first offset of a consume queue; until the next retention pass the queue reports messages that are already deleted",
			"err", err)
	}
	d.resumeQueueOffsets()
	if d.nextOffset.Load() < d.log.Committed() {
		return d.countBacklog()
	}
	return nil
}

// resumeQueueOffsets tells the commit log which offset to assign to the next message of each queue.
// This is normally the end of the queue. A deleted topic without new messages continues from the
// offsets that it had when it was deleted.
//
// The records in the log are not a reliable source for these offsets. RocketMQ restarts a deleted
// topic at offset 0, while its old records with higher offsets may still be in the log.
func (d *Dispatcher) resumeQueueOffsets() {
	for _, q := range d.queues.All() {
		d.log.RaiseQueueOffset(q.Topic, q.ID, q.Max())
	}
	for topic, deletion := range d.deletedTopics {
		for id, nextOffset := range deletion.Next {
			q := d.queues.Get(topic, id)
			hasNewMessages := q != nil && q.MaxPhysical() != 0
			if !hasNewMessages {
				d.log.RaiseQueueOffset(topic, id, nextOffset)
				d.waiters.markDeleted(topic, id, nextOffset)
			}
		}
	}
}

// countBacklog counts the records that Open could not dispatch in d.backlogAtOpen, for Lag.
func (d *Dispatcher) countBacklog() (err error) {
	defer mmap.Recover(&err, mmap.GuardFaults())
	for at := d.nextOffset.Load(); at < d.recoveryEnd; at = d.batch.next {
		d.read(d.batch, at, d.recoveryEnd)
		d.backlogAtOpen += int64(len(d.batch.jobs))
		d.batch.view.Release()
		if d.batch.readNothing() {
			return d.batch.err // nil if the next record only extends past recoveryEnd
		}
	}
	return nil
}

// RestoreExpired keeps a rebuilt queue from losing its next offset when all of its records have
// expired. It writes e, the queue's former last entry, at the given queue offset. It does nothing
// if the queue has later entries, or if the topic was deleted after that entry was written.
func (d *Dispatcher) RestoreExpired(topic string, id int32, offset int64, e consumequeue.Entry) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if e.PhysicalOffset < d.deletedTopics[topic].BeforeIn(id) {
		return nil // deleted with its topic
	}
	q, err := d.queues.GetOrCreate(topic, id)
	if err != nil {
		return err
	}
	if q.MaxPhysical() > d.log.MinOffset() || q.Max() > offset {
		return nil // the queue has unexpired records, or is already past offset
	}
	e.TagsCode = 0 // the field may point into an extension file that no longer exists

	// Move the end of the queue to offset. An empty queue needs no move: it can start anywhere.
	if q.MaxPhysical() > e.PhysicalOffset { // appending e would break the log order of the entries
		err = q.Reset(offset)
	} else if q.MaxPhysical() > 0 { // the queue has older entries
		err = d.skipTo(q, offset)
	}
	if err != nil {
		return err
	}
	return q.Put(offset, e)
}
