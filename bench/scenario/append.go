package scenario

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"commitlab/bench/measure"
	"commitlab/bench/workload"
	"commitlab/engine"
	"commitlab/engine/fsutil"
	"commitlab/engine/message"
)

// An appender puts messages into a store. It implements the scenarios append and append_sync, and
// other scenarios that write embed it. Workers share the store, and each has its own appendWriter.
type appender struct {
	*background
	spec    Spec
	store   *engine.Store
	writers []*appendWriter
}

// An appendWriter holds the state of one worker that puts messages.
type appendWriter struct {
	generator *workload.Generator
	next      *message.Message // next message to put; nil until Prepare
	written   sample[appended]
	last      appended // zero before the first put
	full      bool     // the last put used up the run's byte budget
}

// appended records where the store wrote one message.
type appended struct {
	sequence       uint64
	physicalOffset int64
	queueOffset    int64
}

// newAppender returns an appender that also records the given background operations of its store.
func newAppender(spec Spec, ops ...string) *appender {
	b := observe(&spec.Options, spec.Dir, ops...)
	return &appender{background: b, spec: spec}
}

// Setup opens the store, puts one message to create the first commit log file, and waits until the
// second file is preallocated. A short run would otherwise overweight these one-time costs. The
// roll scenario measures the switch to a new file.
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
	_, err = busyRetry.put(ctx, func() (engine.PutResult, error) { return a.put(a.writers[0]) })
	if err == nil {
		err = await(ctx, func() (bool, error) { return a.store.Snapshot().CommitLog.Prepared, nil })
	}
	if err != nil {
		return errors.Join(err, a.store.Close())
	}
	return nil
}

// Prepare generates the worker's next message, so that generating it is not timed.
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

// append puts the worker's next message and notes its offset for the outlier log. It also notes if
// the message started a new file, because the put may then have waited for that file.
func (a *appender) append(w *measure.Worker) (engine.PutResult, error) {
	r, err := a.put(a.writers[w.ID])
	if err == nil {
		w.Note(noteOffset, r.PhysicalOffset)
		a.noteRoll(w, r, a.spec.Options.CommitLogFileBytes)
	}
	return r, err
}

func (a *appender) put(w *appendWriter) (engine.PutResult, error) {
	if w.full {
		return engine.PutResult{}, errBudgetUsed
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
	return startsFile(r, a.spec.Options.CommitLogFileBytes)
}

func startsFile(r engine.PutResult, fileBytes int64) bool {
	return r.PhysicalOffset > 0 && r.PhysicalOffset%fileBytes == 0
}

// Counters returns a snapshot of the store's counters.
func (a *appender) Counters() any { return a.store.Snapshot() }

// Storage implements measure.StorageSource.
func (a *appender) Storage() measure.Storage { return storageOf(a.store, a.spec.Dir) }

// storageOf returns the number of bytes written to the commit log, the number it still holds, and
// the disk space used by all files of the store.
func storageOf(store *engine.Store, dir string) measure.Storage {
	log := store.Snapshot().CommitLog
	s := measure.Storage{Stored: log.AppendedOffset, Held: log.AppendedOffset - log.MinOffset}
	if onDisk, err := fsutil.Allocated(dir); err == nil {
		s.OnDisk = onDisk
	}
	return s
}

// Verify reads back a sample of each worker's messages, including its last one, and compares them
// with the generated workload. It skips messages that retention has deleted. It flushes the store
// first, because records in transient buffers cannot be read.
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
				break // report only the first error of each worker
			}
		}
	}
	if verified == 0 {
		errs = append(errs, errors.New("verify: none of the sampled messages is still in the commit log"))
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

// Close shuts the store down cleanly.
func (a *appender) Close() error { return a.store.Close() }

// A roller is an appender that separately times the puts that start a new commit log file.
type roller struct{ *appender }

// Op puts the worker's next message. Its two extra clock readings are included in the measured time
// of the append.
func (r roller) Op(w *measure.Worker) error {
	start := w.Now()
	result, err := r.append(w)
	if err == nil && r.rolled(result) {
		w.Observe(opRoll, w.Now()-start)
	}
	return err
}
