package engine

import (
	"errors"
	"fmt"

	"commitlab/engine/internal/dispatch"
	"commitlab/engine/internal/recovery"
)

// complete syncs the log and meanwhile rebuilds what is derived from it: nothing relies
// on either before the checkpoint is saved again.
func (o *opener) complete() error {
	synced := make(chan error, 1)
	go func() { synced <- o.store.log.SyncSettled() }()
	err := o.derive()
	return errors.Join(err, <-synced)
}

// derive completes queues and index from the settled log and prepares the delivery of delayed
// messages, before there are readers.
func (o *opener) derive() error {
	s, d := o.store, o.store.dispatch
	if d == nil {
		return nil
	}
	if err := d.RecoverDeletions(o.end.Offset); err != nil {
		return err
	}
	if err := o.rebuild(); err != nil {
		return fmt.Errorf("dispatch the log from offset %d: %w", s.recovery.DispatchOffset, err)
	}
	if err := d.Resume(o.start.Queues <= s.log.Min()); err != nil {
		return err
	}
	if d.Offset() < s.log.Committed() { // the queues do not have the last offsets yet
		o.raiseQueueOffsets()
	}
	o.prepareDelivery()
	s.warnDelayed()
	return nil
}

// raiseQueueOffsets lets the log assign only queue offsets behind those of its records.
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
		ReadAhead: s.opt.RecoveryWorkers > 1, Progress: o.dispatched,
	}
	if plan.From == o.saved.Positions.QueuesDurable {
		plan.StoreMs = o.saved.ConsumeQueueMs
	}
	if o.start.Partial {
		plan.Assigned = o.end.Queues
	}
	s.recovery.DispatchOffset = plan.From
	o.meter.Begin("dispatch", 0, end-plan.From)
	if err := s.dispatch.Rebuild(plan); err != nil {
		return err
	}
	_, took := o.meter.End()
	s.recovery.RecordsDispatched, s.recovery.DispatchNs = s.dispatch.Records(), took.Nanoseconds()
	return nil
}

// dispatched counts bytes of the log as rebuilt. It fails if a repair has been canceled.
func (o *opener) dispatched(bytes int64) error {
	if o.meter.Add(bytes, false); o.store.isStaged() {
		return o.store.offline.ctx.Err()
	}
	return nil
}
