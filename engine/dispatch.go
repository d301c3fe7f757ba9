package engine

import (
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"commitlab/engine/fsutil"
	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/storedir"
	"commitlab/engine/message"
	"commitlab/engine/mmap"
)

// dispatchStepBytes bounds how much of the log one Step dispatches.
const dispatchStepBytes = 1 << 20

// How often the dispatcher looks at the end of the log. Puts do not wake it: to wake a
// thread costs the waker tens of microseconds on a virtual machine. After a Step that
// dispatched something it looks again after dispatchNap, then after twice that, and so on
// up to dispatchInterval (see service.Options.Nap). So a message of a steady stream can be
// read about 0.1 ms after its put, and the first one after a pause within about 1 ms.
const (
	dispatchInterval = time.Millisecond
	dispatchNap      = 50 * time.Microsecond
)

// A dispatcher follows the log: it enters each record in the index, then in its
// consume queue, then notifies waiting readers. It is a service and, once Open is done, the only
// writer of queues and index.
//
// The watermark moves past a record when all three are done. A queue that cannot take
// it (a full disk, a damaged file) is set aside, and so is the index: see aside.go. They may
// get a record twice: both know what they have already.
type dispatcher struct {
	batchReader // guarded by mu
	waiters     *waiters
	readable    func(offset int64) // Options.Readable; may be nil
	durable     bool               // follow Flushed instead of Committed: readers see only what is on disk
	// repair is set while Open builds what is missing: a unit that differs from
	// the log is replaced then, and reported otherwise. What Open has to leave, since the
	// disk is full or it is not confirmed, Step does in the same way, up to repairEnd.
	repair    bool
	repairEnd int64 // log offset
	// assigned has the next offset of each queue, by the records that Open has found, if Open
	// builds only a part of what is missing; see skipEntries.
	assigned map[commitlog.QueueKey]commitlog.Span
	// mending is set while queues that were set aside are completed: a unit that differs
	// from the log is then replaced in its place.
	mending      bool
	unitsPerFile int64 // of a consume queue
	aside        *asides
	steps        *clockSteps

	// mu is held while records are dispatched, and while a topic is deleted: no record
	// of it is then on its way into a queue.
	mu      sync.Mutex
	deleted storedir.DeletedTopics // guarded by mu once services run
	unsaved bool                   // guarded by mu; the disk had no space for what Open added to deleted
	batch   *batch                 // guarded by mu; of Step

	confirmed atomic.Int64 // log offset; see Store.Confirm

	// Written under mu.
	at        atomic.Int64 // Dispatched: log offset below which everything is done
	storeMs   atomic.Int64 // store time of the last record dispatched
	messages  atomic.Int64 // records dispatched
	deletions atomic.Int64 // of topics, failed ones too
}

// Name implements service.Service.
func (d *dispatcher) Name() string { return "dispatch" }

// limit is the log offset up to which records may be dispatched.
func (d *dispatcher) limit() int64 {
	if d.durable {
		return min(d.log.Flushed(), d.confirmed.Load())
	}
	return min(d.log.Committed(), d.confirmed.Load())
}

// Confirm lets readers find all messages that end at or before a log offset, usually the End of
// a PutResult. It has an effect only with the option Replicated, and a lower offset than before
// changes nothing. The checkpoint saves the offset for the next Open, every second and at Close.
//
// An offset past the end of the log would confirm messages that have not been put yet. It fails
// with ErrInvalidArgument and confirms nothing. After Close the error is ErrClosing.
func (s *Store) Confirm(offset int64) error {
	end := s.log.Appended()
	switch {
	case s.isClosing():
		return fmt.Errorf("confirm offset %d: %w", offset, ErrClosing)
	case offset > end:
		return fmt.Errorf("confirm offset %d: %w: the log ends at %d", offset, ErrInvalidArgument, end)
	case s.dispatch == nil:
		return nil
	}
	confirmed := &s.dispatch.confirmed
	for old := confirmed.Load(); offset > old && !confirmed.CompareAndSwap(old, offset); {
		old = confirmed.Load()
	}
	return nil
}

// Step dispatches records until dispatchStepBytes are done, or all that may be
// dispatched, and returns the number of records; a skipped range, or the rest of a file,
// counts as one.
func (d *dispatcher) Step(now time.Time) (worked int, err error) {
	from, limit := d.at.Load(), d.limit()
	if from >= limit && d.aside.count.Load() == 0 && !d.repair {
		return 0, nil
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	defer func() { worked += d.catchUp(now) }()
	if d.endRepair(); d.repair { // before skipEntries a later message would get the place of an earlier one
		limit = min(limit, d.repairEnd)
	}
	for at := from; at < min(limit, from+dispatchStepBytes); at = d.at.Load() {
		d.read(d.batch, at, limit)
		if d.batch.err == nil && d.batch.next == at {
			break
		}
		done, err := d.store(d.batch)
		if worked += done; d.readable != nil && done > 0 {
			d.readable(d.complete())
		}
		if err != nil {
			return worked, err
		}
	}
	return worked, nil
}

// endRepair ends repair, once all is dispatched that the log had when Open began. A queue that
// cannot be moved on then is set aside. The caller holds mu, or is Open.
func (d *dispatcher) endRepair() {
	if !d.repair || d.at.Load() < d.repairEnd {
		return
	}
	for key, span := range d.assigned {
		if err := d.skipEntries(key, span); err != nil {
			d.aside.add(key, d.log.Min(), fmt.Errorf("skip units: %w", err))
		}
	}
	d.queuesFrom, d.repair, d.assigned = 0, false, nil
}

// skipEntries moves a queue that did not get all units of the log on to the next queue
// offset that the log has assigned: the messages between are not found by queue any
// more, and the next one has its place. A deleted topic that nothing was put to since has
// no queues, and lacks none. What is set aside gets its units from the log.
func (d *dispatcher) skipEntries(key commitlog.QueueKey, span commitlog.Span) error {
	if d.aside.all[key] != nil || span.To <= d.deleted[key.Topic].BeforeIn(key.ID) {
		return nil
	}
	next := span.Next
	q, err := d.queues.GetOrCreate(key.Topic, key.ID)
	if err != nil {
		return err
	}
	if q.Max() < next {
		d.aside.logger.Warn("consume queue lacks messages that are in the log, and skips them; with recoverFrom durable or first they would have been added",
			"topic", key.Topic, "queue", key.ID, "from", q.Max(), "to", next)
	}
	for before := q.Max(); q.Max() < next && err == nil; {
		if q.MaxPhysical() > 0 {
			err = q.Skip(min(next, q.Max()+d.unitsPerFile))
		} else if err = q.Reset(next); err != nil {
			_ = q.Reset(before) // without units it loses none if this fails, too
		}
	}
	return err
}

// store dispatches a batch, releases its view and returns how many of its records are
// done. Then it returns why the batch ends, if that is an error.
func (d *dispatcher) store(b *batch) (done int, err error) {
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
func (d *dispatcher) prefetch(jobs []job) {
	if d.index == nil {
		return
	}
	for i := range jobs {
		d.index.Prefetch(&jobs[i].entry)
	}
}

// dispatchAll dispatches the records that are next, then moves the watermark past them,
// and returns how many that were.
func (d *dispatcher) dispatchAll(jobs []job) (done int, err error) {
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
		d.messages.Add(int64(done))
		d.storeMs.Store(jobs[done-1].record.StoreTimestamp)
		d.at.Store(at)
	}
	return done, err
}

func (d *dispatcher) dispatch(job *job) error {
	rec := &job.record
	// The index comes first, so that a message that a reader sees in its queue is also found by key.
	if d.index != nil && !d.aside.has(nil, theIndex.ID) {
		if err := d.index.Add(&job.entry); err != nil {
			d.aside.add(theIndex, rec.PhysicalOffset, err)
		}
	}
	queued := job.queued && !d.isDeleted(rec)
	if queued && d.aside.has(rec.Topic, rec.QueueID) {
		d.aside.missed.Add(1)
		queued = false
	}
	if queued {
		if err := d.enqueue(job); err != nil {
			if d.repair && fsutil.IsDiskFull(err) { // it would be so with all queues
				return err
			}
			d.aside.add(commitlog.QueueKey{Topic: string(rec.Topic), ID: rec.QueueID}, rec.PhysicalOffset, err)
			queued = false
		}
	}
	if job.light {
		if err := d.dispatchLight(job); err != nil {
			return err
		}
	}
	if queued {
		d.waiters.notify(rec.Topic, rec.QueueID)
	}
	return nil
}

// dispatchLight puts the unit of a record into the light queues that the record names.
func (d *dispatcher) dispatchLight(job *job) error {
	for place := range job.record.LightPlaces() {
		if d.aside.has(place.Topic, place.QueueID) {
			continue
		}
		if err := d.enqueueLight(job, place); err != nil {
			if d.repair && fsutil.IsDiskFull(err) {
				return err
			}
			d.aside.add(commitlog.QueueKey{Topic: string(place.Topic), ID: place.QueueID}, job.record.PhysicalOffset, err)
		}
	}
	return nil
}

// enqueueLight puts the unit of a record into one light queue.
//
// Its place there is the queue offset that the record has for it. But RocketMQ has given
// offsets to messages that got no unit, and then put the next unit at the end of the queue,
// before its offset. So the unit of a record may stand elsewhere already, and a new one always
// goes to the end, unless it is the first, or mending finds the place of its own empty.
func (d *dispatcher) enqueueLight(job *job, place message.Place) (err error) {
	light := *job
	light.extended = false
	light.record.Topic, light.record.QueueID, light.record.QueueOffset = place.Topic, place.QueueID, place.QueueOffset
	if d.isDeleted(&light.record) {
		return nil
	}
	if light.queue, err = d.queues.GetOrCreate(string(place.Topic), place.QueueID); err != nil {
		return err
	}
	have, ok := light.queue.Read(place.QueueOffset)
	lost := d.mending && !ok && place.QueueOffset < light.queue.Max()
	switch end := light.queue.MaxPhysical(); {
	case end > 0 && job.unit.End() > end:
		light.record.QueueOffset = light.queue.Max()
	case end > 0 && !lost && !(ok && have.PhysicalOffset == job.unit.PhysicalOffset):
		return nil
	}
	if err := d.enqueue(&light); err != nil {
		return err
	}
	d.waiters.notify(place.Topic, place.QueueID)
	return nil
}

// dispatched is the log offset below which the queues have everything, with the store time of
// the last record dispatched, or of an earlier one. Before skipEntries it claims nothing: the
// next start may have another rule, and skip none.
func (d *dispatcher) dispatched() consumequeue.Dispatched {
	d.mu.Lock()
	defer d.mu.Unlock()
	has := consumequeue.Dispatched{Offset: d.complete(), StoreMs: d.storeMs.Load(), Deletions: d.deletions.Load()}
	if d.assigned != nil {
		has.Offset = min(has.Offset, d.log.Min())
	}
	return has
}

// isDeleted reports whether a record was there before its topic was deleted.
func (d *dispatcher) isDeleted(rec *message.Record) bool {
	if len(d.deleted) == 0 {
		return false
	}
	return rec.PhysicalOffset < d.deleted[string(rec.Topic)].BeforeIn(rec.QueueID)
}

// enqueue puts the unit of a record into its queue, which is created if need be.
func (d *dispatcher) enqueue(job *job) (err error) {
	rec := &job.record
	for {
		if job.queue == nil {
			if job.queue, err = d.queues.GetOrCreate(string(rec.Topic), rec.QueueID); err != nil {
				return err
			}
		}
		if job.extended {
			err = job.queue.PutExtended(rec.QueueOffset, job.unit, rec.StoreTimestamp)
		} else {
			err = job.queue.Put(rec.QueueOffset, job.unit)
		}
		if err == nil {
			return nil
		}
		if err = d.mend(job, err); err != nil {
			return err
		}
	}
}

// mend deals with what a queue refused. It returns nil if the Put should be
// tried again.
func (d *dispatcher) mend(job *job, refused error) error {
	rec, queue := &job.record, job.queue
	var conflict *consumequeue.ConflictError
	var gap *consumequeue.GapError
	switch {
	case errors.Is(refused, consumequeue.ErrClosed) && !d.repair: // the topic was deleted since
		d.known.DropTopic(string(rec.Topic))
		job.queue = nil
		return nil
	case errors.As(refused, &conflict) && (d.repair || d.mending):
		if job.has(conflict.Have) {
			job.unit = conflict.Have
			return nil
		}
		// Where only the tags code is wrong the units behind stay: they have times of delivery
		// that the log does not hold.
		if have := conflict.Have; d.mending || have.PhysicalOffset == job.unit.PhysicalOffset && have.Size == job.unit.Size {
			return queue.Replace(rec.QueueOffset, job.unit)
		}
		return queue.CutAt(rec.QueueOffset)
	case errors.As(refused, &gap) && (d.repair || d.mending):
		// Records between are not in the log any more, or were cut out of it. If
		// none of the queue's own is there either, it starts anew.
		if queue.MaxPhysical() <= d.log.Min() {
			return queue.Reset(rec.QueueOffset)
		}
		return queue.Skip(min(rec.QueueOffset, queue.Max()+d.unitsPerFile))
	}
	return refused
}

// has reports whether a unit of the job's queue is that of the record. A delayed message keeps
// the time in its unit when the table of delays changes.
func (j *job) has(u consumequeue.Entry) bool {
	code := u.TagsCode
	if ext, ok := j.queue.Extended(code); ok && ext.StoreTimestampMs == j.record.StoreTimestamp {
		code = ext.TagsCode
	}
	return u.PhysicalOffset == j.unit.PhysicalOffset && u.Size == j.unit.Size && j.record.IsTagsCode(code)
}
