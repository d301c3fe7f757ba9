package consumequeue

import (
	"sync/atomic"
	"time"
)

// flushLeastPages is the number of dirty pages at which a queue file is synced without waiting for
// the periodic sync of all queues.
const flushLeastPages = 2

// FlusherOptions configures a Flusher. All fields must be set.
type FlusherOptions struct {
	// Interval is the maximum time between two syncs of all queues.
	Interval time.Duration
	// LogFileBytes is the size of a commit log file.
	LogFileBytes int64
	// Dispatched returns the current dispatch progress. It is called by Step and SyncAll.
	Dispatched func() Dispatched
	// Synced is called after all queues have been synced, when [Flusher.Durable] has a new value.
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

// A Flusher is the background service that syncs the consume queues. It usually syncs only the
// files that have enough dirty pages. Less often, it syncs all queues.
type Flusher struct {
	table *Table
	opt   FlusherOptions

	// These fields describe the last time that all queues were synced. Only Step uses them.
	lastFull  time.Time
	file      int64 // index of the log file that dispatch had reached
	deletions int64

	durable atomic.Pointer[DurableEntries]
}

// DurableEntries records how much of the consume queues is durable: the entries of all records
// below the log offset in the Offset field. StoreMs is the store time of the last such record. Sum
// is a digest of the queue lengths at that offset; see [Table.Sum].
type DurableEntries struct {
	Offset, StoreMs int64
	Sum             uint64
}

// NewFlusher returns a Flusher for the queues of t. The first periodic sync of all queues is due
// after o.Interval.
func NewFlusher(t *Table, o FlusherOptions) *Flusher {
	return &Flusher{table: t, opt: o, lastFull: time.Now()}
}

// Name implements service.Service.
func (f *Flusher) Name() string { return "queue-flush" }

// Step syncs the queue files that have enough dirty pages. It syncs all queues instead in three
// cases:
//
//   - The configured interval has elapsed.
//   - Dispatch has reached a new log file. This limits how much of the log recovery must read.
//   - A topic was deleted. Recovery would otherwise treat its queues as lost.
//
// Step always reports zero work, so that the service loop does not call it again at once.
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

// SyncAll syncs all queues, which makes the entries of all records dispatched before the call
// durable. It then updates the value that [Flusher.Durable] returns.
func (f *Flusher) SyncAll() error {
	d := f.opt.Dispatched()
	if _, err := f.table.Sync(0, f.opt.Truncated); err != nil {
		return err
	}
	f.durable.Store(&DurableEntries{Offset: d.Offset, StoreMs: d.StoreMs, Sum: f.table.Sum(d.Offset)})
	f.opt.Synced()
	return nil
}

// Durable reports how much of the queues was durable after the last sync of all queues, or nil if
// there has been none. It is safe for concurrent use.
func (f *Flusher) Durable() *DurableEntries { return f.durable.Load() }
