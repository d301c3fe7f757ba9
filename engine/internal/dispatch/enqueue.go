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
	// The index comes first, so that a message that a reader sees in its queue is also found by key.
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
			if d.recovering && fsutil.IsDiskFull(err) { // it would be so with all queues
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
		d.waiters.notify(rec.Topic, rec.QueueID)
	}
	return nil
}

// dispatchLight puts the unit of a record into the light queues that the record names.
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

// enqueueLight puts the unit of a record into one light queue.
//
// Its place there is the queue offset that the record has for it. But RocketMQ has given
// offsets to messages that got no unit, and then put the next unit at the end of the queue,
// before its offset. So the unit of a record may stand elsewhere already, and a new one always
// goes to the end, unless it is the first, or mending finds the place of its own empty.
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
	case end > 0 && job.entry.End() > end:
		light.record.QueueOffset = light.queue.Max()
	case end > 0 && !lost && !(ok && have.PhysicalOffset == job.entry.PhysicalOffset):
		return nil
	}
	if err := d.enqueue(&light); err != nil {
		return err
	}
	d.waiters.notify(place.Topic, place.QueueID)
	return nil
}

// enqueue puts the unit of a record into its queue, which is created if need be.
func (d *Dispatcher) enqueue(job *job) (err error) {
	rec := &job.record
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
		if err = d.resolveRejection(job, err); err != nil {
			return err
		}
	}
}

// mend deals with what a queue refused. It returns nil if the Put should be
// tried again.
func (d *Dispatcher) resolveRejection(job *job, rejection error) error {
	rec, queue := &job.record, job.queue
	var conflict *consumequeue.ConflictError
	var gap *consumequeue.GapError
	switch {
	case errors.Is(rejection, consumequeue.ErrClosed) && !d.recovering: // the topic was deleted since
		d.known.DropTopic(string(rec.Topic))
		job.queue = nil
		return nil
	case errors.As(rejection, &conflict) && (d.recovering || d.replaying):
		if job.has(conflict.Have) {
			job.entry = conflict.Have
			return nil
		}
		// Where only the tags code is wrong the units behind stay: they have times of delivery
		// that the log does not hold.
		if have := conflict.Have; d.replaying || have.PhysicalOffset == job.entry.PhysicalOffset && have.Size == job.entry.Size {
			return queue.Replace(rec.QueueOffset, job.entry)
		}
		return queue.TruncateAt(rec.QueueOffset)
	case errors.As(rejection, &gap) && (d.recovering || d.replaying):
		// Records between are not in the log any more, or were cut out of it. If
		// none of the queue's own is there either, it starts anew.
		if queue.MaxPhysical() <= d.log.Min() {
			return queue.Reset(rec.QueueOffset)
		}
		return queue.Skip(min(rec.QueueOffset, queue.Max()+d.entriesPerFile))
	}
	return rejection
}

// has reports whether a unit of the job's queue is that of the record. A delayed message keeps
// the time in its unit when the table of delays changes.
func (j *job) has(u consumequeue.Entry) bool {
	code := u.TagsCode
	if ext, ok := j.queue.Extended(code); ok && ext.StoreTimestampMs == j.record.StoreTimestamp {
		code = ext.TagsCode
	}
	return u.PhysicalOffset == j.entry.PhysicalOffset && u.Size == j.entry.Size && j.record.IsTagsCode(code)
}
