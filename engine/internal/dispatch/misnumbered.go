package dispatch

import (
	"errors"

	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/segment"
	"commitlab/engine/message"
	"commitlab/engine/mmap"
)

// isMisnumbered reports whether the queue offset stored in the job's record is corrupt. The body
// checksum does not cover that field. rejection is the error with which the queue refused the
// record's entry.
//
// Trusting a corrupt offset would replace the entry of another message, or fill the queue with
// placeholders.
func (d *Dispatcher) isMisnumbered(job *job, rejection error) bool {
	rec := &job.record
	if rec.QueueOffset < 0 || rec.QueueOffset > consumequeue.MaxQueueOffset {
		return true
	}
	suspect := false
	if conflict, ok := errors.AsType[*consumequeue.ConflictError](rejection); ok {
		// The queue offset is taken. Does an earlier record in the log really have it?
		otherLogOffset := conflict.Have.PhysicalOffset
		suspect = otherLogOffset < rec.PhysicalOffset && d.hasSamePosition(otherLogOffset, rec)
	} else if gap, ok := errors.AsType[*consumequeue.GapError](rejection); ok {
		// The queue offset is past the queue's end. Could the skipped messages fit in the log?
		skippedMessages := gap.QueueOffset - gap.Max
		messagesThatFit := (rec.PhysicalOffset - job.queue.MaxPhysical()) / minRecordBytes
		suspect = skippedMessages > messagesThatFit
	}
	// Trust even a suspect offset if the queue's next record continues from it. That happens when
	// RocketMQ has lost a queue's last entries and assigns their offsets again.
	return suspect && !d.nextRecordFollows(rec)
}

// minRecordBytes is a lower bound on the size of a record.
const minRecordBytes = 64

// hasSamePosition reports whether the record at a log offset has the queue and queue offset of rec.
// An unreadable record gives false.
func (d *Dispatcher) hasSamePosition(offset int64, rec *message.Record) bool {
	var other message.Record
	_, err := d.log.ReadRecord(&other, nil, offset, 0)
	return err == nil && sameQueue(&other, rec) && other.QueueOffset == rec.QueueOffset
}

// nextRecordFollows finds the next record in the log that belongs to the queue of rec, and reports
// whether its queue offset directly follows that of rec. It returns false if there is no such
// record or the log cannot be read.
func (d *Dispatcher) nextRecordFollows(rec *message.Record) bool {
	reader := batchReader{log: d.log, queuedBelow: skipQueues, readAhead: new(segment.ReadAhead)}
	b := newBatch(rebuildBatchRecords)
	defer b.view.Release()
	var ignoredFault error // after a memory fault in the mapped log, the result is false
	defer mmap.Recover(&ignoredFault, mmap.GuardFaults())
	end := d.log.Committed()
	for at := rec.PhysicalOffset + int64(rec.Size); at < end; at = b.next {
		b.view.Release() // of the previous batch
		reader.read(b, at, end)
		if b.readNothing() {
			return false
		}
		for i := range b.jobs {
			next := &b.jobs[i].record
			if sameQueue(next, rec) && message.TransactionOf(next.SysFlag).Queued() {
				return next.QueueOffset == rec.QueueOffset+1
			}
		}
	}
	return false
}

func sameQueue(a, b *message.Record) bool {
	return a.QueueID == b.QueueID && string(a.Topic) == string(b.Topic)
}
