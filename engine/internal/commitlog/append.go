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

// Append writes one message at the end of the log. The plan must have been prepared for that
// message. On error nothing is stored.
//
// On success the record is readable and survives a process crash. If transient write buffers are in
// use, both are true only after the next commit. Use WaitDurable to wait until the record would
// also survive a power failure.
//
// Append does not allocate.
func (l *Log) Append(m *message.Message, plan *message.Plan, d *putwait.Deadline) (pos Position, err error) {
	if err := l.lockForAppend(d); err != nil {
		return Position{}, err
	}
	defer l.unlockAndWake() // deferred because encoding panics if m no longer matches plan
	pos, err = l.append(m, plan, d)
	if err != nil {
		return pos, l.explainFault(err)
	}
	return pos, nil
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

// append gives a message its offsets and store time, and writes its record at the end of the log.
// The caller holds the append lock.
func (l *Log) append(m *message.Message, plan *message.Plan, d *putwait.Deadline) (pos Position, err error) {
	size := int64(plan.Size)
	defer mmap.Recover(&err, mmap.GuardFaults()) // a memory fault becomes the error
	tail, err := l.fileWithRoom(size, d)
	if err != nil {
		return Position{}, err
	}
	dst, err := l.reserve(tail, size, d)
	if err != nil {
		return Position{}, err
	}
	pos = Position{
		PhysicalOffset: tail.Base() + l.appendPosition(tail),
		StoreTimestamp: l.clock.ms,
		Size:           int32(size),
	}
	nextQueueOffset := l.queueOffset(m.Topic, m.QueueID)
	queued := message.TransactionOf(m.SysFlag).Queued() // false for prepared and rolled-back messages
	if queued {
		pos.QueueOffset = *nextQueueOffset
	}
	l.beginEncoding(size)
	plan.Encode(dst, m, pos.QueueOffset, pos.PhysicalOffset, pos.StoreTimestamp)
	if err := l.publish(tail, size); err != nil {
		return Position{}, err
	}
	if queued {
		*nextQueueOffset++
	}
	l.finishAppend(tail, 1, size, pos.StoreTimestamp)
	return pos, nil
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
