package consumequeue

import (
	"errors"
	"sync/atomic"

	"commitlab/engine/internal/segment"
)

// A usage holds the counts and the state that the queues of a Table share.
type usage struct {
	mapped       atomic.Int64 // queues that count toward Options.MaxMapped
	buffered     atomic.Int64 // queues that are buffered
	bufferBytes  atomic.Int64 // entries in all buffers
	rootUnsynced atomic.Bool  // a buffered queue may have created a topic directory

	// writeFailed is set when a sync of the file system fails, until each queue has been synced.
	writeFailed atomic.Bool
	failure     atomic.Pointer[error] // the first permanent failure of a queue's sync
}

// limited reports whether the number of mapped queues is limited.
func (o *Options) limited() bool { return o.MaxMapped > 0 && o.ExtRoot == "" }

// process counts, for all tables together, what needs descriptors and mappings.
var process struct {
	mapped  atomic.Int64 // queues that count toward Options.MaxMappedInProcess
	workers atomic.Int64 // goroutines of eachWith, except the first of each call
}

// countMapped adds n to the numbers of mapped queues, and reports whether they are within the
// limits.
func (o *Options) countMapped(n int64) bool {
	inTable := o.usage.mapped.Add(n)
	inProcess := process.mapped.Add(n)
	processHasRoom := o.MaxMappedInProcess == 0 || inProcess <= int64(o.MaxMappedInProcess)
	return inTable <= int64(o.MaxMapped) && processHasRoom
}

// reserveMapping counts one more mapped queue, unless a limit has been reached.
func (o *Options) reserveMapping() bool {
	if o.countMapped(1) {
		return true
	}
	o.countMapped(-1)
	return false
}

// newQueue returns a queue without files. It is mapped if the limit allows, and otherwise buffered.
func (t *Table) newQueue(topic string, id int32) *Queue {
	o := t.opt
	q := &Queue{dir: t.dir(topic, id), opt: o, movable: o.limited() && topic != o.AlwaysMapped}
	if q.movable && !o.reserveMapping() {
		q.buffered.Store(true)
		o.usage.buffered.Add(1)
		q.files = segment.NewQueue(q.dir, &o.Files, o.Logger)
	}
	return q
}

// leave removes a queue from the counts when it is closed. The caller must have called lockFiles.
func (q *Queue) leave() {
	if q.movable && !q.closed {
		if q.buffered.Load() {
			q.opt.usage.buffered.Add(-1)
		} else {
			q.opt.countMapped(-1)
		}
	}
	q.closed = true
}

// markUsed notes a write or a read for rebalance.
func (q *Queue) markUsed() {
	if !q.used.Load() {
		q.used.Store(true)
	}
}

// rebalance maps the buffered queues that are in use, as far as the limit allows. If unmapIdle is
// set, it also turns the queues that have not been used since the last such call into buffered
// ones. The caller must hold syncMu.
func (t *Table) rebalance(unmapIdle bool) (err error) {
	for _, q := range t.All() {
		if !q.movable {
			continue
		}
		used := q.used.Load()
		buffered := q.buffered.Load()
		reserved := false
		if buffered && used {
			reserved = t.opt.reserveMapping()
		}
		switch {
		case reserved:
			mapped := q.becomeMapped()
			if !mapped {
				t.opt.countMapped(-1)
			}
		case unmapIdle && used:
			q.used.Store(false)
		case unmapIdle && !buffered:
			err = errors.Join(err, q.becomeBuffered())
		}
	}
	return err
}

// becomeMapped makes a buffered queue write and read through mappings. The queue stays buffered if
// its buffer cannot be written; the next sync reports that.
func (q *Queue) becomeMapped() (mapped bool) {
	if err := q.writeBuffer(); err != nil { // do the slow part without blocking Put
		return false
	}
	q.lockFiles()
	defer q.unlockFiles()
	if q.closed {
		return false
	}
	if err := q.drain(); err != nil {
		return false
	}
	if len(q.files.Files()) == 0 {
		return false
	}
	q.opt.usage.buffered.Add(-1)
	q.buffered.Store(false)
	return true
}

// becomeBuffered releases the descriptors and mappings of a queue whose entries are all synced.
func (q *Queue) becomeBuffered() error {
	q.lockFiles()
	defer q.unlockFiles()
	if q.closed || q.unsynced() {
		return nil
	}
	q.opt.countMapped(-1)
	q.opt.usage.buffered.Add(1)
	q.buffered.Store(true)
	return q.unmap()
}
