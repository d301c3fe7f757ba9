// Package dispatch builds the consume queues and the index from the commit log.
//
// A [Dispatcher] follows the end of the log. It adds each new record to the index, appends an entry
// to the record's consume queue and wakes the readers that wait for that queue.
//
// The dispatcher never passes a record that it could not write. It retries that record until the
// cause has ended. A corrupt queue stops it for good, and the next Open rebuilds the queue by
// dispatching from an earlier log offset.
//
// [Recover] creates the dispatcher while a store opens. A service loop then calls Step, and finally
// Finish. All other methods are safe for concurrent use.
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
	"commitlab/engine/internal/deleted"
	"commitlab/engine/internal/index"
	"commitlab/engine/internal/segment"
	"commitlab/engine/internal/service"
	"commitlab/engine/message"
	"commitlab/engine/mmap"
)

// notReplicated is the confirmed offset of a log without replication. It holds no record back.
const notReplicated = math.MaxInt64

// stepBytes limits how many bytes of the commit log one Step dispatches.
const stepBytes = 1 << 20

// RetryInterval is how soon the dispatcher returns to a record that had to wait, as for the deletion
// of its queue. Otherwise it sleeps until it is woken.
const RetryInterval = time.Millisecond

// ErrBehind reports that the consume queues or the index are missing records of the commit log.
var ErrBehind = errors.New("dispatch lags behind the commit log")

// A Config holds everything that a Dispatcher uses.
type Config struct {
	Log     *commitlog.Log
	Queues  *consumequeue.Table
	Index   *index.Set      // nil if the store has no index
	Deleted *deleted.Topics // their records go to no queue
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
	// OnDetached is called by DeleteTopic, once the queues of the topic have left the table.
	OnDetached func(topic string)
}

// A Dispatcher follows the commit log and writes each record to the index and to its consume queue.
// After recovery it is the only writer of both. It implements service.Service.
//
// Writing a record twice is harmless, because queues and the index recognize records that they
// already have.
type Dispatcher struct {
	batchReader // guarded by mu
	waiters     *Waiters
	waker       *service.Waker
	deleted     *deleted.Topics
	logger      *slog.Logger
	onArrived   func(topic message.Topic, id int32, offset int64) // may be nil
	onDetached  func(topic string)
	durableOnly bool // dispatch only flushed records
	extended    bool // queues have extension files
	// Every put reads these errors, so they lie among fields that rarely change.
	lastErr    atomic.Pointer[error] // of the last attempt to dispatch; nil if it succeeded
	corruption atomic.Pointer[error] // never cleared
	// recoveryEnd is the end of the log at Open. A queue entry that disagrees with an earlier record
	// is replaced, even if dispatch reaches that record only after Open has returned.
	recoveryEnd int64
	// queuedEndAtOpen is the log offset after the last record that any queue had before recovery.
	queuedEndAtOpen int64
	entriesPerFile  int64 // capacity of a consume queue file

	// mu is held while records are dispatched and while a topic's queues are detached, so that no
	// record is written to a deleted queue. Other goroutines never hold it during I/O.
	mu            sync.Mutex
	deletionFence *fence                                // guarded by mu; nil unless a deletion is being saved
	batch         *batch                                // guarded by mu; reused by each Step
	runEntries    [prefetchGroupSize]consumequeue.Entry // guarded by mu; reused by put

	// These count the records that were dispatched while the store was opening, and those that were
	// left undispatched. Neither changes afterward.
	recordsAtOpen, backlogAtOpen int64

	confirmedOffset atomic.Int64 // see Confirm

	// These fields are written with mu held and may be read without it.
	nextOffset  atomic.Int64 // log offset of the next record to dispatch
	lastStoreMs atomic.Int64 // store time of the last dispatched record
	recordCount atomic.Int64 // number of dispatched records
}

func newDispatcher(c Config) *Dispatcher {
	return &Dispatcher{
		batchReader: batchReader{
			log:       c.Log,
			queues:    c.Queues,
			index:     c.Index,
			indexTags: c.IndexTags,
			delays:    c.Delays,
			readAhead: new(segment.ReadAhead),
		},
		waiters:        c.Waiters,
		waker:          c.Waker,
		deleted:        c.Deleted,
		logger:         c.Logger,
		onArrived:      c.OnArrived,
		onDetached:     c.OnDetached,
		durableOnly:    c.DurableOnly,
		extended:       c.Extended,
		entriesPerFile: c.EntriesPerFile,
		batch:          newBatch(prefetchGroupSize),
	}
}

// Records returns the number of records dispatched so far, including those of Recover.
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
	d.waker.Wake()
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

// Step dispatches new records, up to about stepBytes of them. It returns their number, counting
// end-of-file padding or a skipped corrupt range as one record. After an error, the next call
// retries the same record.
func (d *Dispatcher) Step(time.Time) (records int, err error) {
	if !d.hasWork() {
		return 0, nil
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	end := d.dispatchableEnd()
	// Back-pressure normally lets a record wait only for moments. One that a failure or replication
	// holds up may come from the disk, and a changed tag or queue id would hide it from its readers.
	if d.Err() != nil || d.Confirmed() != notReplicated {
		d.verifyBelow = end
	}
	records, err = d.dispatchUpTo(end)
	if logStart := d.log.MinOffset(); d.nextOffset.Load() < logStart {
		// Retention has deleted records that only the index was missing; see CompleteBelow.
		d.nextOffset.Store(logStart)
		records, err = records+1, nil
	}
	if errors.Is(err, consumequeue.ErrDeleting) { // a delay, not a fault
		err = nil
	}
	d.setErr(err)
	return records, err
}

func (d *Dispatcher) hasWork() bool {
	return d.nextOffset.Load() < d.dispatchableEnd() && !d.FoundCorruption()
}

// dispatchUpTo dispatches about stepBytes of the records that end at or before the log offset
// limit, and returns their number. The caller holds mu.
func (d *Dispatcher) dispatchUpTo(limit int64) (records int, err error) {
	from := d.nextOffset.Load()
	stepEnd := min(limit, from+stepBytes)
	for at := from; at < stepEnd; at = d.nextOffset.Load() {
		d.read(d.batch, at, limit)
		if d.batch.incomplete() { // the next record extends past limit
			break
		}
		batchRecords, err := d.dispatchBatch(d.batch)
		records += batchRecords
		if err != nil {
			return records, err
		}
	}
	return records, nil
}

// Idle returns how long the dispatcher may sleep. It implements service.Options.Idle.
func (d *Dispatcher) Idle() time.Duration {
	if d.hasWork() {
		return 0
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
	// The index comes first, so that a message that is visible in its queue can also be found by key.
	indexed, err := d.indexGroup(jobs)
	for dispatched < indexed {
		n, queueErr := d.enqueueRun(jobs[dispatched:indexed])
		if queueErr != nil {
			err = queueErr
			break
		}
		for end := dispatched + n; dispatched < end; dispatched++ {
			offset += int64(jobs[dispatched].record.Size)
		}
	}
	if err != nil {
		err = fmt.Errorf("%w for the record at commit log offset %d: %w", errWrite, offset, err)
	}
	if dispatched > 0 { // once per group, because each atomic store waits for all earlier memory writes
		d.setErr(nil) // whoever sees the new offset must not see the old error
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
	return consumequeue.Dispatched{Offset: d.CompleteBelow(), StoreMs: d.lastStoreMs.Load()}
}

// CompleteBelow returns the log offset below which every record is in its consume queue. Retention
// may delete those records.
//
// It is ahead of NextOffset while only the index is being rebuilt. Otherwise that rebuild and
// retention would wait for each other on a full disk. After corruption it is 0, because the next
// Open needs the whole log.
func (d *Dispatcher) CompleteBelow() int64 {
	if d.FoundCorruption() {
		return 0
	}
	return max(d.nextOffset.Load(), d.queuedBelow)
}

// NextOffset returns the log offset of the next record to dispatch. It never decreases.
func (d *Dispatcher) NextOffset() int64 { return d.nextOffset.Load() }

// BacklogBytes returns the number of bytes that only wait for the dispatcher. That excludes
// unconfirmed records.
func (d *Dispatcher) BacklogBytes() int64 { return d.dispatchableEnd() - d.nextOffset.Load() }

// BlockedBefore reports whether the records below a log offset cannot all reach their queues until
// an error ends or replication confirms them.
func (d *Dispatcher) BlockedBefore(offset int64) bool {
	return d.confirmedOffset.Load() < offset || d.Err() != nil && d.CompleteBelow() < offset
}

// Indexed reports how much of the log is indexed. Every record below the log offset completeBelow
// is in the index. lastIndexed is the log offset of the last indexed record, or -1 if the index is
// empty.
func (d *Dispatcher) Indexed() (completeBelow, lastIndexed int64) {
	completeBelow = d.nextOffset.Load() // read before EndPhysical, because the index may grow
	return completeBelow, d.index.EndPhysical()
}

// Finish is called at shutdown and makes a last attempt to dispatch the remaining records. It
// returns the result of Err.
func (d *Dispatcher) Finish() error {
	// New records of a deleted topic cannot be dispatched until its old queue files are removed.
	for _, topic := range d.queues.Detached() {
		_ = d.queues.Remove(topic) // after a failure, the next Open removes the files
	}
	d.deleted.Finish()
	for {
		if records, err := d.Step(time.Now()); records == 0 || err != nil {
			return d.Err()
		}
	}
}
