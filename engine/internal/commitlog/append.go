package commitlog

import (
	"fmt"
	"sync/atomic"
	"time"

	"commitlab/engine/internal/putwait"
	"commitlab/engine/internal/segment"
	"commitlab/engine/message"
	"commitlab/engine/mmap"
)

// A Position holds the offsets, store time and size of an appended record.
type Position struct {
	PhysicalOffset int64 // log offset of the record's first byte
	QueueOffset    int64 // index of the record's entry in its consume queue
	StoreTimestamp int64
	Size           int32 // size of the record in bytes
}

// End returns the log offset just past the record.
func (p Position) End() int64 { return p.PhysicalOffset + int64(p.Size) }

// Next returns the position of the record that follows p in a batch and has the given size.
func (p Position) Next(size int) Position {
	return Position{PhysicalOffset: p.End(), QueueOffset: p.QueueOffset + 1, StoreTimestamp: p.StoreTimestamp, Size: int32(size)}
}

// appendCounts holds the append and file rollover counters since Open.
type appendCounts struct {
	appends, bytes atomic.Int64
	rolls          atomic.Int64
}

// Append writes a batch of one or more messages at the end of the log, consecutively and into one
// file. It stores all of them or none, even if the process is killed. plans[i] must have been prepared
// for batch[i]. The messages must have the same topic and queue, and only a single one may be
// transactional. It returns the position of the first record; see Position.Next for the others.
//
// On success the records are readable and survive a process crash. If transient write buffers are in
// use, both are true only after the next commit. Use WaitDurable to wait until the records would
// also survive a power failure.
//
// Append does not allocate.
func (l *Log) Append(batch []message.Message, plans []message.Plan, d *putwait.Deadline) (Position, error) {
	var size int64
	for i := range plans {
		size += int64(plans[i].Size)
	}
	if l.buffers != nil && len(batch) > 1 && size > l.opt.TransientBufferBytes {
		return Position{}, fmt.Errorf("%w: the batch has %d bytes, but a transient buffer has %d",
			ErrRecordTooLarge, size, l.opt.TransientBufferBytes)
	}
	if err := l.lockForAppend(d); err != nil {
		return Position{}, err
	}
	defer l.unlockAndWake() // deferred because encoding panics if a message no longer matches its plan
	first, err := l.append(batch, plans, size, d)
	if err != nil {
		return Position{}, l.explainFault(err)
	}
	return first, nil
}

// lockForAppend acquires the append lock and reads the clock, or fails at the deadline. If another
// append has stalled while holding the lock, a caller without a context fails at once instead of
// waiting. Stalls are timed with the monotonic clock, so setting the wall clock does not cause one.
func (l *Log) lockForAppend(d *putwait.Deadline) error {
	if !l.lock.TryLock() {
		hasContext := d != nil && d.Context != nil
		if !hasContext && l.lock.heldFor(time.Since(l.clock.start)) > l.opt.AppendStallTimeout {
			return fmt.Errorf("%w: another append has been stalled for more than %v",
				ErrOverloaded, l.opt.AppendStallTimeout)
		}
		if !l.lock.lockBefore(d) {
			return d.Err(putwait.Lock)
		}
	}
	l.lock.startTiming(l.clock.update())
	return nil
}

// unlockAndWake releases the append lock, and then wakes the services that have new work. Waking a
// thread takes microseconds, for which other appends need not wait.
func (l *Log) unlockAndWake() {
	from, to := l.sampleGrowth()
	l.lock.Unlock()
	readableNow := l.buffers == nil && !l.opt.SyncFlush // no commit or flush has to come first
	if readableNow {
		l.opt.DispatchWaker.Wake()
	}
	if to > from {
		l.announceGrowth(from, to)
	}
}

// append gives the messages their offsets and store time, and writes their records, which have size
// bytes in total, at the end of the log. The caller holds the append lock.
func (l *Log) append(
	batch []message.Message, plans []message.Plan, size int64, d *putwait.Deadline,
) (first Position, err error) {
	defer mmap.Recover(&err, mmap.GuardFaults()) // a memory fault becomes the error
	tail, err := l.fileWithRoom(size, d)
	if err != nil {
		return Position{}, err
	}
	dst, err := l.reserve(tail, size, d)
	if err != nil {
		return Position{}, err
	}
	first = Position{
		PhysicalOffset: tail.Base() + l.appendPosition(tail),
		StoreTimestamp: l.clock.ms,
		Size:           int32(plans[0].Size),
	}
	m := &batch[0]
	nextQueueOffset := l.queueOffset(m.Topic, m.QueueID)
	queued := message.TransactionOf(m.SysFlag).Queued() // false for prepared and rolled-back messages
	if queued {
		first.QueueOffset = *nextQueueOffset
	}
	l.beginEncoding(first.PhysicalOffset, size, len(batch))
	// The first record is encoded last. Recovery stops at an incomplete first record, so it never
	// accepts only part of a batch.
	for i, p := 1, first; i < len(batch); i++ {
		p = p.Next(plans[i].Size)
		plans[i].Encode(dst[p.PhysicalOffset-first.PhysicalOffset:], &batch[i], p.QueueOffset, p.PhysicalOffset, p.StoreTimestamp)
	}
	plans[0].Encode(dst, m, first.QueueOffset, first.PhysicalOffset, first.StoreTimestamp)
	if err := l.publish(tail, size); err != nil {
		return Position{}, err
	}
	if queued {
		*nextQueueOffset += int64(len(batch))
	}
	l.finishAppend(tail, int64(len(batch)), size, first.StoreTimestamp)
	return first, nil
}

// finishAppend updates the counters and the last store time after an append of size bytes in total.
func (l *Log) finishAppend(tail *segment.File, recordCount, size, storeMs int64) {
	firstInFile := l.appendPosition(tail) == size
	if firstInFile { // retention needs the first store time of each file
		l.retired.firstMs.Store(tail.Base(), storeMs)
	}
	l.counts.appends.Add(recordCount)
	l.counts.bytes.Add(size)
	if l.lastStoreMs.Load() != storeMs { // an atomic load is cheaper than a store
		l.lastStoreMs.Store(storeMs)
	}
}
