package commitlog

import (
	"fmt"
	"time"

	"commitlab/engine/internal/segment"
	"commitlab/engine/message"
	"commitlab/engine/mmap"
)

// AppendBatch writes the messages consecutively into one file, either all of them or none, even if
// the process is killed. They must have the same topic and queue, and must not be transactional.
// The plans and out slices must have one element per message. Each record's position is stored in
// out.
func (l *Log) AppendBatch(batch []message.Message, plans []message.Plan, out []Position, d *segment.Deadline) error {
	if err := l.lockForAppend(d); err != nil {
		return err
	}
	defer l.lock.Unlock()
	var total int64
	for i := range plans {
		total += int64(plans[i].Size)
	}
	if l.pool != nil && total > l.opt.TransientBufferBytes {
		return fmt.Errorf("%w: the batch has %d bytes, but a transient buffer has %d",
			ErrRecordTooLarge, total, l.opt.TransientBufferBytes)
	}
	if err := l.appendBatch(batch, plans, out, total, d); err != nil {
		return l.explainFault(err, total)
	}
	return nil
}

// appendBatch writes a batch whose records have total bytes. The caller holds the append lock.
func (l *Log) appendBatch(
	batch []message.Message, plans []message.Plan, out []Position, total int64, d *segment.Deadline,
) (err error) {
	defer mmap.Recover(&err, mmap.GuardFaults())
	tail, err := l.fileWithRoom(total, d)
	if err != nil {
		return err
	}
	all, bypass, err := l.reserve(tail, total, d)
	if err != nil {
		return err
	}
	if l.pool == nil { // otherwise the file gets only published bytes
		l.unfinished = total
	}
	start := tail.Base() + tail.Wrote()
	now := time.Now().UnixMilli()
	next := l.offsets.Of(batch[0].Topic, batch[0].QueueID)
	offset := start
	for i := range batch {
		size := int32(plans[i].Size)
		out[i] = Position{PhysicalOffset: offset, QueueOffset: *next + int64(i), StoreTimestamp: now, Size: size}
		offset = out[i].End()
	}
	encodeBatch(all, batch, plans, out)
	if bypass {
		if err := writeRecords(tail, all); err != nil {
			return err
		}
	}
	tail.PublishBatch(total)
	l.unfinished = 0
	*next += int64(len(batch))
	l.noteAppended(tail, int64(len(batch)), total, now)
	return nil
}

// encodeBatch encodes the records of a batch into dst. It encodes the first record last, because
// until that is complete, recovery ends the log before the batch.
func encodeBatch(dst []byte, batch []message.Message, plans []message.Plan, positions []Position) {
	start := positions[0].PhysicalOffset
	encode := func(i int) {
		p := &positions[i]
		plans[i].Encode(dst[p.PhysicalOffset-start:], &batch[i], p.QueueOffset, p.PhysicalOffset, p.StoreTimestamp)
	}
	for i := 1; i < len(batch); i++ {
		encode(i)
	}
	encode(0)
}

// eraseUnfinished durably erases what a failed batch has left after the end of the log. Recovery
// would accept those records if a later append ended where one of them begins. The caller holds the
// append lock.
func (l *Log) eraseUnfinished() error {
	tail := l.queue.Last()
	if err := tail.EraseUnpublished(l.unfinished); err != nil {
		return fmt.Errorf("erase the records of a failed batch: %w", err)
	}
	l.syncMu.Lock() // the kernel reports a lost write only once, and no flush may miss it
	defer l.syncMu.Unlock()
	if err := tail.SyncTo(tail.Wrote() + l.unfinished); err != nil {
		return l.syncFailed(err)
	}
	l.unfinished = 0
	return nil
}
