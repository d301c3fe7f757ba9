package engine

import (
	"commitlab/engine/fsutil"
	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/recovery"
	"commitlab/engine/internal/storedir"
)

// findDeletions infers which topics RocketMQ has deleted. If it finds any that were not known, it
// returns the full list of deleted topics. Otherwise it returns nil. It marks queues that still
// have entries for deleted records to be rebuilt, but changes no files.
func (o *opener) findDeletions() (all storedir.DeletedTopics, err error) {
	s := o.store
	queues := s.queues
	// Check even without dispatch, because the next checkpoint destroys the evidence.
	if queues == nil {
		if o.saved.Positions.Known || !mayExist(s.dir.ConsumeQueue()) {
			return nil, nil
		}
		if queues, err = o.loadQueues(false); err != nil { // the commit log is still usable
			s.opt.Logger.Warn("cannot read the consume queues, so topics that RocketMQ has deleted are not detected", "err", err)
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
		s.opt.Logger.Warn("detected a topic that RocketMQ has deleted; its old messages are not added to the consume queue",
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

// recordDeletions saves the list of topics that RocketMQ is inferred to have deleted. It must run
// before Open writes the abort marker and the checkpoint, because the inference depends on their
// previous state. If the disk is full, the list is saved later by the cleaner.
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
