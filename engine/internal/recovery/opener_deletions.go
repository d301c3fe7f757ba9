package recovery

import (
	"commitlab/engine/fsutil"
	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/storedir"
)

// findDeletions infers which topics RocketMQ has deleted, and marks their queues for a rebuild. If
// any deletion is new, it logs a warning and sets o.inferredDeletions. It changes no file.
func (o *Opener) findDeletions() (err error) {
	queues := o.Queues
	if queues == nil {
		// Dispatch is disabled, so open the queues only for this check. The check cannot wait for a
		// later Open: the next checkpoint no longer shows that RocketMQ was the last writer.
		lastWrittenByRocketMQ := !o.LoadedCheckpoint.Positions.Known
		if !lastWrittenByRocketMQ || !fsutil.MayExist(o.cfg.Dir.ConsumeQueueDir()) {
			return nil
		}
		queues, err = o.openDisabledQueues()
		if err != nil { // the commit log is still usable
			o.cfg.Logger.Warn("cannot read the consume queues, so topics that RocketMQ has deleted are not detected",
				"err", err)
			return nil
		}
		defer queues.Close()
	}

	evidence, err := o.gatherEvidence(queues)
	if err != nil {
		return err
	}
	newDeletions, allDeletions := FindDeletions(evidence)
	for _, d := range newDeletions {
		o.cfg.Logger.Warn("detected a topic that RocketMQ has deleted; its old messages are not added to the consume queue",
			"topic", d.Topic, "queue", d.ID, "beforeOffset", d.Before,
			"evidence", d.Reason, "recordedIn", o.cfg.Dir.DeletedTopicsPath())
	}
	if len(newDeletions) > 0 {
		o.inferredDeletions = allDeletions
	}
	o.discardDeleted(queues, allDeletions)
	return nil
}

// gatherEvidence returns the facts from which FindDeletions infers the topics that RocketMQ has
// deleted.
func (o *Opener) gatherEvidence(queues *consumequeue.Table) (Evidence, error) {
	recorded, err := o.cfg.Dir.LoadDeletedTopics()
	if err != nil {
		return Evidence{}, err
	}
	entryRanges := make(map[commitlog.QueueKey]commitlog.Range) // the log range that each queue points to
	for _, q := range queues.All() {
		key := commitlog.QueueKey{Topic: q.Topic, ID: q.ID}
		entryRanges[key] = commitlog.Range{From: q.FirstPhysical(), To: q.MaxPhysical()}
	}
	return Evidence{
		CleanShutdown:     o.onDisk.CleanShutdown,
		Checkpoint:        o.LoadedCheckpoint,
		RecordSpans:       o.End.QueueSpans,
		EntryRanges:       entryRanges,
		BrokerTopics:      o.cfg.Dir.BrokerTopics(),
		RecordedDeletions: recorded,
	}, nil
}

// discardDeleted discards each queue that still has entries for deleted records. It moves the start
// of dispatch back to the deletion, so that the queue is rebuilt from the later records.
func (o *Opener) discardDeleted(queues *consumequeue.Table, deleted storedir.DeletedTopics) {
	for _, q := range queues.All() {
		deletedBefore := deleted[q.Topic].BeforeIn(q.ID)
		hasEntries := q.MaxPhysical() > 0
		if hasEntries && q.FirstPhysical() < deletedBefore {
			q.MarkForRebuild()
			rebuildFrom := Clamp(o.Log.MinOffset(), deletedBefore, o.End.Offset)
			o.start.QueuesFrom = min(o.start.QueuesFrom, rebuildFrom)
			o.start.DispatchFrom = min(o.start.DispatchFrom, rebuildFrom)
		}
	}
}

// saveInferredDeletions saves the list of topics that RocketMQ is inferred to have deleted. It must
// run before Recover writes the abort marker and the checkpoint, because the inference depends on
// their previous state. If the disk is full, the list is saved later by the cleaner.
func (o *Opener) saveInferredDeletions() error {
	if o.inferredDeletions == nil {
		return nil
	}
	err := o.cfg.Dir.SaveDeletedTopics(o.inferredDeletions)
	if o.Dispatch == nil { // only the dispatcher can keep the list for a later save
		return err
	}
	saved := err == nil
	if !saved && !fsutil.IsDiskFull(err) {
		return err
	}
	o.Dispatch.SetDeletions(o.inferredDeletions, saved)
	return nil
}
