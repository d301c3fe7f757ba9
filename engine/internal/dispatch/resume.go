package dispatch

import (
	"errors"

	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/mmap"
)

// Resume ends recovery. It corrects the first offset of each queue and tells the log which queue
// offsets to assign next. If the queues are still incomplete, the caller must also raise those
// offsets past the records of the log. wholeLog means that Rebuild supplied every queue entry that
// the log can supply, so any entries that are still missing are lost.
func (d *Dispatcher) Resume(wholeLog bool) error {
	if err := d.queues.CorrectMin(d.log.Min()); err != nil { // the next retention pass retries
		d.logger.Warn("cannot update the first offset of a consume queue; until the next retention pass the queue reports messages that are already deleted", "err", err)
	}
	if wholeLog {
		d.repairHoles(len(d.log.Skipped()) > 0)
	}
	d.resumeQueueOffsets()
	if d.Offset() < d.log.Committed() {
		return d.raiseLightOffsets()
	}
	return nil
}

// resumeQueueOffsets tells the log which queue offsets to assign next: the end of each queue or,
// for a deleted topic without new messages, the end that it had when it was deleted.
//
// These offsets cannot be taken from the records in the log. RocketMQ restarts the offsets of a
// deleted topic at 0, while older records with higher offsets may still exist, and a queue rejects
// an entry that would leave a gap.
func (d *Dispatcher) resumeQueueOffsets() {
	for _, e := range d.queues.All() {
		d.log.RaiseQueueOffset(e.Topic, e.ID, e.Max())
	}
	for topic, deletion := range d.deleted {
		for id, next := range deletion.Next {
			if q := d.queues.Get(topic, id); q == nil || q.MaxPhysical() == 0 {
				d.log.RaiseQueueOffset(topic, id, next)
			}
		}
	}
}

// raiseLightOffsets makes the log assign only light queue offsets after those of the records that
// are not dispatched yet. The recovery scan does not collect these offsets. It also counts the
// undispatched records in d.backlog.
func (d *Dispatcher) raiseLightOffsets() (err error) {
	defer mmap.Recover(&err, mmap.GuardFaults())
	for at := d.Offset(); at < d.recoveryEnd; at = d.batch.next {
		d.read(d.batch, at, d.recoveryEnd)
		for i := range d.batch.jobs {
			job := &d.batch.jobs[i]
			if job.record.PhysicalOffset >= d.at.Load() {
				d.backlog++
			}
			if job.light {
				for place := range job.record.LightPositions() {
					d.log.RaiseQueueOffset(string(place.Topic), place.QueueID, place.QueueOffset+1)
				}
			}
		}
		d.batch.view.Release()
		if d.batch.next == at {
			return d.batch.err
		}
	}
	return nil
}

// RestoreExpired writes e, whose record has expired, as the last entry of a queue, so that the
// queue keeps its next offset. It does nothing if the topic was deleted after that record, or if
// the queue has later entries.
func (d *Dispatcher) RestoreExpired(topic string, id int32, offset int64, e consumequeue.Entry) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if e.PhysicalOffset < d.deleted[topic].BeforeIn(id) {
		return nil
	}
	q, err := d.queues.GetOrCreate(topic, id)
	if err != nil || q.MaxPhysical() > d.log.Min() || q.Max() > offset {
		return err
	}
	e.TagsCode = 0 // it may be an address in a deleted extension file
	return errors.Join(q.Reset(offset), q.Put(offset, e))
}
