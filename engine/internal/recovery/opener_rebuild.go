package recovery

import (
	"errors"
	"slices"

	"commitlab/engine/internal/deleted"
	"commitlab/engine/internal/dispatch"
	"commitlab/engine/internal/queuemap"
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
func (o *Opener) rebuild() (err error) {
	r := &o.result
	file := o.deletedFile
	file.Topics, file.Stale = o.deleted, file.Stale || o.deletedUnsaved
	r.Deleted, err = deleted.Recover(o.cfg.Dir, file, o.Log.Committed())
	if err != nil {
		return err
	}
	plan := o.dispatchPlan()
	r.Dispatch, r.UnrestoredEnds, err = dispatch.Recover(o.dispatchConfig(), plan)
	if err != nil {
		return err
	}
	r.DispatchOffset = plan.From
	r.RecordsDispatched = r.Dispatch.Records()
	r.QueuesDurable = o.Checkpoint.Saved().Positions.QueuesDurable
	for _, end := range slices.Concat(plan.ExpiredEnds, plan.SkippedEnds) { // their restored entries are not synced
		r.QueuesDurable = min(r.QueuesDurable, end.LogEnd-1)
	}
	if r.Dispatch.CompleteBelow() < o.Log.Committed() {
		// Some records are not in their queues yet. Their queue offsets must not be assigned again.
		for key, span := range o.End.QueueSpans {
			o.Log.RaiseQueueOffset(key.Topic, key.ID, span.NextQueueOffset)
		}
	}
	o.warnOfLostQueues()
	return nil
}

// dispatchConfig adds the parts that exist so far to the dispatcher's configuration.
func (o *Opener) dispatchConfig() dispatch.Config {
	cfg := o.cfg.Dispatch
	cfg.Log, cfg.Queues, cfg.Index, cfg.Deleted = o.Log, o.Queues, o.Index, o.result.Deleted
	return cfg
}

// findLostEnds adds to o.QueueEnds the expired queues whose files are lost, which the log cannot
// restore. After such a loss, recovery has always read the whole log.
func (o *Opener) findLostEnds() {
	logStart := o.Log.MinOffset()
	if logStart == 0 || o.start.QueuesFrom > logStart {
		return
	}
	expired, _ := o.cfg.Dir.LoadExpiredQueues() // Load has checked the file
	for _, end := range expired {
		q := o.Queues.Get(end.Topic, end.ID)
		lost := q == nil || q.MaxPhysical() == 0
		_, inLog := o.End.QueueSpans[queuemap.Key{Topic: end.Topic, ID: end.ID}]
		if lost && !inLog && end.LogEnd <= logStart {
			o.QueueEnds = append(o.QueueEnds, end)
		}
	}
}

// warnOfLostQueues logs a warning if even the rebuilt queues do not match their digest in the
// checkpoint. The digest does not show which queue is lost.
func (o *Opener) warnOfLostQueues() {
	saved, logStart := o.loadedCheckpoint.Positions, o.Log.MinOffset()
	if o.onDisk.QueuesComplete || !saved.Known || logStart == 0 {
		return
	}
	if saved.QueuesDurable < logStart || saved.QueuesDurable > o.result.Dispatch.CompleteBelow() {
		return // the rebuilt queues do not cover the offset of the digest
	}
	for _, deletion := range o.deleted {
		if !o.onDisk.CleanShutdown && deletion.Last() >= saved.QueuesDurable {
			return // the digest may still include the deleted topic
		}
	}
	if o.Queues.Sum(saved.QueuesDurable) != saved.QueuesSum {
		o.cfg.Logger.Warn("a consume queue has lost entries that the commit log cannot restore; if all its messages have expired, its offsets may restart at 0, so check the saved offsets of consumers",
			"queueDir", o.cfg.Dir.ConsumeQueueDir(), "logStart", logStart)
	}
}

// dispatchPlan describes what the queues and the index may be missing.
func (o *Opener) dispatchPlan() dispatch.Plan {
	logStart, logEnd := o.Log.MinOffset(), o.Log.Committed()
	plan := dispatch.Plan{
		From:       Clamp(logStart, o.start.DispatchFrom, logEnd),
		QueuesFrom: o.start.QueuesFrom,
		Replicated: o.cfg.Replicated,
		Confirmed:  Clamp(logStart, o.loadedCheckpoint.ConfirmOffset, logEnd),
		QueuedEnd:  o.queuedEnd,

		EntriesCorrect: o.entriesCorrect,
	}
	if plan.From == o.loadedCheckpoint.Positions.QueuesDurable {
		// At this offset, the checkpoint has the store time of the preceding record.
		plan.StoreMs = o.loadedCheckpoint.ConsumeQueueMs
	}
	for _, end := range o.QueueEnds {
		if end.LogEnd <= logStart {
			plan.ExpiredEnds = append(plan.ExpiredEnds, end)
		} else if o.result.Skipped.Overlaps(end.LogEnd-1, end.LogEnd) {
			plan.SkippedEnds = append(plan.SkippedEnds, end)
		}
	}
	logProgress := service.Progress(o.cfg.Logger, "dispatching the commit log", logEnd-plan.From)
	plan.Progress = func(from, to int64) {
		logProgress(to - from)
		// Keep a long rebuild from filling the page cache. Unflushed and recent records stay cached.
		o.Log.DropScanned(from, min(to, o.Log.Flushed(), logEnd-o.cfg.Log.ColdAfterBytes))
	}
	return plan
}
