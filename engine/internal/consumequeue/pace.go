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
	// Recovery reads up to twice mostLogBytes, two times. That takes four seconds on a slow disk.
	mostLogBytes = 128 << 20
	// leastLogBytesPerQueue keeps very many queues from taking much of the disk's throughput.
	leastLogBytesPerQueue = 16 * pageBytes
)

// SyncDistance returns the number of bytes by which the commit log should grow from one sync of all
// queues to the next.
func (t *Table) SyncDistance() int64 {
	queues := int64(len(t.All()))
	return min(queues*logBytesPerQueue, mostLogBytes) + queues*leastLogBytesPerQueue
}

// pacingDeadline returns the log offset at which paced work that starts now must stop waiting: the
// current end of the log plus an eighth of SyncDistance.
func (t *Table) pacingDeadline() int64 { return t.logEnd() + t.SyncDistance()/8 }

// mayPace reports whether the store is still in service and the log has not reached the deadline.
func (t *Table) mayPace(deadline int64) bool { return t.paced.Load() && t.logEnd() < deadline }

// These are the limits of the number of queues that syncPaced syncs at once.
const (
	leastBatch = 4
	mostBatch  = 64
)

// syncPaced calls sync for all queues and returns the joined errors. A disk serves requests roughly
// in order, so a sync of the log waits for all that were issued before it. While the store is in
// service, the queues are therefore synced in small batches, one after the other. A batch is only
// as large as it must be for the last one to end before the log has grown by SyncDistance.
func (t *Table) syncPaced(queues []*NamedQueue, sync func(**NamedQueue) error) error {
	var errs []error
	if len(queues) > leastBatch && t.paced.Load() {
		logStart := t.logEnd()
		bytesPerQueue := max(t.SyncDistance()/int64(len(queues)), 1)
		done := 0
		for len(queues) > 0 && t.paced.Load() {
			due := int((t.logEnd() - logStart) / bytesPerQueue)
			n := min(max(due-done, leastBatch), mostBatch, len(queues))
			errs = append(errs, eachWith(n, queues[:n], sync))
			queues = queues[n:]
			done += n
		}
	}
	errs = append(errs, eachParallel(queues, sync))
	return errors.Join(errs...)
}

// mostWriteBackTime ends writeBack if the log does not grow, as while puts wait for the checkpoint.
const mostWriteBackTime = 500 * time.Millisecond

// writeBack writes the new entries of mapped queues to the disk, before any of them is synced. The
// first sync then commits the new blocks of all files to the file system's journal. Otherwise each
// batch would need a commit, during which a write to a mapping can block the dispatcher.
//
// It gives up after an eighth of SyncDistance or mostWriteBackTime, so that a busy disk does not
// delay the checkpoint for long.
func (t *Table) writeBack(queues []*NamedQueue) {
	managesPageCache := t.opt.CachedLogBytes > 0
	if !managesPageCache || len(queues) <= leastBatch || !t.paced.Load() {
		return
	}
	deadline := t.pacingDeadline()
	began := time.Now()
	for batch := range slices.Chunk(queues, leastBatch) {
		if !t.mayPace(deadline) || time.Since(began) > mostWriteBackTime {
			return
		}
		_ = eachWith(len(batch), batch, func(q **NamedQueue) error { // the sync reports any write error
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

// eachPaced is like eachParallel, for work that takes seconds if there are very many queues. While
// the store is in service it uses half of one CPU, so that producers and consumers are not delayed.
// On a busy disk, one item after the other can take any time, and recovery would have to repeat all
// that the log gains meanwhile. Pacing therefore ends after an eighth of SyncDistance.
// It returns only the first error, because a full disk can fail thousands of queues.
func eachPaced[T any](t *Table, items []T, f func(*T) error) error {
	var first atomic.Pointer[error]
	do := func(item *T) error {
		if err := f(item); err != nil {
			failed := err // allocates only on this path
			first.CompareAndSwap(nil, &failed)
		}
		return nil
	}
	if len(items) > 0 && t.paced.Load() && t.opt.usage.buffered.Load() > 0 {
		deadline := t.pacingDeadline()
		began := time.Now()
		for len(items) > 0 && t.mayPace(deadline) {
			if time.Since(began) >= paceSlice {
				time.Sleep(paceSlice)
				began = time.Now()
			}
			do(&items[0])
			items = items[1:]
		}
	}
	eachParallel(items, do)
	if err := first.Load(); err != nil {
		return *err
	}
	return nil
}
