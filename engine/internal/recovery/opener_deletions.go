package recovery

import (
	"slices"

	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/handover"
	"commitlab/engine/internal/queuemap"
	"commitlab/engine/internal/storedir"
)

// findDeletions finds the queues that RocketMQ has deleted, or deleted and created again. It sets
// o.deleted, and logs a warning for each new deletion. It changes no file.
func (o *Opener) findDeletions() error {
	evidence, recorded := handover.ReadEvidence(o.cfg.Dir), o.deletedFile.Topics
	if o.cfg.UndoInferred {
		evidence, recorded = nil, handover.WithoutInferred(recorded)
	}
	entryRanges := make(map[queuemap.Key]commitlog.Range)
	for _, q := range o.Queues.All() {
		key := queuemap.Key{Topic: q.Topic, ID: q.ID}
		entryRanges[key] = commitlog.Range{From: q.FirstPhysical(), To: q.MaxPhysical()}
	}
	newDeletions, allDeletions := handover.FindDeletions(o.End.QueueSpans, entryRanges, recorded)
	for _, d := range newDeletions {
		o.cfg.Logger.Warn("the offsets of a consume queue restart at 0; its older messages count as deleted with their topic",
			"topic", d.Topic, "queue", d.ID, "beforeOffset", d.Before, "recordedIn", o.cfg.Dir.DeletedTopicsPath())
	}
	missing := handover.MissingQueues{
		Evidence: evidence, Spans: o.End.QueueSpans, LogEnd: o.End.Offset, Entries: entryRanges, Deleted: allDeletions,
	}
	removed, err := missing.Resolve(o.cfg.OnMissingQueue)
	if err != nil {
		return err
	}
	for _, d := range removed {
		o.cfg.Logger.Warn("RocketMQ seems to have deleted a consume queue with its topic, so its messages are hidden; a repair with onMissingQueue set to rebuild brings them back",
			"topic", d.Topic, "queue", d.ID, "beforeOffset", d.Before, "recordedIn", o.cfg.Dir.DeletedTopicsPath())
	}
	o.deleted, o.deletedUnsaved = allDeletions, len(newDeletions)+len(removed) > 0 || o.cfg.UndoInferred
	o.discardDeleted(allDeletions)
	o.warnOfMissingQueues(allDeletions)
	return nil
}

// warnOfMissingQueues logs a warning for each topic that has undeleted records of a missing queue.
func (o *Opener) warnOfMissingQueues(deleted storedir.DeletedTopics) {
	if o.cfg.StartRule == FromFirstFile && len(o.Queues.All()) == 0 {
		return // a deliberate rebuild of all queues, as in a repair
	}
	saved := o.loadedCheckpoint.Positions
	missing := make(map[string][]int32)
	for key, span := range o.End.QueueSpans {
		hasLiveRecords := span.To > deleted[key.Topic].BeforeIn(key.ID)
		// It is normal for a crash to lose a queue that is newer than the checkpoint.
		neverSynced := !o.onDisk.CleanShutdown && saved.Known && (o.onDisk.QueuesComplete || span.From >= saved.QueuesDurable)
		if hasLiveRecords && !neverSynced && o.Queues.Get(key.Topic, key.ID) == nil {
			missing[key.Topic] = append(missing[key.Topic], key.ID)
		}
	}
	for topic, ids := range missing {
		slices.Sort(ids)
		o.cfg.Logger.Warn("consume queues are missing and are rebuilt from the commit log",
			"topic", topic, "queues", ids)
	}
}

// discardDeleted discards each queue that still has entries for deleted records. It moves the start
// of dispatch back to the deletion, so that the queue is rebuilt from the later records.
func (o *Opener) discardDeleted(deleted storedir.DeletedTopics) {
	for _, q := range o.Queues.All() {
		deletedBefore := deleted[q.Topic].BeforeIn(q.ID)
		hasEntries := q.MaxPhysical() > 0
		// Expired entries do no harm, and may be the only record of the queue's next offset.
		if hasEntries && max(q.FirstPhysical(), o.Log.MinOffset()) < deletedBefore {
			q.MarkForRebuild()
			rebuildFrom := Clamp(o.Log.MinOffset(), deletedBefore, o.End.Offset)
			o.start.QueuesFrom = min(o.start.QueuesFrom, rebuildFrom)
			o.start.DispatchFrom = min(o.start.DispatchFrom, rebuildFrom)
		}
	}
}

// SaveDeletions saves the deletions that Inspect has found, because their evidence does not last.
// It must be called before the queues are changed, and before the in-use marker is created.
func (o *Opener) SaveDeletions() error {
	if !o.deletedUnsaved {
		return nil
	}
	err := o.cfg.Dir.SaveDeletedTopics(o.deleted)
	o.deletedUnsaved = err != nil
	return err
}
