package dispatch

import (
	"errors"
	"fmt"
	"math"
	"sync"

	"commitlab/engine/fsutil"
	"commitlab/engine/internal/commitlog"
)

// A Plan tells Rebuild which part of the log to dispatch. All offsets are log offsets.
type Plan struct {
	From       int64 // first record to dispatch
	QueuesFrom int64 // earlier records are already in their queues and go only to the index
	// StoreMs is the store time of the record before From, or 0 if it is unknown. It shows whether
	// the first record is a clock step.
	StoreMs int64
	// Assigned, if not nil, means that the rebuild covers only part of what the queues are missing.
	// It holds the next queue offsets according to the log. Each queue skips ahead to its offset.
	Assigned map[commitlog.QueueKey]commitlog.Span
	// Replicated limits dispatch to the records that end at or before Confirmed.
	Replicated bool
	Confirmed  int64
	// ReadAhead reads the log in a second goroutine.
	ReadAhead bool
	// Progress is called with the size in bytes of each finished batch. An error stops the rebuild.
	Progress func(bytes int64) error
}

// Rebuild dispatches the records that the queues and the index may be missing after a restart, and
// treats all of them as durable. Records that are not confirmed, or for which the disk has no
// space, are left to Step.
func (d *Dispatcher) Rebuild(p Plan) error {
	end := d.log.Committed()
	d.at.Store(p.From)
	d.storeMs.Store(p.StoreMs)
	d.queuesFrom, d.assigned, d.recovering, d.recoveryEnd = p.QueuesFrom, p.Assigned, true, end
	d.confirmed.Store(math.MaxInt64)
	if p.Replicated {
		d.confirmed.Store(p.Confirmed)
	}
	if d.index != nil {
		d.index.BeginBuild()
		d.indexFrom = d.index.EndPhysical()
	}
	r := rebuild{dispatch: d, end: min(end, d.confirmed.Load()), progress: p.Progress}
	err := r.run(p.ReadAhead)
	if p.Replicated && errors.Is(err, errNoRecord) { // the confirmed offset is inside a record
		err = nil
	}
	d.endRecovery()
	if fsutil.IsDiskFull(err) {
		d.logger.Warn("queues and index lack messages until the disk has space", "from", d.at.Load(), "to", end, "err", err)
	} else if err != nil {
		return err
	}
	if d.index != nil {
		if err := d.index.EndBuild(); err != nil {
			d.quarantine.add(indexKey, end, err)
		}
	}
	d.rebuilt = d.records.Load()
	return nil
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
	dispatch *Dispatcher // its batchReader belongs to the goroutine that reads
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

// endRepair ends repair, once all is dispatched that the log had when Open began. A queue that
// cannot be moved on then is set aside. The caller holds mu, or is Open.
func (d *Dispatcher) endRecovery() {
	if !d.recovering || d.at.Load() < d.recoveryEnd {
		return
	}
	for key, span := range d.assigned {
		if err := d.skipEntries(key, span); err != nil {
			d.quarantine.add(key, d.log.Min(), fmt.Errorf("skip units: %w", err))
		}
	}
	d.queuesFrom, d.recovering, d.assigned = 0, false, nil
}

// skipEntries moves a queue that did not get all units of the log on to the next queue
// offset that the log has assigned: the messages between are not found by queue any
// more, and the next one has its place. A deleted topic that nothing was put to since has
// no queues, and lacks none. What is set aside gets its units from the log.
func (d *Dispatcher) skipEntries(key commitlog.QueueKey, span commitlog.Span) error {
	if d.quarantine.all[key] != nil || span.To <= d.deleted[key.Topic].BeforeIn(key.ID) {
		return nil
	}
	next := span.Next
	q, err := d.queues.GetOrCreate(key.Topic, key.ID)
	if err != nil {
		return err
	}
	if q.Max() < next {
		d.logger.Warn("consume queue lacks messages that are in the log, and skips them; with recoverFrom durable or first they would have been added",
			"topic", key.Topic, "queue", key.ID, "from", q.Max(), "to", next)
	}
	for before := q.Max(); q.Max() < next && err == nil; {
		if q.MaxPhysical() > 0 {
			err = q.Skip(min(next, q.Max()+d.entriesPerFile))
		} else if err = q.Reset(next); err != nil {
			_ = q.Reset(before) // without units it loses none if this fails, too
		}
	}
	return err
}
