package engine

import (
	"commitlab/engine/fsutil"
	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/recovery"
	"commitlab/engine/internal/storedir"
)

// findDeletions infers which topics RocketMQ has deleted, and returns all deletions if any is new.
// Queues that still have entries of deleted records are marked to be rebuilt. No file changes.
func (o *opener) findDeletions() (all storedir.DeletedTopics, err error) {
	s := o.store
	queues := s.queues
	if queues == nil { // the evidence is lost once this engine has saved a checkpoint
		if o.saved.Positions.Known || !mayExist(s.dir.ConsumeQueue()) {
			return nil, nil
		}
		if queues, err = o.loadQueues(); err != nil { // the log alone can still be used
			s.opt.Logger.Warn("the consume queues cannot be read, so topics that RocketMQ has deleted are not detected", "err", err)
			return nil, nil
		}
		defer queues.Close()
	}
	e := recovery.Evidence{
		Clean: o.clean, Saved: o.saved, Log: o.end.Queues, Listed: s.dir.ListedTopics(),
		Queues: make(map[commitlog.QueueKey]commitlog.Range),
	}
	if e.Known, err = s.dir.LoadDeletedTopics(); err != nil {
		return nil, err
	}
	for _, q := range queues.All() {
		e.Queues[commitlog.QueueKey{Topic: q.Topic, ID: q.ID}] = commitlog.Range{From: q.FirstPhysical(), To: q.MaxPhysical()}
	}
	found, all := recovery.FindDeletions(e)
	for _, d := range found {
		s.opt.Logger.Warn("RocketMQ has deleted a topic; its records are kept out of the queue",
			"topic", d.Topic, "queue", d.ID, "beforeOffset", d.Before, "evidence", d.Reason, "recordedIn", s.dir.DeletedTopics())
	}
	for _, q := range queues.All() {
		if before := all[q.Topic].BeforeIn(q.ID); q.MaxPhysical() > 0 && q.FirstPhysical() < before {
			q.Discard()
			from := recovery.Clamp(s.log.Min(), before, o.end.Offset)
			o.start.Queues, o.start.Dispatch = min(o.start.Queues, from), min(o.start.Dispatch, from)
		}
	}
	if len(found) == 0 {
		return nil, nil
	}
	return all, nil
}

// recordDeletions saves what findDeletions returned. It must precede the abort marker and the
// checkpoint, which overwrite the evidence. If the disk is full, the cleaner saves it later.
func (o *opener) recordDeletions(all storedir.DeletedTopics) error {
	if all == nil {
		return nil
	}
	err := o.store.dir.SaveDeletedTopics(all)
	if d := o.store.dispatch; d != nil && (err == nil || fsutil.IsDiskFull(err)) {
		d.SetDeletions(all, err == nil)
		return nil
	}
	return err
}
