package consumequeue

import (
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"commitlab/engine/fsutil"
)

// These constants determine SyncDistance. A sync of all queues costs at least one request and one
// page for each queue, however few entries it has, and the distance is what recovery must repeat.
const (
	// Writing logBytesPerQueue takes several times as long as the sync of one queue.
	logBytesPerQueue = 4 << 20
	// Recovery reads up to twice maxLogBytes, two times. That takes four seconds on a slow disk.
	maxLogBytes = 128 << 20
	// minLogBytesPerQueue keeps very many queues from taking much of the disk's throughput.
	minLogBytesPerQueue = 16 * pageBytes
)

// SyncDistance returns the number of bytes by which the commit log should grow from one sync of all
// queues to the next.
func (t *Table) SyncDistance() int64 {
	queueCount := int64(len(t.All()))
	// A longer distance makes syncs rarer but recovery slower, so the main part is capped.
	cappedBytes := min(queueCount*logBytesPerQueue, maxLogBytes)
	return cappedBytes + queueCount*minLogBytesPerQueue
}

// pacingDeadline returns the log offset at which paced work that starts now must stop waiting: the
// current end of the log plus an eighth of SyncDistance.
func (t *Table) pacingDeadline() int64 { return t.logEnd() + t.SyncDistance()/8 }

// mayPace reports whether the store is still in service and the log has not reached the deadline.
func (t *Table) mayPace(deadline int64) bool { return t.paced.Load() && t.logEnd() < deadline }

// These are the limits of the number of queues that syncPaced syncs at once.
const (
	minBatch = 4
	maxBatch = 64
)

// syncPaced calls sync for all queues and returns the joined errors.
//
// While the store is in service, it syncs the queues in small batches, so that a sync of the log
// never waits for many of them. The aim is to finish before the log has grown by SyncDistance, and
// the batches grow if they fall behind that schedule.
func (t *Table) syncPaced(queues []*NamedQueue, sync func(**NamedQueue) error) error {
	var errs []error
	if len(queues) > minBatch && t.paced.Load() {
		logStart := t.logEnd()
		bytesPerQueue := max(t.SyncDistance()/int64(len(queues)), 1)
		queuesSynced := 0
		for len(queues) > 0 && t.paced.Load() {
			queuesDue := int((t.logEnd() - logStart) / bytesPerQueue)
			backlog := queuesDue - queuesSynced
			batchSize := max(backlog, minBatch)
			batchSize = min(batchSize, maxBatch, len(queues))
			errs = append(errs, eachWithWorkers(batchSize, queues[:batchSize], sync))
			queues = queues[batchSize:]
			queuesSynced += batchSize
		}
	}
	errs = append(errs, eachParallel(queues, sync)) // any remaining queues, without pacing
	return errors.Join(errs...)
}

// maxWriteBackTime ends writeBack if the log does not grow, as while puts wait for the checkpoint.
const maxWriteBackTime = 500 * time.Millisecond

// writeBack writes the new entries of mapped queues to the disk, before any of them is synced. The
// first sync then commits the new blocks of all files to the file system's journal. Otherwise each
// batch would need a commit, during which a write to a mapping can block the dispatcher.
//
// It gives up after an eighth of SyncDistance or maxWriteBackTime, so that a busy disk does not
// delay the checkpoint for long.
func (t *Table) writeBack(queues []*NamedQueue) {
	managesPageCache := t.opt.CachedLogBytes > 0
	if !managesPageCache || len(queues) <= minBatch || !t.paced.Load() {
		return
	}
	deadline := t.pacingDeadline()
	began := time.Now()
	for batch := range slices.Chunk(queues, minBatch) {
		if !t.mayPace(deadline) || time.Since(began) > maxWriteBackTime {
			return
		}
		_ = eachWithWorkers(len(batch), batch, func(q **NamedQueue) error { // the sync reports any write error
			f := (*q).files.Last()
			if f == nil {
				return nil
			}
			return fsutil.WriteBack(f.Path(), f.Flushed(), f.Wrote()-f.Flushed())
		})
	}
}

// paceSlice is the length of both the work and the pauses between which eachPaced alternates.
const paceSlice = time.Millisecond

// Hurry lets syncs use all CPUs from now on, including one that is in progress. Call it when the
// store closes.
func (t *Table) Hurry() { t.paced.Store(false) }

// eachPaced calls f for all items. It returns only the first error, because a full disk can fail
// thousands of queues.
//
// While the store is in service and has buffered queues, eachPaced handles one item at a time and
// sleeps half of the time, so that producers and consumers are not delayed. Once the log reaches
// pacingDeadline, it handles the remaining items in parallel, because a late checkpoint makes
// recovery longer.
func eachPaced[T any](t *Table, items []T, f func(*T) error) error {
	var firstErr atomic.Pointer[error]
	runItem := func(item *T) error {
		if err := f(item); err != nil {
			heapErr := err // allocates only on this path
			firstErr.CompareAndSwap(nil, &heapErr)
		}
		return nil
	}
	if len(items) > 0 && t.paced.Load() && t.opt.usage.buffered.Load() > 0 {
		deadline := t.pacingDeadline()
		lastPause := time.Now()
		for len(items) > 0 && t.mayPace(deadline) {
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
