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
	// StoreMs is the store time of the record just before the offset From, or 0 if unknown. It is
	// needed to detect a backward jump in store time at the first dispatched record.
	StoreMs int64
	// Assigned is set only if the rebuild may leave some queue entries missing. It holds the next
	// offset of each queue according to the commit log. A queue that ends earlier is advanced to
	// that offset.
	Assigned map[commitlog.QueueKey]commitlog.Span
	// If Replicated is true, only the records that end at or before the log offset Confirmed are
	// dispatched.
	Replicated bool
	Confirmed  int64
	// ReadAhead reads the log in a second goroutine.
	ReadAhead bool
	// Progress is called with the size in bytes of each finished batch. An error stops the rebuild.
	Progress func(bytes int64) error
}

// Rebuild dispatches the records that the queues and the index may be missing after a restart. It
// does not wait for them to be flushed. It stops early at a record that replication has not
// confirmed, or when the disk is full. Step dispatches the rest later.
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
		d.logger.Warn("the disk is full; consume queues and the index are missing messages until space is freed", "from", d.at.Load(), "to", end, "err", err)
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

// A rebuild dispatches the commit log during recovery, before there are readers or writers. Reading
// is half of the work, so a second goroutine can read a few batches ahead:
//
//	log ─► read: decode, hash, find queues ─► full ─► store: queue entries, index items
//	       ▲                                          │
//	       └────────────────── free ◄─────────────────┘
//
// It writes the same data in the same order as Dispatcher.Step.
type rebuild struct {
	dispatch *Dispatcher // only the reading goroutine uses its batchReader
	end      int64       // log offset
	// progress is Plan.Progress. It is called on the goroutine that called run.
	progress func(bytes int64) error

	full, free chan *batch // each can buffer all batches
	quit       chan struct{}
}

const (
	rebuildBatches = 4
	rebuildRecords = 128 // records per batch
)

// run dispatches from the current dispatch offset to r.end. If ahead is set, a second goroutine
// reads the log.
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

// overlap dispatches batches while a second goroutine reads the next ones.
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

// readAll reads batches starting at the log offset from and sends them to r.full. It stops at
// r.end, after a read error, or when r.quit is closed.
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

// read reads a batch. Recovery has verified the log up to r.end, so an empty batch is an error.
func (r *rebuild) read(b *batch, from int64) {
	r.dispatch.read(b, from, r.end)
	if b.err == nil && b.next == from {
		b.err = errNoRecord
	}
}

// store dispatches a batch and reports the progress.
func (r *rebuild) store(b *batch) error {
	_, err := r.dispatch.store(b)
	if err == nil {
		err = r.progress(b.next - b.from)
	}
	return err
}

// endRecovery leaves recovery mode if all records that were in the log at Open have been
// dispatched. It then calls skipEntries for the queues that may be incomplete, and quarantines any
// for which that fails. Except during Rebuild, the caller must hold mu.
func (d *Dispatcher) endRecovery() {
	if !d.recovering || d.at.Load() < d.recoveryEnd {
		return
	}
	for key, span := range d.assigned {
		if err := d.skipEntries(key, span); err != nil {
			d.quarantine.add(key, d.log.Min(), fmt.Errorf("advance the consume queue past entries that were not recovered: %w", err))
		}
	}
	d.queuesFrom, d.recovering, d.assigned = 0, false, nil
}

// skipEntries advances a queue that recovery left incomplete to its next offset according to the
// commit log. This gives new messages the right position. The skipped messages can no longer be
// read through the queue.
//
// It does nothing for a quarantined queue, which is repaired separately. It also does nothing if
// the topic was deleted and has had no messages since.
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
		d.logger.Warn("a consume queue is missing messages because recovery started too late in the commit log; the option recoverFrom=durable or recoverFrom=first prevents this",
			"topic", key.Topic, "queue", key.ID, "from", q.Max(), "to", next)
	}
	for before := q.Max(); q.Max() < next && err == nil; {
		if q.MaxPhysical() > 0 {
			err = q.Skip(min(next, q.Max()+d.entriesPerFile))
		} else if err = q.Reset(next); err != nil {
			_ = q.Reset(before) // the queue is empty, so a second failure loses nothing
		}
	}
	return err
}
