package consumequeue

import (
	"sync/atomic"
	"time"
)

// flushLeastPages is the number of dirty pages that a queue file needs to be synced in a partial
// round.
const flushLeastPages = 2

// FlusherOptions configures a Flusher. All fields must be set.
type FlusherOptions struct {
	// Interval is the maximum time between two full rounds, which sync every queue.
	Interval time.Duration
	// LogFileBytes is the size of a commit log file.
	LogFileBytes int64
	// Dispatched returns the current dispatch progress. It is called by Step and SyncAll.
	Dispatched func() Dispatched
	// Synced is called after each successful full round, when Durable has a new value.
	Synced func()
	// Truncated is called for each queue in which another process has truncated a file.
	Truncated func(e NamedQueue, err error)
}

// Dispatched describes how much of the commit log has been dispatched to the consume queues.
type Dispatched struct {
	Offset    int64 // all records below this log offset are in their queues
	StoreMs   int64 // store time of the last such record, in Unix milliseconds
	Deletions int64 // number of topic deletions, including failed ones
}

// A Flusher is the background service that syncs the queues of a table. A partial round syncs only
// the files with enough dirty pages. A less frequent full round syncs all queues.
type Flusher struct {
	table *Table
	opt   FlusherOptions

	// The state at the last full round. Only Step uses these fields.
	lastFull  time.Time
	file      int64 // index of the log file that dispatch had reached
	deletions int64

	durable atomic.Pointer[DurableEntries]
}

// DurableEntries states that the queue entries of all records below the log offset Offset are
// durable. StoreMs is the store time of the last such record, and Sum is the [Table.Sum] for
// Offset.
type DurableEntries struct {
	Offset, StoreMs int64
	Sum             uint64
}

// NewFlusher returns a Flusher whose first full round is due one interval from now.
func NewFlusher(t *Table, o FlusherOptions) *Flusher {
	return &Flusher{table: t, opt: o, lastFull: time.Now()}
}

// Name implements service.Service.
func (f *Flusher) Name() string { return "queue-flush" }

// Step runs one round. It runs a full round if the interval has elapsed, if dispatch has moved to
// another log file, or if a topic was deleted. The second condition limits how much of the log
// recovery must read. The third keeps recovery from treating the deleted queues as lost. Step
// always reports no work, so that it is not called again at once.
func (f *Flusher) Step(now time.Time) (int, error) {
	d := f.opt.Dispatched()
	file := d.Offset / f.opt.LogFileBytes
	if now.Sub(f.lastFull) < f.opt.Interval && file == f.file && d.Deletions == f.deletions {
		_, err := f.table.Sync(flushLeastPages, f.opt.Truncated)
		return 0, err
	}
	f.lastFull, f.file, f.deletions = now, file, d.Deletions
	return 0, f.SyncAll()
}

// SyncAll runs a full round. It makes the entries of all records dispatched before the call durable
// and updates the result of Durable.
func (f *Flusher) SyncAll() error {
	d := f.opt.Dispatched()
	if _, err := f.table.Sync(0, f.opt.Truncated); err != nil {
		return err
	}
	f.durable.Store(&DurableEntries{Offset: d.Offset, StoreMs: d.StoreMs, Sum: f.table.Sum(d.Offset)})
	f.opt.Synced()
	return nil
}

// Durable returns the result of the last full round, or nil if there has been none. It is safe for
// concurrent use.
func (f *Flusher) Durable() *DurableEntries { return f.durable.Load() }
