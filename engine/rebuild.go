package engine

import (
	"errors"
	"fmt"
	"math"
	"sync"

	"commitlab/engine/fsutil"
	"commitlab/engine/internal/recovery"
	"commitlab/engine/mmap"
)

// derive completes queues and index from the settled log and prepares the delivery of delayed
// messages, before there are readers.
func (o *opener) derive() error {
	s, d := o.store, o.store.dispatch
	if d == nil {
		return nil
	}
	if err := d.cutDeletions(o.end.Offset, s.dir); err != nil {
		return err
	}
	if err := d.finishDeletions(); err != nil {
		return err
	}
	if err := o.rebuild(); err != nil {
		return fmt.Errorf("dispatch the log from offset %d: %w", s.recovery.DispatchOffset, err)
	}
	if err := s.queues.CorrectMin(s.log.Min()); err != nil { // the cleaner tries again
		s.opt.Logger.Warn("the first offset of a consume queue could not be corrected; until the next cleaning it seems to have messages that are deleted", "err", err)
	}
	if o.start.Queues <= s.log.Min() { // every entry that the log can supply has been rebuilt
		d.mendHoles(len(s.log.Skipped()) > 0)
	}
	s.resumeQueueOffsets()
	if d.complete() < s.log.Committed() { // the queues do not have the last offsets yet
		o.raiseQueueOffsets()
		if err := o.raiseLightOffsets(); err != nil {
			return err
		}
	}
	s.delivery = newDelivery(s, o.delays, o.deliveries.Sources(o.end))
	s.warnDelayed()
	return nil
}

// raiseQueueOffsets lets the log assign only queue offsets behind those of its records.
func (o *opener) raiseQueueOffsets() {
	for key, span := range o.end.Queues {
		o.store.log.RaiseQueueOffset(key.Topic, key.ID, span.Next)
	}
}

// raiseLightOffsets does the same for light queues, which the scan has left out, from the
// records that are not dispatched yet. It counts these records.
func (o *opener) raiseLightOffsets() (err error) {
	defer mmap.Recover(&err, mmap.GuardFaults())
	s, d := o.store, o.store.dispatch
	for at := d.complete(); at < d.repairEnd; at = d.batch.next {
		d.read(d.batch, at, d.repairEnd)
		for i := range d.batch.jobs {
			job := &d.batch.jobs[i]
			if job.record.PhysicalOffset >= d.at.Load() {
				s.undispatched++
			}
			if job.light {
				for place := range job.record.LightPlaces() {
					s.log.RaiseQueueOffset(string(place.Topic), place.QueueID, place.QueueOffset+1)
				}
			}
		}
		d.batch.view.Release()
		if d.batch.next == at {
			return d.batch.err
		}
	}
	return nil
}

// rebuild dispatches what queues and index may lack, up to the log end. All of it counts
// as durable. What finds no space on a full disk, or is not confirmed, it leaves to the
// dispatcher, with repair set.
func (o *opener) rebuild() error {
	s, d := o.store, o.store.dispatch
	end := s.log.Committed()
	from := recovery.Clamp(s.log.Min(), o.start.Dispatch, end)
	d.at.Store(from)
	if from == o.saved.Positions.QueuesDurable { // the next record may be a clock step
		d.storeMs.Store(o.saved.ConsumeQueueMs)
	}
	d.queuesFrom, d.repair, d.repairEnd = o.start.Queues, true, end
	if o.start.Partial {
		d.assigned = o.end.Queues
	}
	d.confirmed.Store(math.MaxInt64)
	if s.opt.Replicated {
		d.confirmed.Store(recovery.Clamp(s.log.Min(), o.saved.ConfirmOffset, end))
	}
	s.recovery.DispatchOffset = from
	o.meter.Begin("dispatch", 0, end-from)
	if s.index != nil {
		s.index.BeginBuild()
		d.indexFrom = s.index.EndPhysical()
	}
	r := rebuild{dispatch: d, end: min(end, d.confirmed.Load()), progress: o.dispatched}
	err := r.run(s.opt.RecoveryWorkers > 1)
	if s.opt.Replicated && errors.Is(err, errNoRecord) { // confirmed up to within a message, which waits
		err = nil
	}
	d.endRepair()
	if fsutil.IsDiskFull(err) {
		s.opt.Logger.Warn("queues and index lack messages until the disk has space", "from", d.at.Load(), "to", end, "err", err)
	} else if err != nil {
		return err
	}
	if s.index != nil {
		if err := s.index.EndBuild(); err != nil {
			d.aside.add(theIndex, end, err)
		}
	}
	_, took := o.meter.End()
	s.recovery.RecordsDispatched, s.recovery.DispatchNs = d.messages.Load(), took.Nanoseconds()
	return nil
}

// dispatched counts bytes of the log as rebuilt. It fails if a repair has been canceled.
func (o *opener) dispatched(bytes int64) error {
	if o.meter.Add(bytes, false); o.store.isStaged() {
		return o.store.offline.ctx.Err()
	}
	return nil
}

// resumeQueueOffsets sets the queue offsets that the log assigns next: the end of each
// queue, and the end of a deleted topic unless something was put to it since.
//
// Note: the records of the log do not have them. RocketMQ assigns the offsets of a topic
// that it has deleted from 0 again, and the older records, with higher ones, may still be
// there. No queue takes a unit that leaves a gap behind the last one.
func (s *Store) resumeQueueOffsets() {
	for _, e := range s.queues.All() {
		s.log.RaiseQueueOffset(e.Topic, e.ID, e.Max())
	}
	for topic, deletion := range s.dispatch.deleted {
		for id, next := range deletion.Next {
			if q := s.queues.Get(topic, id); q == nil || q.MaxPhysical() == 0 {
				s.log.RaiseQueueOffset(topic, id, next)
			}
		}
	}
}

// A rebuild dispatches the log up to its end, before there are readers and writers.
// Reading is half of the work, so another goroutine does that some batches ahead:
//
//	log ─► read: decode, hash, find queues ─► full ─► store: units, index items
//	       ▲                                          │
//	       └────────────────── free ◄─────────────────┘
//
// What is stored, and in which order, is the same as with Step.
type rebuild struct {
	dispatch *dispatcher // its batchReader belongs to the goroutine that reads
	end      int64       // log offset
	// progress is called, by the caller of run, with how many bytes of the log are done. Its
	// error ends the rebuild.
	progress func(bytes int64) error

	full, free chan *batch // have room for all batches
	quit       chan struct{}
}

const (
	rebuildBatches = 4
	rebuildRecords = 128 // of a batch
)

// run dispatches from the watermark to the end, with or without a goroutine that
// reads ahead.
func (r *rebuild) run(ahead bool) error {
	d := r.dispatch
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.at.Load() >= r.end {
		return nil
	}
	if ahead {
		return r.overlap()
	}
	for b := newBatch(rebuildRecords); d.at.Load() < r.end; {
		r.read(b, d.at.Load())
		if err := r.store(b); err != nil {
			return err
		}
	}
	return nil
}

// overlap stores what another goroutine reads.
func (r *rebuild) overlap() (err error) {
	r.full, r.free, r.quit = make(chan *batch, rebuildBatches), make(chan *batch, rebuildBatches), make(chan struct{})
	for range rebuildBatches {
		r.free <- newBatch(rebuildRecords)
	}
	from := r.dispatch.at.Load()
	var reader sync.WaitGroup
	reader.Go(func() { r.readAll(from) })
	for b := range r.full {
		if err != nil {
			b.view.Release()
			continue
		}
		if err = r.store(b); err != nil {
			close(r.quit)
		}
		r.free <- b
	}
	reader.Wait()
	return err
}

// readAll reads batches from a log offset on, until the end or quit.
func (r *rebuild) readAll(from int64) {
	defer close(r.full)
	for from < r.end {
		select {
		case <-r.quit:
			return
		case b := <-r.free:
			r.read(b, from)
			next, failed := b.next, b.err != nil
			r.full <- b
			if failed {
				return
			}
			from = next
		}
	}
}

// read reads a batch. Recovery has found records up to the end, so there is one.
func (r *rebuild) read(b *batch, from int64) {
	r.dispatch.read(b, from, r.end)
	if b.err == nil && b.next == from {
		b.err = errNoRecord
	}
}

// store dispatches a batch.
func (r *rebuild) store(b *batch) error {
	_, err := r.dispatch.store(b)
	if err == nil {
		err = r.progress(b.next - b.from)
	}
	return err
}
