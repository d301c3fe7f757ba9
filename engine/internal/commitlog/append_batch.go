package commitlog

import (
	"fmt"

	"commitlab/engine/internal/putwait"
	"commitlab/engine/message"
	"commitlab/engine/mmap"
)

// AppendBatch writes the messages consecutively into one file, either all of them or none, even if
// the process is killed. They must have the same topic and queue, and must not be transactional.
// plans must have one element per message. It returns the position of the first record; see
// Position.Next for the others.
func (l *Log) AppendBatch(batch []message.Message, plans []message.Plan, d *putwait.Deadline) (Position, error) {
	var totalBytes int64
	for i := range plans {
		totalBytes += int64(plans[i].Size)
	}
	if l.buffers != nil && totalBytes > l.opt.TransientBufferBytes {
		return Position{}, fmt.Errorf("%w: the batch has %d bytes, but a transient buffer has %d",
			ErrRecordTooLarge, totalBytes, l.opt.TransientBufferBytes)
	}
	if err := l.lockForAppend(d); err != nil {
		return Position{}, err
	}
	defer l.unlockAndWake()
	first, err := l.appendBatch(batch, plans, totalBytes, d)
	if err != nil {
		return Position{}, l.explainFault(err)
	}
	return first, nil
}

// appendBatch gives the messages their offsets and store time, and writes their records at the end
// of the log. The caller holds the append lock.
func (l *Log) appendBatch(
	batch []message.Message, plans []message.Plan, totalBytes int64, d *putwait.Deadline,
) (first Position, err error) {
	defer mmap.Recover(&err, mmap.GuardFaults()) // a memory fault becomes the error
	tail, err := l.fileWithRoom(totalBytes, d)
	if err != nil {
		return Position{}, err
	}
	dst, err := l.reserve(tail, totalBytes, d)
	if err != nil {
		return Position{}, err
	}
	nextQueueOffset := l.queueOffset(batch[0].Topic, batch[0].QueueID)
	first = Position{
		PhysicalOffset: tail.Base() + l.appendPosition(tail),
		QueueOffset:    *nextQueueOffset,
		StoreTimestamp: l.clock.ms,
		Size:           int32(plans[0].Size),
	}
	l.beginEncoding(totalBytes)
	encodeBatch(dst, batch, plans, first)
	if err := l.publishBatch(tail, totalBytes); err != nil {
		return Position{}, err
	}
	*nextQueueOffset += int64(len(batch))
	l.finishAppend(tail, int64(len(batch)), totalBytes, first.StoreTimestamp)
	return first, nil
}

// encodeBatch encodes the records of a batch into dst. The first record is encoded last. Recovery
// stops at an incomplete first record, so it never accepts only part of a batch.
func encodeBatch(dst []byte, batch []message.Message, plans []message.Plan, first Position) {
	p := first
	for i := 1; i < len(batch); i++ {
		p = p.Next(plans[i].Size)
		plans[i].Encode(dst[p.PhysicalOffset-first.PhysicalOffset:], &batch[i], p.QueueOffset, p.PhysicalOffset, p.StoreTimestamp)
	}
	plans[0].Encode(dst, &batch[0], first.QueueOffset, first.PhysicalOffset, first.StoreTimestamp)
}
