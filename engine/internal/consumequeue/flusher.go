package consumequeue

import (
	"sync/atomic"
	"time"
)

// flushLeastPages is how many dirty pages a file of a queue has to have for a round that
// is not thorough.
const flushLeastPages = 2

// FlusherOptions describe a Flusher. All fields must be set.
type FlusherOptions struct {
	// Interval is the longest time between two thorough rounds.
	Interval time.Duration
	// LogFileBytes is the size of a file of the log.
	LogFileBytes int64
	// Dispatched returns what the queues have. It is called from the goroutine of Step.
	Dispatched func() Dispatched
	// Synced is called when Durable has changed.
	Synced func()
	// Cut is called for each queue that another process has cut a file of.
	Cut func(e NamedQueue, err error)
}

// A Dispatched is how far the log is dispatched into the queues.
type Dispatched struct {
	Offset    int64 // log offset: the units of all records below are in their queues
	StoreMs   int64 // store time of the last of these records, epoch ms
	Deletions int64 // of topics, failed ones too
}

// A Flusher makes the queues of a table durable: every interval those with enough
// dirty pages, and at longer intervals all. It is a service.
type Flusher struct {
	table *Table
	opt   FlusherOptions

	// Of the last thorough round; used by the goroutine of Step only.
	thorough  time.Time
	file      int64 // number of the log file up to which was dispatched
	deletions int64

	durable atomic.Pointer[DurableEntries]
}

// DurableEntries is what is durable of all queues: the units of the records below
// a log offset, the last of them stored at StoreMs. Sum is that of [Table.Sum].
type DurableEntries struct {
	Offset, StoreMs int64
	Sum             uint64
}

// NewFlusher returns a flusher whose first thorough round is one interval from now.
func NewFlusher(t *Table, o FlusherOptions) *Flusher {
	return &Flusher{table: t, opt: o, thorough: time.Now()}
}

// Name implements service.Service.
func (f *Flusher) Name() string { return "queue-flush" }

// Step does one round. A round is thorough also if dispatch has gone on to another log
// file, so that recovery need not go back much further than that, and if a topic was
// deleted, so that recovery does not miss its queues. It never reports work: one round
// per interval is enough.
func (f *Flusher) Step(now time.Time) (int, error) {
	d := f.opt.Dispatched()
	file := d.Offset / f.opt.LogFileBytes
	if now.Sub(f.thorough) < f.opt.Interval && file == f.file && d.Deletions == f.deletions {
		_, err := f.table.Sync(flushLeastPages, f.opt.Cut)
		return 0, err
	}
	f.thorough, f.file, f.deletions = now, file, d.Deletions
	return 0, f.SyncAll()
}

// SyncAll makes all units durable: those of the records that were dispatched before the
// call. Durable returns them from then on.
func (f *Flusher) SyncAll() error {
	d := f.opt.Dispatched()
	if _, err := f.table.Sync(0, f.opt.Cut); err != nil {
		return err
	}
	f.durable.Store(&DurableEntries{Offset: d.Offset, StoreMs: d.StoreMs, Sum: f.table.Sum(d.Offset)})
	f.opt.Synced()
	return nil
}

// Durable returns what is durable since the last thorough round, nil before the first. It
// is safe for concurrent use.
func (f *Flusher) Durable() *DurableEntries { return f.durable.Load() }
