package dispatch

import (
	"errors"
	"fmt"
	"sync"

	"commitlab/engine/fsutil"
	"commitlab/engine/internal/storedir"
)

// A Plan tells Recover which part of the log to dispatch. All offsets are log offsets.
type Plan struct {
	From       int64 // first record to dispatch
	QueuesFrom int64 // earlier records are already in their queues and go only to the index
	// EntriesCorrect means that the existing queue entries need not be compared with the log.
	EntriesCorrect bool
	// StoreMs is the store time of the record just before the offset From, or 0 if unknown.
	StoreMs int64
	// If Replicated is true, only the records that end at or before the log offset Confirmed are
	// dispatched.
	Replicated bool
	Confirmed  int64
	// QueuedEnd is the end of the last record that any queue had before recovery.
	QueuedEnd int64
	// ExpiredEnds are the saved ends of the queues whose records have all been deleted.
	ExpiredEnds []storedir.QueueEnd
	// SkippedEnds are those of the queues whose last record lies in a skipped range.
	SkippedEnds []storedir.QueueEnd
	// Progress is called with the range of each finished batch.
	Progress func(from, to int64)
}

// Recover completes the queues and the index after a restart, and returns a dispatcher that
// continues from there. unrestored lists the saved ends that could not be written.
//
// Recover also tells the log which queue offsets to assign next. Records that it leaves to Step
// have used up queue offsets too, which the caller must skip.
func Recover(c Config, p Plan) (d *Dispatcher, unrestored []storedir.QueueEnd, err error) {
	d = newDispatcher(c)
	d.queuedEndAtOpen = p.QueuedEnd
	d.log.ResumeQueuesAt(d.deleted.NextOffset)
	if err := d.completeDeletions(); err != nil {
		return nil, nil, err
	}
	unrestored = d.restoreEnds(p.ExpiredEnds)
	if err := d.redispatch(p); err != nil {
		return nil, nil, fmt.Errorf("rebuild consume queues and index from commit log offset %d: %w", p.From, err)
	}
	unrestored = append(unrestored, d.restoreEnds(p.SkippedEnds)...)
	if err := d.queues.CorrectMin(d.log.MinOffset()); err != nil {
		d.logger.Warn("cannot update the first offset of a consume queue; until the next retention pass the queue reports messages that are already deleted",
			"err", err)
	}
	d.resumeQueueOffsets()
	if err := d.countBacklog(); err != nil {
		return nil, nil, err
	}
	return d, unrestored, nil
}

// redispatch dispatches the records that the queues and the index may be missing. It does not wait
// for them to be flushed. It stops early at a record that replication has not confirmed, or that
// cannot be written. Step dispatches the rest later.
func (d *Dispatcher) redispatch(p Plan) error {
	end := d.log.Committed()
	d.nextOffset.Store(p.From)
	d.lastStoreMs.Store(p.StoreMs)
	d.queuedBelow = min(p.QueuesFrom, end)
	d.recoveryEnd = end
	d.confirmedOffset.Store(notReplicated)
	if p.Replicated {
		d.confirmedOffset.Store(p.Confirmed)
	}
	if d.index != nil {
		d.indexedBelow = d.index.EndPhysical()
	}
	r := rebuild{dispatcher: d, end: min(end, d.confirmedOffset.Load()), progress: p.Progress}
	d.entriesCorrect = p.EntriesCorrect
	err := r.run()
	d.entriesCorrect = false
	if p.Replicated && errors.Is(err, errNoRecord) { // the confirmed offset is inside a record
		err = nil
	}
	if errors.Is(err, errWrite) || fsutil.IsDiskFull(err) {
		d.setErr(err)
		d.logger.Warn("consume queues and the index are missing messages until they can be written",
			"from", d.nextOffset.Load(), "to", end, "err", err)
	} else if err != nil {
		return err
	}
	d.recordsAtOpen = d.recordCount.Load()
	return nil
}

// A rebuild dispatches the commit log during recovery, before there are readers or writers. Reading
// is half of the work, so a second goroutine reads a few batches ahead:
//
//	log ─► read: decode, hash, find queues ─► full ─► write: queue entries, index items
//	       ▲                                          │
//	       └────────────────── free ◄─────────────────┘
//
// It writes the same data in the same order as Dispatcher.Step.
type rebuild struct {
	dispatcher *Dispatcher // only the reading goroutine uses its batchReader
	end        int64       // log offset
	// progress is Plan.Progress. It is called on the goroutine that called run.
	progress func(from, to int64)

	full, free chan *batch // each can buffer all batches
	quit       chan struct{}
}

const (
	rebuildBatches      = 4
	rebuildBatchRecords = 128
)

// run dispatches from the current dispatch offset to r.end, while a second goroutine reads the log.
// After the first error, it stops that goroutine, drains its batches and returns the error.
func (r *rebuild) run() (err error) {
	d := r.dispatcher
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.nextOffset.Load() >= r.end {
		return nil
	}
	r.full = make(chan *batch, rebuildBatches)
	r.free = make(chan *batch, rebuildBatches)
	r.quit = make(chan struct{})
	for range rebuildBatches {
		r.free <- newBatch(rebuildBatchRecords)
	}
	from := d.nextOffset.Load()
	var reader sync.WaitGroup
	reader.Go(func() { r.readAll(from) })
	for b := range r.full {
		if err != nil { // discard what was read ahead
			b.view.Release()
			continue
		}
		if err = r.dispatchAndReport(b); err != nil {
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
			from = b.next
			failed := b.err != nil
			r.full <- b // the other goroutine now owns b
			if failed {
				return
			}
		}
	}
}

// read reads a batch. Recovery has verified the log up to r.end, so an incomplete one is an error.
func (r *rebuild) read(b *batch, from int64) {
	r.dispatcher.read(b, from, r.end)
	if b.incomplete() {
		b.err = errNoRecord
	}
}

// dispatchAndReport dispatches a batch and reports the progress.
func (r *rebuild) dispatchAndReport(b *batch) error {
	if _, err := r.dispatcher.dispatchBatch(b); err != nil {
		return err
	}
	r.progress(b.from, b.next)
	return nil
}
