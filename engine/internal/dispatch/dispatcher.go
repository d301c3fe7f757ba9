// Package dispatch builds the consume queues and the index from the commit log.
//
// A [Dispatcher] follows the end of the log. It adds each new record to the index, appends an entry
// to the record's consume queue and wakes the readers that wait for that queue.
//
// If a queue or the index cannot be written, because the disk is full or a file is corrupt, the
// dispatcher quarantines it and continues with all the others. Once a second, a repair pass
// repairs everything in quarantine and replays the records that it missed:
//
//	dispatch ─ error ─► quarantined ─► repair, replay the log ─┬─► released from quarantine
//	                         ▲                                 │
//	                         └─── error: retry in one second ──┘
//
// Each Step does only a bounded part of a pass, so a long queue does not hold up the others.
//
// The dispatcher also keeps the list of deleted topics in the store directory. Their records must
// not return to their queues.
//
// While a store opens, it calls [New], [Dispatcher.RecoverDeletions], [Dispatcher.Rebuild] and
// [Dispatcher.Resume], in that order and before any other goroutine uses the dispatcher. A service
// loop then calls Step, and finally Finish. All other methods are safe for concurrent use.
package dispatch

import (
	"errors"
	"fmt"
	"log/slog"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/index"
	"commitlab/engine/internal/segment"
	"commitlab/engine/internal/service"
	"commitlab/engine/internal/storedir"
	"commitlab/engine/message"
	"commitlab/engine/mmap"
)

// notReplicated is the confirmed offset of a log without replication. It holds no record back.
const notReplicated = math.MaxInt64

// stepBytes limits how many bytes of the commit log one Step dispatches.
const stepBytes = 1 << 20

// Interval and Nap control how the dispatcher polls the end of the log during a stream of puts.
// They do not wake it then, because waking a thread costs the caller tens of microseconds on a
// virtual machine. After a Step that found work, the dispatcher sleeps for Nap, then for twice as
// long, and so on up to Interval. It then sleeps until the next put wakes it.
const (
	Interval = time.Millisecond
	Nap      = 50 * time.Microsecond
)

// ErrBehind reports that the consume queues or the index are missing records of the commit log.
var ErrBehind = errors.New("dispatch lags behind the commit log")

// A Config holds everything that a Dispatcher uses.
type Config struct {
	Dir     storedir.Layout // where deleted topics are saved
	Log     *commitlog.Log
	Queues  *consumequeue.Table
	Index   *index.Set // nil if the store has no index
	Waiters *Waiters
	Waker   *service.Waker // of the loop that calls Step
	Logger  *slog.Logger

	IndexTags      bool  // index a message's tags as well as its keys
	Extended       bool  // write an extension entry with each queue entry
	EntriesPerFile int64 // capacity of a consume queue file
	// DurableOnly holds records back until they are flushed, so that readers never see a message
	// that a power failure could remove.
	DurableOnly bool
	// Delays holds the delay of each level, from which the delivery time of a delayed message is
	// computed.
	Delays message.DelayLevels
	// OnArrived, if not nil, is called after an entry has been added to a consume queue.
	OnArrived func(topic message.Topic, id int32, offset int64)
}

// A Dispatcher follows the commit log and writes each record to the index and to its consume queue.
// After recovery it is the only writer of both. It implements service.Service.
//
// The dispatch offset advances past a record once the record has been written, or once the queue or
// index that failed has been quarantined. Writing a record twice is harmless, because queues and
// the index recognize records that they already have.
type Dispatcher struct {
	batchReader // guarded by mu
	waiters     *Waiters
	waker       *service.Waker
	dir         storedir.Layout
	logger      *slog.Logger
	onArrived   func(topic message.Topic, id int32, offset int64) // may be nil
	durableOnly bool                                              // dispatch only flushed records
	// failure is the result of Failure. Every put reads it, so it lies among fields that rarely
	// change.
	failure atomic.Pointer[error]
	// recovering is true while the queues are being rebuilt after a restart. In this mode, a queue
	// entry that disagrees with the log is replaced instead of causing an error. The mode lasts
	// until dispatch reaches recoveryEnd, which may be after Open has returned.
	recovering  bool
	recoveryEnd int64 // log offset; constant after Open
	// queuedEndAtOpen is the log offset after the last record that any queue had before recovery.
	queuedEndAtOpen int64
	// replaying is true while the log is being replayed into quarantined queues. In this mode, a
	// queue entry that disagrees with the log is overwritten, and the entries after it are kept.
	replaying      bool
	entriesPerFile int64 // capacity of a consume queue file
	quarantine     *quarantine

	// deletedMu keeps deletedTopics unchanged without stopping dispatch. After recovery, changing
	// that list needs deletedMu and then mu, and reading it needs either.
	deletedMu sync.Mutex

	// mu is held while records are dispatched and while a topic's queues are detached, so that no
	// record is written to a deleted queue. Other goroutines never hold it during I/O.
	mu               sync.Mutex
	deletedTopics    storedir.DeletedTopics // see deletedMu
	deletionsUnsaved bool                   // guarded like deletedTopics
	deletionFence    *fence                 // guarded by mu; nil unless a deletion is being saved
	batch            *batch                 // guarded by mu; reused by each Step

	// These count the records that were dispatched while the store was opening, and those that were
	// left undispatched. Neither changes afterward.
	recordsAtOpen, backlogAtOpen int64

	confirmedOffset atomic.Int64 // see Confirm

	// These fields are written with mu held and may be read without it.
	nextOffset    atomic.Int64 // log offset of the next record to dispatch
	lastStoreMs   atomic.Int64 // store time of the last dispatched record
	recordCount   atomic.Int64 // number of dispatched records
	deletionCount atomic.Int64 // number of topic deletions, including failed ones
}

// New returns a dispatcher and loads its saved state, without changing any file.
func New(c Config) (d *Dispatcher, err error) {
	d = &Dispatcher{
		batchReader: batchReader{
			log:       c.Log,
			queues:    c.Queues,
			index:     c.Index,
			indexTags: c.IndexTags,
			extended:  c.Extended,
			delays:    c.Delays,
			readAhead: new(segment.ReadAhead),
		},
		waiters:         c.Waiters,
		waker:           c.Waker,
		dir:             c.Dir,
		logger:          c.Logger,
		onArrived:       c.OnArrived,
		durableOnly:     c.DurableOnly,
		queuedEndAtOpen: c.Queues.MaxPhysical(),
		entriesPerFile:  c.EntriesPerFile,
		quarantine:      newQuarantine(c.Logger, c.Waker),
		batch:           newBatch(prefetchGroupSize),
	}
	if d.deletedTopics, err = c.Dir.LoadDeletedTopics(); err != nil {
		return nil, err
	}
	return d, nil
}

// Records returns the number of records dispatched so far, including those of Rebuild.
func (d *Dispatcher) Records() int64 { return d.recordCount.Load() }

// Confirm allows records to be dispatched up to the given log offset. A replicated store uses it to
// hide records until they are replicated. An offset lower than an earlier one is ignored.
func (d *Dispatcher) Confirm(offset int64) {
	for {
		old := d.confirmedOffset.Load()
		if offset <= old || d.confirmedOffset.CompareAndSwap(old, offset) {
			break
		}
	}
	d.waker.WakeIfIdle()
}

// Confirmed returns the log offset up to which replication allows records to be dispatched. It
// returns math.MaxInt64 if the log is not replicated.
func (d *Dispatcher) Confirmed() int64 { return d.confirmedOffset.Load() }

// Name implements service.Service.
func (d *Dispatcher) Name() string { return "dispatch" }

// dispatchableEnd returns the log offset up to which records may be dispatched.
func (d *Dispatcher) dispatchableEnd() int64 {
	if d.durableOnly {
		return min(d.log.Flushed(), d.confirmedOffset.Load())
	}
	return min(d.log.Committed(), d.confirmedOffset.Load())
}

// Step dispatches new records, up to about stepBytes of them. It then continues the repair of any
// quarantined queues. It returns the number of records processed, counting end-of-file padding or a
// skipped corrupt range as one record.
func (d *Dispatcher) Step(now time.Time) (records int, err error) {
	from, limit := d.nextOffset.Load(), d.dispatchableEnd()
	if from >= limit && d.quarantine.memberCount.Load() == 0 && !d.recovering {
		return 0, nil
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	records, err = d.dispatchRange(from, limit)
	records += d.repairStep(now)
	return records, err
}

// dispatchRange dispatches about stepBytes from the start of the log range [from, limit), and
// returns the number of records. After each batch, it updates the error that [Dispatcher.Failure]
// reports. The caller holds mu.
func (d *Dispatcher) dispatchRange(from, limit int64) (records int, err error) {
	d.endRecoveryIfDone()
	// Recovery mode replaces queue entries that disagree with the log. It is only meant for the
	// records that existed at Open, so newer records wait until the mode has ended.
	if d.recovering {
		limit = min(limit, d.recoveryEnd)
	}
	stepEnd := min(limit, from+stepBytes)
	for at := from; at < stepEnd; at = d.nextOffset.Load() {
		d.read(d.batch, at, limit)
		if d.batch.incomplete() {
			d.updateFailure(nil) // not a failure: the next record only extends past limit
			break
		}
		batchRecords, err := d.dispatchBatch(d.batch)
		d.updateFailure(err)
		records += batchRecords
		if err != nil {
			return records, err
		}
	}
	return records, nil
}

// Idle returns how long the dispatcher may sleep: not at all while it has records to dispatch or is
// recovering, until the next repair attempt if anything is quarantined, and otherwise until it is
// woken. It implements service.Options.Idle.
func (d *Dispatcher) Idle() time.Duration {
	d.mu.Lock()
	defer d.mu.Unlock()
	switch {
	case d.nextOffset.Load() < d.dispatchableEnd() || d.recovering:
		return 0
	case len(d.quarantine.members) > 0:
		return d.quarantine.untilNextPass(time.Now())
	}
	return service.Forever
}

// dispatchBatch dispatches the records of a batch and then releases the batch's mapped bytes. It
// returns the number of records dispatched, and any error from reading or dispatching them. A batch
// of only padding or skipped corrupt data counts as one record.
func (d *Dispatcher) dispatchBatch(b *batch) (records int, err error) {
	defer b.view.Release()
	defer mmap.Recover(&err, mmap.GuardFaults())
	// While one group of records is written, the CPU loads the index slots of the next group.
	d.prefetchSlots(b.jobs[:min(prefetchGroupSize, len(b.jobs))])
	for from := 0; from < len(b.jobs); from += prefetchGroupSize {
		to := min(from+prefetchGroupSize, len(b.jobs))
		nextGroupEnd := min(to+prefetchGroupSize, len(b.jobs))
		d.prefetchSlots(b.jobs[to:nextGroupEnd])
		n, err := d.dispatchGroup(b.jobs[from:to])
		records += n
		if err != nil {
			return records, err
		}
	}
	if b.err != nil {
		return records, fmt.Errorf("dispatch the record at commit log offset %d: %w", b.next, b.err)
	}
	d.nextOffset.Store(b.next)
	return max(records, 1), nil
}

// prefetchSlots prefetches the index slots that the jobs will update.
func (d *Dispatcher) prefetchSlots(jobs []job) {
	if d.index == nil {
		return
	}
	for i := range jobs {
		d.index.Prefetch(&jobs[i].keys)
	}
}

// dispatchGroup dispatches consecutive records, advances the dispatch offset past them and returns
// their number.
func (d *Dispatcher) dispatchGroup(jobs []job) (dispatched int, err error) {
	offset := d.nextOffset.Load()
	for ; dispatched < len(jobs); dispatched++ {
		job := &jobs[dispatched]
		if err = d.dispatch(job); err != nil {
			err = fmt.Errorf("dispatch the record at commit log offset %d: %w", offset, err)
			break
		}
		offset += int64(job.record.Size)
	}
	if dispatched > 0 { // once per group, because each atomic store waits for all earlier memory writes
		d.recordCount.Add(int64(dispatched))
		d.lastStoreMs.Store(jobs[dispatched-1].record.StoreTimestamp)
		d.nextOffset.Store(offset)
	}
	return dispatched, err
}

// Progress returns the log offset below which the consume queues are complete, and a store time no
// later than that of the last dispatched record.
func (d *Dispatcher) Progress() consumequeue.Dispatched {
	d.mu.Lock()
	defer d.mu.Unlock()
	return consumequeue.Dispatched{
		Offset:    d.CompleteBelow(),
		StoreMs:   d.lastStoreMs.Load(),
		Deletions: d.deletionCount.Load(),
	}
}

// CompleteBelow returns the log offset below which every record is in its consume queue.
func (d *Dispatcher) CompleteBelow() int64 {
	// The dispatcher quarantines a queue before it advances nextOffset. Reading in the opposite
	// order ensures that a quarantine below next is seen.
	next := d.nextOffset.Load()
	return min(next, d.quarantine.completeBelow.Load())
}

// NextOffset returns the log offset of the next record to dispatch. It can be beyond CompleteBelow
// while a queue is quarantined.
func (d *Dispatcher) NextOffset() int64 { return d.nextOffset.Load() }

// BacklogBytes returns the number of bytes that only wait for the dispatcher. That excludes
// unconfirmed records, and those that a quarantined queue or index is missing.
func (d *Dispatcher) BacklogBytes() int64 { return d.dispatchableEnd() - d.nextOffset.Load() }

// BlockedBefore reports whether the records below a log offset cannot all be dispatched until a
// queue is repaired or replication confirms them.
func (d *Dispatcher) BlockedBefore(offset int64) bool {
	return min(d.quarantine.completeBelow.Load(), d.confirmedOffset.Load()) < offset
}

// Indexed reports how much of the log is indexed. Every record below the log offset completeBelow
// is in the index. lastIndexed is the log offset of the last indexed record, or -1 if the index is
// empty.
func (d *Dispatcher) Indexed() (completeBelow, lastIndexed int64) {
	// The lock keeps a repair from deleting index files between the reads of the two results.
	d.quarantine.mu.Lock()
	defer d.quarantine.mu.Unlock()
	completeBelow = d.nextOffset.Load() // read before EndPhysical, because the index may grow
	if m := d.quarantine.members[indexMemberKey]; m != nil {
		completeBelow = m.missingFrom // the index is quarantined
	}
	return completeBelow, d.index.EndPhysical()
}

// Finish is called at shutdown and makes a last attempt to repair the quarantined queues and index.
// It returns an error wrapping ErrBehind if a record that should be readable is still not in its
// queue. An incomplete index is not an error, because the next Open adds the missing keys.
func (d *Dispatcher) Finish() error {
	// Finish deleting topics. New records of a deleted topic cannot be dispatched until its old
	// queue files are removed.
	for _, topic := range d.queues.Detached() {
		_ = d.RemoveQueues(topic) // after a failure, the next Open removes the files
	}
	// This sync only serves to quarantine queues with truncated files, so its result is ignored.
	_, _ = d.queues.Sync(consumequeue.Everything, d.QuarantineAfterSync)
	d.mu.Lock()
	defer d.mu.Unlock()
	d.quarantine.retryNow()
	for d.repairStep(time.Now()) > 0 { // run one repair attempt to its end
	}
	if err := d.Failure(); err != nil {
		return err
	}
	return d.checkQueuesComplete()
}

// checkQueuesComplete returns an error wrapping ErrBehind if a record of the log is not in its
// queue. It ignores records that replication has not confirmed. The caller holds mu.
func (d *Dispatcher) checkQueuesComplete() error {
	completeBelow := d.CompleteBelow()
	confirmedEnd := min(d.log.Committed(), d.confirmedOffset.Load())
	if completeBelow >= confirmedEnd {
		return nil
	}
	// confirmedEnd may lie inside the next record. A partly confirmed record needs no entry yet.
	d.read(d.batch, completeBelow, confirmedEnd)
	defer d.batch.view.Release()
	if d.batch.incomplete() {
		return nil
	}
	err := fmt.Errorf("%w: the consume queues are complete up to commit log offset %d, but should reach offset %d",
		ErrBehind, completeBelow, confirmedEnd)
	for key, m := range d.quarantine.members { // add the error of any one quarantined queue
		if key != indexMemberKey {
			return errors.Join(err, m.reason)
		}
	}
	return err
}
