// Package dispatch builds the consume queues and the index from the commit log.
//
// A [Dispatcher] polls the end of the log. It adds each new record to the index, appends an entry
// to the record's consume queue and wakes the readers that wait for that queue.
//
// If a queue or the index cannot be written, because the disk is full or a file is corrupt, the
// dispatcher quarantines it and continues with all the others. Once a second, a catch-up pass
// repairs everything in quarantine and replays the records that it missed:
//
//	dispatch ─ error ─► quarantined ─► repair, replay the log ─┬─► released from quarantine
//	                         ▲                                 │
//	                         └─── error: retry in one second ──┘
//
// The dispatcher also keeps two lists in the store directory: the deleted topics, whose records
// must not return to their queues, and the clock steps, where store times in the log decrease.
//
// While a store opens, it calls [New], [Dispatcher.RecoverDeletions], [Dispatcher.Rebuild] and
// [Dispatcher.Resume], in that order and before any other goroutine uses the dispatcher. A service
// loop then calls Step, and finally Finish. All other methods are safe for concurrent use.
package dispatch

import (
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/index"
	"commitlab/engine/internal/storedir"
	"commitlab/engine/message"
	"commitlab/engine/mmap"
)

// dispatchStepBytes bounds how much of the log one Step dispatches.
const stepBytes = 1 << 20

// How often the dispatcher looks at the end of the log. Puts do not wake it: to wake a
// thread costs the waker tens of microseconds on a virtual machine. After a Step that
// dispatched something it looks again after dispatchNap, then after twice that, and so on
// up to dispatchInterval (see service.Options.Nap). So a message of a steady stream can be
// read about 0.1 ms after its put, and the first one after a pause within about 1 ms.
const (
	Interval = time.Millisecond
	Nap      = 50 * time.Microsecond
)

// ErrBehind reports that the consume queues are missing records of the commit log.
var ErrBehind = errors.New("dispatch is behind")

// A Config holds everything that a Dispatcher uses.
type Config struct {
	Dir     storedir.Layout // where deleted topics and clock steps are saved
	Log     *commitlog.Log
	Queues  *consumequeue.Table
	Index   *index.Set // nil if the store has no index
	Waiters *Waiters
	Logger  *slog.Logger

	IndexTags      bool  // index a message's tags as well as its keys
	Extended       bool  // write an extension entry with each queue entry
	EntriesPerFile int64 // capacity of a consume queue file
	// DurableOnly holds records back until they are flushed, so that readers never see a message
	// that a power failure could remove.
	DurableOnly bool
	// Delays gives the delivery time of a delayed message, unless DeliveryTimes has a time for the
	// log offset of its record.
	Delays        message.DelayLevels
	DeliveryTimes map[int64]int64
	// Readable, if not nil, is called with Offset after each batch that Step dispatches.
	Readable func(offset int64)
}

// A dispatcher follows the log: it enters each record in the index, then in its
// consume queue, then notifies waiting readers. It is a service and, once Open is done, the only
// writer of queues and index.
//
// The watermark moves past a record when all three are done. A queue that cannot take
// it (a full disk, a damaged file) is set aside, and so is the index: see aside.go. They may
// get a record twice: both know what they have already.
type Dispatcher struct {
	batchReader // guarded by mu
	waiters     *Waiters
	dir         storedir.Layout
	logger      *slog.Logger
	readable    func(offset int64) // Options.OnDispatched; may be nil
	durableOnly bool               // follow Flushed instead of Committed: readers see only what is on disk
	// repair is set while Open builds what is missing: a unit that differs from
	// the log is replaced then, and reported otherwise. What Open has to leave, since the
	// disk is full or it is not confirmed, Step does in the same way, up to repairEnd.
	recovering  bool
	recoveryEnd int64 // log offset
	// assigned has the next offset of each queue, by the records that Open has found, if Open
	// builds only a part of what is missing; see skipEntries.
	assigned map[commitlog.QueueKey]commitlog.Span
	// mending is set while queues that were set aside are completed: a unit that differs
	// from the log is then replaced in its place.
	replaying      bool
	entriesPerFile int64 // of a consume queue
	quarantine     *quarantine
	steps          *clockSteps

	// mu is held while records are dispatched, and while a topic is deleted: no record
	// of it is then on its way into a queue.
	mu      sync.Mutex
	deleted storedir.DeletedTopics // guarded by mu once services run
	unsaved bool                   // guarded by mu; the disk had no space for what Open added to deleted
	batch   *batch                 // guarded by mu; of Step

	// rebuilt is the number of records that Rebuild dispatched, and backlog the number that it left
	// to Step. Neither changes after recovery.
	rebuilt, backlog int64

	confirmed atomic.Int64 // log offset; see Store.Confirm

	// Written under mu.
	at        atomic.Int64 // Dispatched: log offset below which everything is done
	storeMs   atomic.Int64 // store time of the last record dispatched
	records   atomic.Int64 // records dispatched
	deletions atomic.Int64 // of topics, failed ones too
}

// New returns a dispatcher and loads its saved state. It changes no file. If clockStepsLost is
// true, the saved clock steps were unreadable, and the caller must rebuild from the start of the
// log to find them again.
func New(c Config) (d *Dispatcher, clockStepsLost bool, err error) {
	d = &Dispatcher{
		batchReader: batchReader{
			log: c.Log, queues: c.Queues, index: c.Index, indexTags: c.IndexTags, extended: c.Extended,
			delays: c.Delays, deliveryTimes: c.DeliveryTimes,
		},
		waiters: c.Waiters, dir: c.Dir, logger: c.Logger, readable: c.Readable, durableOnly: c.DurableOnly,
		entriesPerFile: c.EntriesPerFile, quarantine: newQuarantine(c.Logger), batch: newBatch(jobsAhead),
	}
	steps, loaded := loadClockSteps(c.Dir, c.Logger)
	d.steps = steps
	if d.deleted, err = c.Dir.LoadDeletedTopics(); err != nil {
		return nil, false, err
	}
	return d, !loaded, nil
}

// Records returns the number of records dispatched so far, including those of Rebuild.
func (d *Dispatcher) Records() int64 { return d.records.Load() }

// Confirm allows the records that end at or before a log offset to be dispatched. The confirmed
// offset never decreases.
func (d *Dispatcher) Confirm(offset int64) {
	for old := d.confirmed.Load(); offset > old && !d.confirmed.CompareAndSwap(old, offset); {
		old = d.confirmed.Load()
	}
}

// Confirmed returns the confirmed log offset, or math.MaxInt64 if the log is not replicated.
func (d *Dispatcher) Confirmed() int64 { return d.confirmed.Load() }

// Name implements service.Service.
func (d *Dispatcher) Name() string { return "dispatch" }

// limit is the log offset up to which records may be dispatched.
func (d *Dispatcher) limit() int64 {
	if d.durableOnly {
		return min(d.log.Flushed(), d.confirmed.Load())
	}
	return min(d.log.Committed(), d.confirmed.Load())
}

// Step dispatches records until dispatchStepBytes are done, or all that may be
// dispatched, and returns the number of records; a skipped range, or the rest of a file,
// counts as one.
func (d *Dispatcher) Step(now time.Time) (worked int, err error) {
	from, limit := d.at.Load(), d.limit()
	if from >= limit && d.quarantine.count.Load() == 0 && !d.recovering {
		return 0, nil
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	defer func() { worked += d.catchUp(now) }()
	if d.endRecovery(); d.recovering { // before skipEntries a later message would get the place of an earlier one
		limit = min(limit, d.recoveryEnd)
	}
	for at := from; at < min(limit, from+stepBytes); at = d.at.Load() {
		d.read(d.batch, at, limit)
		if d.batch.err == nil && d.batch.next == at {
			break
		}
		done, err := d.store(d.batch)
		if worked += done; d.readable != nil && done > 0 {
			d.readable(d.Offset())
		}
		if err != nil {
			return worked, err
		}
	}
	return worked, nil
}

// store dispatches a batch, releases its view and returns how many of its records are
// done. Then it returns why the batch ends, if that is an error.
func (d *Dispatcher) store(b *batch) (done int, err error) {
	defer b.view.Release()
	defer mmap.Recover(&err, mmap.GuardFaults())
	d.prefetch(b.jobs[:min(jobsAhead, len(b.jobs))])
	for from := 0; from < len(b.jobs); from += jobsAhead { // what the next ones need arrives while these are stored
		to := min(from+jobsAhead, len(b.jobs))
		d.prefetch(b.jobs[to:min(to+jobsAhead, len(b.jobs))])
		n, err := d.dispatchAll(b.jobs[from:to])
		if done += n; err != nil {
			return done, err
		}
	}
	if b.err != nil {
		return done, fmt.Errorf("dispatch at offset %d: %w", b.next, b.err)
	}
	d.at.Store(b.next)
	return max(done, 1), nil
}

// prefetch prefetches the memory that storing the jobs will touch.
func (d *Dispatcher) prefetch(jobs []job) {
	if d.index == nil {
		return
	}
	for i := range jobs {
		d.index.Prefetch(&jobs[i].keys)
	}
}

// dispatchAll dispatches the records that are next, then moves the watermark past them,
// and returns how many that were.
func (d *Dispatcher) dispatchAll(jobs []job) (done int, err error) {
	at, storeMs := d.at.Load(), d.storeMs.Load()
	for ; done < len(jobs); done++ {
		if jobs[done].record.StoreTimestamp < storeMs {
			d.steps.add(at)
		}
		storeMs = jobs[done].record.StoreTimestamp
		if err = d.dispatch(&jobs[done]); err != nil {
			err = fmt.Errorf("dispatch at offset %d: %w", at, err)
			break
		}
		at += int64(jobs[done].record.Size)
	}
	if done > 0 { // once for all: each ordered store waits for the memory that the records have touched
		d.records.Add(int64(done))
		d.storeMs.Store(jobs[done-1].record.StoreTimestamp)
		d.at.Store(at)
	}
	return done, err
}

// dispatched is the log offset below which the queues have everything, with the store time of
// the last record dispatched, or of an earlier one. Before skipEntries it claims nothing: the
// next start may have another rule, and skip none.
func (d *Dispatcher) Progress() consumequeue.Dispatched {
	d.mu.Lock()
	defer d.mu.Unlock()
	has := consumequeue.Dispatched{Offset: d.Offset(), StoreMs: d.storeMs.Load(), Deletions: d.deletions.Load()}
	if d.assigned != nil {
		has.Offset = min(has.Offset, d.log.Min())
	}
	return has
}

// complete is the log offset below which the queues have everything.
func (d *Dispatcher) Offset() int64 { return min(d.quarantine.complete.Load(), d.at.Load()) }

// indexed is the log offset below which the index has everything, and then the offset of its
// last record, -1 if it has none.
func (d *Dispatcher) Indexed() (below, last int64) {
	d.quarantine.mu.Lock() // meanwhile no pass begins, which may take files off the index
	defer d.quarantine.mu.Unlock()
	below = d.at.Load() // first: the index may grow
	if s := d.quarantine.all[indexKey]; s != nil {
		below = s.missingFrom
	}
	return below, d.index.EndPhysical()
}

// finish tries a last time to complete what was set aside, and returns ErrDispatchBehind
// unless the queues have the whole log, as far as it is confirmed. What the index lacks is
// added by the next Open.
func (d *Dispatcher) Finish() error {
	_, _ = d.queues.Sync(0, d.QuarantineAfterSync) // finds files that were cut
	d.mu.Lock()
	defer d.mu.Unlock()
	d.quarantine.passAt = time.Time{}
	for d.catchUp(time.Now()) > 0 {
	}
	at, end := d.Offset(), min(d.log.Committed(), d.confirmed.Load())
	if at >= end {
		return nil
	}
	d.read(d.batch, at, end)
	defer d.batch.view.Release()
	if d.batch.err == nil && d.batch.next == at { // confirmed up to within a message
		return nil
	}
	err := fmt.Errorf("%w: dispatched up to offset %d of %d", ErrBehind, at, end)
	for key, s := range d.quarantine.all {
		if key != indexKey {
			return errors.Join(err, s.reason)
		}
	}
	return err
}
