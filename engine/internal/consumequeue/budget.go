package consumequeue

import (
	"errors"
	"sync/atomic"

	"commitlab/engine/internal/segment"
)

// A usage holds the counts and the state that the queues of a Table share.
type usage struct {
	mappedQueues atomic.Int64 // queues that count toward Options.MaxMapped
	buffered     atomic.Int64 // queues that are buffered
	bufferBytes  atomic.Int64 // total size of all buffers
	rootUnsynced atomic.Bool  // a buffered queue may have created a topic directory

	// syncfsFailed is set when a sync of the file system fails, until each queue has been synced.
	syncfsFailed atomic.Bool
	failure      atomic.Pointer[error] // the first permanent failure of a queue's sync

	loadedTailSum atomic.Uint64 // see Table.LoadedTailSum
}

// limitsMappings reports whether the number of mapped queues is limited.
// With extension files, all queues stay mapped.
func (o *Options) limitsMappings() bool { return o.MaxMapped > 0 && o.ExtRoot == "" }

// process counts, for all tables together, what needs descriptors and mappings.
var process struct {
	mapped  atomic.Int64 // queues that count toward Options.MaxMappedInProcess
	workers atomic.Int64 // goroutines of eachWithWorkers, except the first of each call
}

// addToMappedCount adds delta to the counts of mapped queues in the table and in the process. It
// reports whether both counts are then within their limits.
func (o *Options) addToMappedCount(delta int64) (withinLimits bool) {
	inTable := o.usage.mappedQueues.Add(delta)
	inProcess := process.mapped.Add(delta)
	const unlimited = 0
	processHasRoom := o.MaxMappedInProcess == unlimited || inProcess <= int64(o.MaxMappedInProcess)
	return inTable <= int64(o.MaxMapped) && processHasRoom
}

// reserveMapping counts one more mapped queue if the limits allow it, and reports whether it did.
func (o *Options) reserveMapping() bool {
	if withinLimits := o.addToMappedCount(1); withinLimits {
		return true
	}
	o.addToMappedCount(-1) // undo
	return false
}

// newQueue returns a queue that has not been loaded yet. The queue will map its files if the limit
// on mapped queues allows it. Otherwise it is buffered: it collects new entries in memory and keeps
// no file open.
func (t *Table) newQueue(topic string, id int32) *Queue {
	o := t.opt
	q := &Queue{dir: t.dir(topic, id), opt: o}
	q.mayBuffer = o.limitsMappings() && topic != o.AlwaysMappedTopic
	if !q.mayBuffer {
		return q // always mapped, and not counted toward the limit
	}
	if reserved := o.reserveMapping(); !reserved {
		q.buffered.Store(true)
		o.usage.buffered.Add(1)
		// A mapped queue gets its file list from load, which a new buffered queue skips.
		q.files = segment.NewList(q.dir, &o.Files, o.Logger)
	}
	return q
}

// markClosed marks the queue as closed, and removes it from the count of mapped or buffered queues.
// Unless the queue is still being created, the caller must have called lockFiles.
func (q *Queue) markClosed() {
	counted := q.mayBuffer && !q.closed // a queue that is always mapped is in neither count
	if counted {
		if q.buffered.Load() {
			q.opt.usage.buffered.Add(-1)
		} else {
			q.opt.addToMappedCount(-1)
		}
	}
	q.closed = true
}

// markUsed records a write or a read, so that Table.rebalanceMappings does not treat the queue as
// idle.
func (q *Queue) markUsed() {
	if !q.used.Load() { // a load is cheaper than a store
		q.used.Store(true)
	}
}

// rebalanceMappings gives the limited number of mappings to the queues that are in use:
//
//   - A buffered queue that has been used becomes mapped, if the limit allows.
//   - If unmapIdle is set, a mapped queue that has not been used becomes buffered.
//
// Reads and writes mark a queue as used, and only a call with unmapIdle clears the mark. The caller
// must hold syncMu.
func (t *Table) rebalanceMappings(unmapIdle bool) (err error) {
	for _, q := range t.All() {
		if !q.mayBuffer {
			continue
		}
		used := q.used.Load()
		buffered := q.buffered.Load()
		if buffered && used {
			if reserved := t.opt.reserveMapping(); reserved {
				if mapped := q.becomeMapped(); !mapped {
					t.opt.addToMappedCount(-1) // cancel the reservation
				}
				continue
			}
		}
		if !unmapIdle {
			continue
		}
		if used {
			q.used.Store(false) // the queue counts as idle next time, unless it is used again
		} else if !buffered {
			err = errors.Join(err, q.becomeBuffered())
		}
	}
	return err
}

// becomeMapped makes a buffered queue write and read through mappings. The queue stays buffered if
// it is closed, has no files, or cannot write its buffer. If the write fails, the error is left for
// the next sync to report.
func (q *Queue) becomeMapped() (mapped bool) {
	if err := q.writeBuffer(); err != nil { // do the slow part without blocking Put
		return false
	}
	q.lockFiles()
	defer q.unlockFiles()
	if q.closed {
		return false
	}
	if err := q.writeBufferLocked(); err != nil { // the entries that were put meanwhile
		return false
	}
	if len(q.files.Files()) == 0 {
		return false
	}
	q.opt.usage.buffered.Add(-1)
	q.buffered.Store(false)
	return true
}

// becomeBuffered turns a mapped queue into a buffered one, and releases its descriptors and
// mappings. It does nothing if the queue is closed or has unsynced entries.
func (q *Queue) becomeBuffered() error {
	q.lockFiles()
	defer q.unlockFiles()
	if q.closed || q.hasUnsynced() {
		return nil
	}
	q.opt.addToMappedCount(-1)
	q.opt.usage.buffered.Add(1)
	q.buffered.Store(true)
	return q.unmapIfBuffered()
}
