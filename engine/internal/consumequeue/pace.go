package consumequeue

import (
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"commitlab/engine/fsutil"
)

// These constants determine LogBytesPerSync. A sync of all queues costs at least one request and
// one page for each queue, however few entries it has. But the rarer it is, the more recovery must
// repeat.
const (
	// Writing logBytesPerQueue takes several times as long as the sync of one queue.
	logBytesPerQueue = 4 << 20
	// Recovery reads up to twice maxLogBytes, two times. That takes four seconds on a slow disk.
	maxLogBytes = 128 << 20
	// minLogBytesPerQueue keeps very many queues from taking much of the disk's throughput.
	minLogBytesPerQueue = 16 * pageBytes
)

// LogBytesPerSync returns the number of bytes by which the commit log should grow from one sync of
// all queues to the next. More queues make that sync more expensive, so the result grows with their
// number: it is about 41 MiB for 10 queues, and 190 MiB for 1000.
func (t *Table) LogBytesPerSync() int64 {
	queueCount := int64(len(t.All()))
	// The main part is capped, because recovery must read the log written since the last sync.
	// The small uncapped part keeps very many queues from using up the disk's throughput.
	cappedBytes := min(queueCount*logBytesPerQueue, maxLogBytes)
	return cappedBytes + queueCount*minLogBytesPerQueue
}

// pacingDeadline limits how long background work that starts now may be paced, that is, slowed down
// in favor of puts and reads. The deadline is a log offset, not a time. It is reached when the log
// has grown by an eighth of LogBytesPerSync.
func (t *Table) pacingDeadline() int64 { return t.logEnd() + t.LogBytesPerSync()/8 }

// mayPace reports whether background work may still be slowed down in favor of puts and reads. It
// may while the store is neither opening nor closing, and the log ends before deadlineOffset.
func (t *Table) mayPace(deadlineOffset int64) bool {
	return t.pacingEnabled.Load() && t.logEnd() < deadlineOffset
}

// These are the limits of the number of queues that syncPaced syncs at once.
const (
	minBatch = 4
	maxBatch = 64
)

// syncCostBytes is about how much a hard disk could write in the time that the sync of one queue
// takes, which is two seeks.
const syncCostBytes = 2 << 20

// maxPause keeps a pause after a stall of the disk from delaying Close.
const maxPause = time.Second

// syncPaced calls sync for all queues and returns the joined errors.
//
// Unless the store is opening or closing, it syncs the queues in batches, so that a sync of the log
// never waits for many of them. It aims to finish before the log has grown by LogBytesPerSync, but
// allows at least syncCostBytes of log for each queue.
//
//   - Behind that schedule, the batches become larger.
//   - Ahead of it, each batch is followed by a pause of the same length, as long as the log grows.
//
// The queues thus take at most half of the disk's time, or about as much as the log does.
func (t *Table) syncPaced(queues []*NamedQueue, sync func(**NamedQueue) error) error {
	if len(queues) <= minBatch || !t.pacingEnabled.Load() {
		return eachParallel(queues, sync)
	}
	bytesPerQueue := max(t.LogBytesPerSync()/int64(len(queues)), syncCostBytes)
	dueOffset := t.logEnd() // the next queue is due when the log reaches this offset
	var errs []error
	for len(queues) > 0 && t.pacingEnabled.Load() {
		began, logEndBefore := time.Now(), t.logEnd()
		overdue := int((logEndBefore - dueOffset) / bytesPerQueue)
		batchSize := min(max(overdue, minBatch), maxBatch, len(queues))
		errs = append(errs, eachWithWorkers(batchSize, queues[:batchSize], sync))
		queues = queues[batchSize:]
		dueOffset += int64(batchSize) * bytesPerQueue
		if logEnd := t.logEnd(); logEndBefore < logEnd && logEnd < dueOffset {
			time.Sleep(min(time.Since(began), maxPause))
		}
	}
	errs = append(errs, eachParallel(queues, sync)) // any remaining queues, without pacing
	return errors.Join(errs...)
}

// maxWriteBackTime ends writeBack if the log does not grow.
const maxWriteBackTime = 500 * time.Millisecond

// writeBack writes the new entries of mapped queues to the disk, to make the syncs that follow
// cheaper. A sync of newly written blocks needs a commit of the file system's journal, and each
// commit can block the dispatcher. If all files are written first, one commit covers them all.
//
// This step is optional, and must not delay the checkpoint for long. It gives up after
// maxWriteBackTime, or when the log reaches the offset that pacingDeadline returns.
func (t *Table) writeBack(queues []*NamedQueue) {
	worthwhile := t.opt.WriteBack && len(queues) > minBatch
	if !worthwhile || !t.pacingEnabled.Load() {
		return
	}
	deadlineOffset := t.pacingDeadline()
	began := time.Now()
	for batch := range slices.Chunk(queues, minBatch) {
		if !t.mayPace(deadlineOffset) || time.Since(began) > maxWriteBackTime {
			return
		}
		_ = eachWithWorkers(len(batch), batch, func(q **NamedQueue) error { // the sync reports any write error
			f := (*q).files.Last()
			if f == nil {
				return nil
			}
			return fsutil.WriteBack(f.Path(), f.FlushedPosition(), f.WritePosition()-f.FlushedPosition())
		})
	}
}

// paceSlice is the length of both the work and the pauses between which eachPaced alternates.
const paceSlice = time.Millisecond

// StopPacing lets syncs use all CPUs from now on, including one that is in progress. Call it when
// the store closes.
func (t *Table) StopPacing() { t.pacingEnabled.Store(false) }

// eachPaced calls f for all items. It returns only the first error, because a full disk can fail
// thousands of queues.
//
// If the store is in service and has buffered queues, there may be very many items. To leave CPU
// time for puts and reads, eachPaced then handles one at a time and sleeps half of the time. This
// pacing delays the checkpoint, so it ends when the log has grown to pacingDeadline. Without
// pacing, items are handled in parallel.
func eachPaced[T any](t *Table, items []T, f func(*T) error) error {
	var firstErr atomic.Pointer[error]
	runItem := func(item *T) error {
		if err := f(item); err != nil {
			heapErr := err // a copy, because &err would allocate even on success
			firstErr.CompareAndSwap(nil, &heapErr)
		}
		return nil
	}
	if len(items) > 0 && t.pacingEnabled.Load() && t.opt.usage.buffered.Load() > 0 {
		deadlineOffset := t.pacingDeadline()
		lastPause := time.Now()
		for len(items) > 0 && t.mayPace(deadlineOffset) {
			if time.Since(lastPause) >= paceSlice {
				time.Sleep(paceSlice)
				lastPause = time.Now()
			}
			_ = runItem(&items[0])
			items = items[1:]
		}
	}
	_ = eachParallel(items, runItem) // the remaining items; their errors go to firstErr
	if err := firstErr.Load(); err != nil {
		return *err
	}
	return nil
}
