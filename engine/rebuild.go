package engine

import (
	"errors"
	"fmt"

	"commitlab/engine/internal/dispatch"
	"commitlab/engine/internal/recovery"
	"commitlab/engine/internal/service"
)

// complete is the last phase of recovery. It rebuilds the queues and the index, and flushes the
// commit log at the same time. That is safe because nothing relies on either result until the next
// checkpoint is saved.
func (o *opener) complete() error {
	synced := make(chan error, 1)
	go func() { synced <- o.store.log.SyncRecovered() }()
	err := o.derive()
	return errors.Join(err, <-synced)
}

// derive completes the consume queues and the index from the recovered commit log, and prepares the
// delivery of delayed messages.
func (o *opener) derive() error {
	s, d := o.store, o.store.dispatch
	if d == nil {
		return nil
	}
	if err := d.RecoverDeletions(o.end.Offset); err != nil {
		return err
	}
	s.cleaner.Ends.Restore(s.checkpoint.saved.Positions.QueuesDurable, s.dispatch, s.opt.Logger)
	if err := o.rebuild(); err != nil {
		return fmt.Errorf("rebuild consume queues and index from commit log offset %d: %w", s.recovery.DispatchOffset, err)
	}
	if err := d.Resume(o.start.Queues <= s.log.Min()); err != nil {
		return err
	}
	if d.Offset() < s.log.Committed() { // incomplete queues cannot supply the next offsets
		o.raiseQueueOffsets()
	}
	o.prepareDelivery()
	s.warnDelayed()
	s.warnTimers()
	return nil
}

// raiseQueueOffsets advances the next offset of each queue past the records that recovery found in
// the log, so that no queue offset is assigned twice.
func (o *opener) raiseQueueOffsets() {
	for key, span := range o.end.Queues {
		o.store.log.RaiseQueueOffset(key.Topic, key.ID, span.Next)
	}
}

// rebuild dispatches the part of the log that the queues and the index may be missing.
func (o *opener) rebuild() error {
	s := o.store
	first, end := s.log.Min(), s.log.Committed()
	plan := dispatch.Plan{
		From: recovery.Clamp(first, o.start.Dispatch, end), QueuesFrom: o.start.Queues,
		Replicated: s.opt.Replicated, Confirmed: recovery.Clamp(first, o.saved.ConfirmOffset, end),
	}
	if plan.From == o.saved.Positions.QueuesDurable {
		plan.StoreMs = o.saved.ConsumeQueueMs
	}
	s.recovery.DispatchOffset = plan.From
	progress := service.Progress(s.opt.Logger, "dispatching the commit log", end-plan.From)
	plan.Progress = func(bytes int64) error {
		progress(bytes)
		return o.dispatched(bytes)
	}
	if err := s.dispatch.Rebuild(plan); err != nil {
		return err
	}
	s.recovery.RecordsDispatched = s.dispatch.Records()
	return nil
}

// dispatched is called when the rebuild has processed the given number of additional bytes. It
// returns an error if the rebuild belongs to an offline repair that has been canceled.
func (o *opener) dispatched(bytes int64) error {
	s := o.store
	at := s.dispatch.Offset()
	s.log.DropBehind(at-bytes, min(at, s.log.Flushed(), o.end.Offset-s.opt.ColdAfterBytes))
	if s.isStaged() {
		return s.offline.ctx.Err()
	}
	return nil
}
