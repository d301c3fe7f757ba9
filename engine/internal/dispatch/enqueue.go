package dispatch

import (
	"errors"

	"commitlab/engine/fsutil"
	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/message"
)

func (d *Dispatcher) dispatch(job *job) error {
	rec := &job.record
	// Update the index first, so that a message that is visible in its queue can also be found by
	// key.
	if d.index != nil && !d.quarantine.has(nil, indexKey.ID) {
		if err := d.index.Add(&job.keys); err != nil {
			d.quarantine.add(indexKey, rec.PhysicalOffset, err)
		}
	}
	queued := job.queued && !d.isDeleted(rec)
	if queued && d.quarantine.has(rec.Topic, rec.QueueID) {
		d.quarantine.missed.Add(1)
		queued = false
	}
	if queued {
		if err := d.enqueue(job); err != nil {
			if d.recovering && fsutil.IsDiskFull(err) { // every other queue would fail too
				return err
			}
			d.quarantine.add(commitlog.QueueKey{Topic: string(rec.Topic), ID: rec.QueueID}, rec.PhysicalOffset, err)
			queued = false
		}
	}
	if job.light {
		if err := d.dispatchLight(job); err != nil {
			return err
		}
	}
	if queued {
		d.announce(rec)
	}
	return nil
}

// announce tells the readers of a record's queue that it has arrived.
func (d *Dispatcher) announce(rec *message.Record) {
	d.waiters.notify(rec.Topic, rec.QueueID)
	if d.onArrived != nil {
		d.onArrived(rec.Topic, rec.QueueID, rec.QueueOffset)
	}
}

// dispatchLight adds a record to each light message queue (RocketMQ's LMQ) that its properties
// list.
func (d *Dispatcher) dispatchLight(job *job) error {
	for place := range job.record.LightPositions() {
		if d.quarantine.has(place.Topic, place.QueueID) {
			continue
		}
		if err := d.enqueueLight(job, place); err != nil {
			if d.recovering && fsutil.IsDiskFull(err) {
				return err
			}
			d.quarantine.add(commitlog.QueueKey{Topic: string(place.Topic), ID: place.QueueID}, job.record.PhysicalOffset, err)
		}
	}
	return nil
}

// enqueueLight adds a record to one light message queue (RocketMQ's LMQ).
//
// A new entry is appended at the end of the queue, whatever queue offset the record states.
// RocketMQ does the same, and sometimes assigns an offset without writing an entry, so stated
// offsets can be too high. The stated offset is used in only three cases: for the first entry of a
// queue, to restore a lost entry, and if the records of earlier lost entries may have been deleted.
func (d *Dispatcher) enqueueLight(job *job, place message.QueuePosition) (err error) {
	light := *job
	light.extended = false
	light.record.Topic, light.record.QueueID, light.record.QueueOffset = place.Topic, place.QueueID, place.QueueOffset
	if d.isDeleted(&light.record) {
		return nil
	}
	if light.queue, err = d.queues.GetOrCreate(string(place.Topic), place.QueueID); err != nil {
		return err
	}
	have, ok := light.queue.Read(place.QueueOffset)
	lost := d.replaying && !ok && place.QueueOffset < light.queue.Max()
	switch end := light.queue.MaxPhysical(); {
	case (d.recovering || d.replaying) && end <= d.log.Min() && place.QueueOffset > light.queue.Max():
	case end > 0 && job.entry.End() > end:
		light.record.QueueOffset = light.queue.Max()
	case end > 0 && !lost && !(ok && have.PhysicalOffset == job.entry.PhysicalOffset):
		return nil
	}
	if err := d.enqueue(&light); err != nil {
		return err
	}
	d.announce(&light.record)
	return nil
}

// enqueue writes the queue entry of a record, and creates the queue if necessary.
func (d *Dispatcher) enqueue(job *job) (err error) {
	rec := &job.record
	if d.fence.stops(rec) {
		return consumequeue.ErrDeleting
	}
	for {
		if job.queue == nil {
			if job.queue, err = d.queues.GetOrCreate(string(rec.Topic), rec.QueueID); err != nil {
				return err
			}
		}
		if job.extended {
			err = job.queue.PutExtended(rec.QueueOffset, job.entry, rec.StoreTimestamp)
		} else {
			err = job.queue.Put(rec.QueueOffset, job.entry)
		}
		if err == nil {
			return nil
		}
		if (d.recovering || d.replaying) && d.isMisnumbered(job, err) {
			d.logger.Warn("a record in the commit log has a wrong queue offset; readers of its queue get an error in its place",
				"topic", string(rec.Topic), "queue", rec.QueueID, "queueOffset", rec.QueueOffset, "offset", rec.PhysicalOffset)
			if job.entry.End() <= job.queue.MaxPhysical() { // the queue is already past the record
				return nil
			}
			rec.QueueOffset = job.queue.Max()
			continue
		}
		if err = d.resolveRejection(job, err); err != nil {
			return err
		}
	}
}

// resolveRejection handles an error from writing a queue entry. It returns nil if it has removed
// the cause and the write should be retried.
func (d *Dispatcher) resolveRejection(job *job, rejection error) error {
	rec, queue := &job.record, job.queue
	var conflict *consumequeue.ConflictError
	var gap *consumequeue.GapError
	switch {
	// The topic has been deleted.
	case errors.Is(rejection, consumequeue.ErrClosed) && !d.recovering:
		d.known.DropTopic(string(rec.Topic))
		job.queue = nil
		return nil
	case errors.As(rejection, &conflict) && (d.recovering || d.replaying):
		if job.has(conflict.Have) {
			job.entry = conflict.Have
			return nil
		}
		// If only the tags code is wrong, keep the later entries. They may hold delivery times that
		// cannot be recovered from the log.
		if have := conflict.Have; d.replaying || have.PhysicalOffset == job.entry.PhysicalOffset && have.Size == job.entry.Size {
			return queue.Replace(rec.QueueOffset, job.entry)
		}
		return queue.TruncateAt(rec.QueueOffset)
	case errors.As(rejection, &gap) && (d.recovering || d.replaying):
		return d.skipTo(queue, rec.QueueOffset)
	}
	return rejection
}

// skipTo advances a queue toward an offset, past messages that have expired or were truncated from
// the log. It writes at most one file of placeholders. If that is not enough and the log has none of
// the queue's earlier records either, it restarts the queue instead, which costs several syncs.
func (d *Dispatcher) skipTo(queue *consumequeue.Queue, offset int64) error {
	most := queue.Max() + d.entriesPerFile
	if offset > most && queue.MaxPhysical() <= d.log.Min() {
		return queue.Reset(offset)
	}
	return queue.Skip(min(offset, most))
}

// has reports whether u is a correct queue entry for the job's record. For a delayed message, the
// entry may hold a different delivery time than the job, because the configured delays may have
// changed since it was written.
func (j *job) has(u consumequeue.Entry) bool {
	code := u.TagsCode
	if ext, ok := j.queue.Extended(code); ok && ext.StoreTimestamp == j.record.StoreTimestamp {
		code = ext.TagsCode
	}
	return u.PhysicalOffset == j.entry.PhysicalOffset && u.Size == j.entry.Size && j.record.IsTagsCode(code)
}
