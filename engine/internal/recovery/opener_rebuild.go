package recovery

import (
	"errors"
	"fmt"

	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/dispatch"
	"commitlab/engine/internal/service"
)

// rebuildAndFlush rebuilds the queues and the index, and flushes the commit log at the same time.
// That is safe because nothing relies on either result until the next checkpoint is saved.
func (o *Opener) rebuildAndFlush() error {
	synced := make(chan error, 1)
	go func() { synced <- o.Log.SyncRecovered() }()
	err := o.rebuild()
	return errors.Join(err, <-synced)
}

// rebuild completes the consume queues and the index from the recovered commit log.
func (o *Opener) rebuild() error {
	if err := o.Dispatch.RecoverDeletions(o.End.Offset); err != nil {
		return err
	}
	o.restoreQueueEnds()
	if err := o.redispatch(); err != nil {
		return err
	}
	if err := o.Dispatch.Resume(); err != nil {
		return err
	}
	if o.Dispatch.CompleteBelow() < o.Log.Committed() {
		// Some records are not in their queues yet, so take the next queue offsets from the log.
		o.raiseQueueOffsets()
	}
	return nil
}

// restoreQueueEnds gives the queues whose records have all been deleted their saved next offsets
// back. It does so by writing a substitute for each queue's last entry.
func (o *Opener) restoreQueueEnds() {
	r := &o.result
	r.QueuesDurable = o.Checkpoint.Saved().Positions.QueuesDurable
	for _, saved := range o.QueueEnds {
		if saved.LogEnd > o.Log.MinOffset() {
			continue // the queue's last record is still in the log
		}
		// The deleted record is never read. Only its end matters, so a size of one byte is enough.
		lastEntry := consumequeue.Entry{PhysicalOffset: saved.LogEnd - 1, Size: 1}
		if err := o.Dispatch.RestoreExpired(saved.Topic, saved.ID, saved.NextOffset-1, lastEntry); err != nil {
			o.cfg.Logger.Warn("cannot restore the end of a consume queue whose messages have all expired; its next message still gets the right offset",
				"topic", saved.Topic, "queue", saved.ID, "err", err)
			o.Log.RaiseQueueOffset(saved.Topic, saved.ID, saved.NextOffset)
			r.UnrestoredEnds = append(r.UnrestoredEnds, saved)
		}
		r.QueuesDurable = min(r.QueuesDurable, lastEntry.PhysicalOffset) // the new entry is not synced
	}
}

// raiseQueueOffsets advances the next offset of each queue past the records that recovery found in
// the log, so that no queue offset is assigned twice.
func (o *Opener) raiseQueueOffsets() {
	for key, span := range o.End.QueueSpans {
		o.Log.RaiseQueueOffset(key.Topic, key.ID, span.NextQueueOffset)
	}
}

// redispatch dispatches the part of the log that the queues and the index may be missing.
func (o *Opener) redispatch() error {
	logStart, logEnd := o.Log.MinOffset(), o.Log.Committed()
	plan := dispatch.Plan{
		From:       Clamp(logStart, o.start.DispatchFrom, logEnd),
		QueuesFrom: o.start.QueuesFrom,
		Replicated: o.cfg.Replicated,
		Confirmed:  Clamp(logStart, o.loadedCheckpoint.ConfirmOffset, logEnd),
	}
	if plan.From == o.loadedCheckpoint.Positions.QueuesDurable {
		// At this offset, the checkpoint has the store time of the preceding record.
		plan.StoreMs = o.loadedCheckpoint.ConsumeQueueMs
	}
	logProgress := service.Progress(o.cfg.Logger, "dispatching the commit log", logEnd-plan.From)
	plan.Progress = func(bytes int64) {
		logProgress(bytes)
		o.evictDispatched(bytes)
	}
	if err := o.Dispatch.Rebuild(plan); err != nil {
		return fmt.Errorf("rebuild consume queues and index from commit log offset %d: %w", plan.From, err)
	}
	o.result.DispatchOffset = plan.From
	o.result.RecordsDispatched = o.Dispatch.Records()
	return nil
}

// evictDispatched keeps a long rebuild from filling the page cache. It drops the given number of
// bytes before the dispatcher's position from the cache. Bytes stay cached if they are not flushed
// yet, or are within ColdAfterBytes of the end of the log.
func (o *Opener) evictDispatched(bytes int64) {
	dispatched := o.Dispatch.NextOffset()
	coldBefore := o.End.Offset - o.cfg.Log.ColdAfterBytes
	dropBefore := min(dispatched, o.Log.Flushed(), coldBefore)
	o.Log.DropScanned(dispatched-bytes, dropBefore)
}
