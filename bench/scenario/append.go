package scenario

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"commitlab/bench/measure"
	"commitlab/bench/result"
	"commitlab/bench/workload"
	"commitlab/engine"
	"commitlab/engine/fsutil"
	"commitlab/engine/message"
)

// appender puts messages into a store. It is the instance of append,
// append_sync and roll.
//
// Concurrency: the store is shared, everything else belongs to one worker.
type appender struct {
	*background
	spec    Spec
	store   *engine.Store
	writers []*appendWriter
}

// appendWriter is the state of one worker.
type appendWriter struct {
	generator *workload.Generator
	next      *message.Message // of the generator; nil until Prepare
	written   sample[appended]
	last      appended // zero before the first put
	full      bool     // the last put reached the end of the byte budget
}

// appended is where the store put one message.
type appended struct {
	sequence       uint64
	physicalOffset int64
	queueOffset    int64
}

// newAppender returns an appender whose store also reports these operations.
func newAppender(spec Spec, ops ...string) *appender {
	b := observe(&spec.Options, spec.Dir, ops...)
	return &appender{background: b, spec: spec}
}

// Setup opens the store, puts one message, which creates the first file, and waits
// until the file after it is prepared. A run is shorter than a store's life: it
// would contain these two far too often. Rolls have a scenario of their own.
func (a *appender) Setup(ctx context.Context) error {
	data, err := workload.New(a.spec.Workload)
	if err != nil {
		return err
	}
	for id := range a.spec.Writers {
		a.writers = append(a.writers, &appendWriter{generator: data.Generator(id), written: newSample[appended]()})
	}
	if a.store, err = engine.Open(a.spec.Dir, a.spec.Options.Options); err != nil {
		return err
	}
	_, err = settingUp.put(ctx, func() (engine.PutResult, error) { return a.put(a.writers[0]) })
	if err == nil {
		err = await(ctx, func() (bool, error) { return a.store.Snapshot().CommitLog.Prepared, nil })
	}
	if err != nil {
		return errors.Join(err, a.store.Close())
	}
	return nil
}

// Prepare generates the worker's next message, which a caller of a store has already.
func (a *appender) Prepare(w *measure.Worker) {
	if writer := a.writers[w.ID]; writer.next == nil {
		writer.next = writer.generator.Next()
	}
}

// Op puts the worker's next message.
func (a *appender) Op(w *measure.Worker) error {
	_, err := a.append(w)
	return err
}

// append puts the worker's next message and notes its offset, and whether it is the
// first record of a file other than the first: it may have waited for that file.
func (a *appender) append(w *measure.Worker) (engine.PutResult, error) {
	r, err := a.put(a.writers[w.ID])
	if err == nil {
		w.Note(noteOffset, r.PhysicalOffset)
		if a.rolled(r) {
			w.Note(measure.NoteRoll, 1)
			a.events.Disturb(result.FileRoll, opRoll, time.Now(), 0)
		}
	}
	return r, err
}

func (a *appender) put(w *appendWriter) (engine.PutResult, error) {
	if w.full {
		return engine.PutResult{}, errVolumeFull
	}
	m := w.next
	if m == nil {
		m = w.generator.Next()
	}
	w.next = nil
	sequence := w.generator.Sequence() - 1
	r, err := a.store.Put(m)
	if err != nil {
		return r, err
	}
	w.last = appended{sequence: sequence, physicalOffset: r.PhysicalOffset, queueOffset: r.QueueOffset}
	w.written.offer(w.last)
	w.full = r.End() >= a.spec.MaxBytes
	return r, nil
}

func (a *appender) rolled(r engine.PutResult) bool {
	return r.PhysicalOffset > 0 && r.PhysicalOffset%a.spec.Options.CommitLogFileBytes == 0
}

// Counters returns the store's own counters.
func (a *appender) Counters() any { return a.store.Snapshot() }

// Storage is what the log holds, and what all files of the store take.
func (a *appender) Storage() measure.Storage {
	log := a.store.Snapshot().CommitLog
	s := measure.Storage{Stored: log.AppendedOffset, Held: log.AppendedOffset - log.MinOffset}
	if onDisk, err := fsutil.Allocated(a.spec.Dir); err == nil {
		s.OnDisk = onDisk
	}
	return s
}

// Verify reads a sample of each worker's messages and its last one back by physical
// offset and compares them with the workload. Messages that the store has deleted
// are left out; the last of all never is. It flushes first: what is only in
// transient buffers cannot be read.
func (a *appender) Verify(ctx context.Context) error {
	if err := a.store.Flush(); err != nil {
		return fmt.Errorf("verify: %w", err)
	}
	var errs []error
	verified := 0
	for id, w := range a.writers {
		if w.written.seen == 0 {
			continue
		}
		for _, p := range slices.Concat(w.written.kept, []appended{w.last}) {
			if err := ctx.Err(); err != nil {
				return err
			}
			err := a.verify(w, p)
			if err != nil && p.physicalOffset < a.store.Snapshot().CommitLog.MinOffset {
				continue
			}
			verified++
			if err != nil {
				errs = append(errs, fmt.Errorf("verify worker %d at offset %d: %w", id, p.physicalOffset, err))
				break // one per worker is enough
			}
		}
	}
	if verified == 0 {
		errs = append(errs, errors.New("verify: no message that was put is left"))
	}
	return errors.Join(errs...)
}

func (a *appender) verify(w *appendWriter, p appended) error {
	view, err := a.store.At(p.physicalOffset)
	if err != nil {
		return err
	}
	defer view.Release()
	r := &view.Record
	if r.PhysicalOffset != p.physicalOffset || r.QueueOffset != p.queueOffset {
		return fmt.Errorf("record has physical offset %d and queue offset %d, want %d and %d",
			r.PhysicalOffset, r.QueueOffset, p.physicalOffset, p.queueOffset)
	}
	return w.generator.Check(p.sequence, r.Topic, r.QueueID, r.Body)
}

// Close closes the store, so that it needs no recovery.
func (a *appender) Close() error { return a.store.Close() }

// roller is an appender that also times the puts that go to a new file.
type roller struct{ *appender }

// Op puts the worker's next message. The two clock readings are part of the
// append's service time.
func (r roller) Op(w *measure.Worker) error {
	start := w.Now()
	result, err := r.append(w)
	if err == nil && r.rolled(result) {
		w.Observe(opRoll, w.Now()-start)
	}
	return err
}
