package dispatch

import (
	"errors"

	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/index"
)

// indexGroup adds the jobs' records to the index, and returns how many are in it.
func (d *Dispatcher) indexGroup(jobs []job) (indexed int, err error) {
	if d.index == nil {
		return len(jobs), nil
	}
	var records [prefetchGroupSize]*index.Record
	for i := range jobs {
		records[i] = &jobs[i].keys
	}
	return d.index.Add(records[:len(jobs)]...)
}

// enqueueRun writes the first job's record to its queue, and wakes the readers. It does the same for
// the following records that can be written with it, and returns the number of records handled.
func (d *Dispatcher) enqueueRun(jobs []job) (int, error) {
	rec := &jobs[0].record
	if !jobs[0].needsQueueEntry || d.deleted.Covers(rec) {
		return 1, nil
	}
	queued, err := d.enqueue(jobs)
	if errors.Is(err, consumequeue.ErrName) { // no retry, Open or repair could get past this record
		d.logger.Warn("a record in the commit log has a corrupt topic or queue id, and is added to no queue",
			"offset", rec.PhysicalOffset, "err", err)
		return 1, nil
	}
	if err != nil {
		return 0, err
	}
	d.waiters.notify(rec.Topic, rec.QueueID)
	for i := 0; d.onArrived != nil && i < queued; i++ {
		d.onArrived(rec.Topic, rec.QueueID, jobs[i].record.QueueOffset)
	}
	return queued, nil
}

// enqueue writes the queue entry of the first job, and creates the queue if necessary. It returns the
// number of jobs whose entries are written; see put.
//
// If the queue rejects the entry, enqueue tries to remove the cause and retries. A record with a
// corrupt queue offset is appended at the end of its queue.
func (d *Dispatcher) enqueue(jobs []job) (queued int, err error) {
	job := &jobs[0]
	rec := &job.record
	if d.deletionFence.blocks(rec) {
		return 0, consumequeue.ErrDeleting
	}
	for { // each round removes one cause of a rejection
		if job.queue == nil {
			if job.queue, err = d.queues.GetOrCreate(string(rec.Topic), rec.QueueID); err != nil {
				return 0, err
			}
		}
		if job.queue.MaxPhysical() == 0 {
			if err := d.markExpiredStart(job); err != nil {
				return 0, err
			}
		}
		if queued, err = d.put(jobs); err == nil {
			return queued, nil
		}
		if d.isMisnumbered(job, err) {
			d.logger.Warn("a record in the commit log has a wrong queue offset; readers of its queue get an error in its place",
				"topic", string(rec.Topic), "queue", rec.QueueID, "queueOffset", rec.QueueOffset,
				"offset", rec.PhysicalOffset)
			if job.entry.End() <= job.queue.MaxPhysical() { // the queue is already past the record
				return 1, nil
			}
			rec.QueueOffset = job.queue.Max()
			continue
		}
		if err = d.resolveRejection(job, err); err != nil {
			return 0, err
		}
	}
}

// markExpiredStart is called before the first entry of a queue is written. If that entry begins a file,
// and the earlier messages have expired, it writes a substitute for the last of them. The next Open
// would otherwise conclude that the earlier files are lost.
func (d *Dispatcher) markExpiredStart(job *job) error {
	rec, logStart := &job.record, d.log.MinOffset()
	beginsFile := rec.QueueOffset%d.entriesPerFile == 0 && rec.QueueOffset <= consumequeue.MaxQueueOffset
	topic := string(rec.Topic)
	followsExpired := rec.QueueOffset > d.deleted.NextOffset(topic, rec.QueueID) && logStart > d.deleted.BeforeIn(topic, rec.QueueID)
	if !beginsFile || !followsExpired || job.queue.Max() >= rec.QueueOffset {
		return nil
	}
	return job.queue.Put(rec.QueueOffset-1, substituteEntry(logStart))
}

// put writes the first job's entry to its queue, which must exist. It adds those of the jobs that
// continue that queue, as the messages of a batch do, and returns their number. An error is always
// about the first job.
func (d *Dispatcher) put(jobs []job) (int, error) {
	first := &jobs[0]
	offset := first.record.QueueOffset
	if d.extended {
		return 1, first.queue.PutExtended(offset, first.entry, first.record.StoreTimestamp)
	}
	entries := append(d.runEntries[:0], first.entry)
	for i := 1; i < len(jobs) && d.deletionFence == nil; i++ { // a fence may stop any record
		next := &jobs[i]
		if next.queue != first.queue || !next.needsQueueEntry || next.record.QueueOffset != offset+int64(i) {
			break
		}
		entries = append(entries, next.entry)
	}
	return first.queue.PutRun(offset, entries)
}

// resolveRejection handles an error from writing a queue entry. It returns nil if it has removed
// the cause and the write should be retried.
func (d *Dispatcher) resolveRejection(job *job, rejection error) error {
	rec := &job.record
	var conflict *consumequeue.ConflictError
	var gap *consumequeue.GapError
	switch {
	case errors.Is(rejection, consumequeue.ErrClosed):
		// The topic has been deleted, so the retry must look up or create the new queue.
		d.queueCache.DropTopic(string(rec.Topic))
		job.queue = nil
		return nil
	case errors.As(rejection, &conflict) && rec.PhysicalOffset < d.recoveryEnd:
		return d.resolveConflict(job, conflict.Have)
	case errors.As(rejection, &gap): // the queue ends before this offset
		return d.skipTo(job.queue, rec.QueueOffset)
	}
	return rejection
}

// resolveConflict handles a queue that already has a different entry at the queue offset of the
// job's record. It changes the job or the queue, so that the caller can retry the write.
func (d *Dispatcher) resolveConflict(job *job, existing consumequeue.Entry) error {
	if job.isCorrectEntry(existing) { // the existing entry is correct too
		job.entry = existing
		return nil
	}
	onlyTagsCodeDiffers := existing.SameRecord(job.entry)
	if onlyTagsCodeDiffers {
		// Fix only this entry. Later entries may hold the delivery times of delayed messages, which
		// cannot always be recomputed from the log.
		return job.queue.Replace(job.record.QueueOffset, job.entry)
	}
	// Recovery found the entry of another record, so it rebuilds the queue from this offset on.
	return job.queue.TruncateAt(job.record.QueueOffset)
}

// skipTo moves the end of a queue toward the given queue offset, past messages that are no longer
// in the log. It fills the gap with placeholder entries. One call writes at most one file of them,
// so a longer gap may need several calls.
func (d *Dispatcher) skipTo(queue *consumequeue.Queue, offset int64) error {
	oneFileAhead := queue.Max() + d.entriesPerFile
	if offset > oneFileAhead && queue.MaxPhysical() <= d.log.MinOffset() {
		// The gap is long, and all of the queue's records have expired, so restart the queue at
		// offset. That costs several syncs, which is too much for a short gap.
		return queue.Reset(offset)
	}
	return queue.SkipTo(min(offset, oneFileAhead))
}

// isCorrectEntry reports whether e is a correct queue entry for the job's record. For a delayed
// message, the entry may hold a different delivery time than the job, because the configured delays
// may have changed since it was written.
func (j *job) isCorrectEntry(e consumequeue.Entry) bool {
	tagsCode := e.TagsCode
	// The field may instead be the address of an extension entry, which then holds the tags code.
	if ext, ok := j.queue.ReadExt(tagsCode); ok && ext.StoreTimestamp == j.record.StoreTimestamp {
		tagsCode = ext.TagsCode
	}
	return e.SameRecord(j.entry) && j.record.IsTagsCode(tagsCode)
}
