package dispatch

import (
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/storedir"
	"commitlab/engine/mmap"
)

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
	deleted := d.Deleted().Clone()
	for topic, deletion := range deleted {
		for id, nextOffset := range deletion.Next {
			q := d.queues.Get(topic, id)
			if hasNewMessages := q != nil && q.MaxPhysical() != 0; !hasNewMessages {
				d.log.RaiseQueueOffset(topic, id, nextOffset)
			} else if q.Min() < nextOffset {
				// RocketMQ has restarted the queue, so the lower offsets belong to new messages.
				delete(deletion.Next, id)
				d.deletionsUnsaved = true
			}
		}
	}
	d.deletedTopics.Store(&deleted)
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

// restoreExpired keeps a rebuilt queue from losing its next offset when all of its records have
// expired. It writes a substitute for the queue's last entry. It does nothing if the queue has
// later entries, or if the topic was deleted after that entry was written.
func (d *Dispatcher) restoreExpired(end storedir.QueueEnd) error {
	// The deleted record is never read. Only its end matters, so a size of one byte is enough.
	e := consumequeue.Entry{PhysicalOffset: end.LogEnd - 1, Size: 1}
	offset := end.NextOffset - 1
	if e.PhysicalOffset < d.Deleted()[end.Topic].BeforeIn(end.ID) {
		return nil // deleted with its topic
	}
	q, err := d.queues.GetOrCreate(end.Topic, end.ID)
	if err != nil {
		return err
	}
	if q.MaxPhysical() > d.log.MinOffset() || q.Max() > offset {
		return nil // the queue has unexpired records, or is already past offset
	}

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
