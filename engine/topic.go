package engine

import (
	"errors"
	"fmt"
	"maps"
	"time"

	"commitlab/engine/fsutil"
	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/recovery"
	"commitlab/engine/internal/storedir"
	"commitlab/engine/message"
)

// DeleteTopic removes all queues of a topic. From then on nothing is found in them
// of what was put before the call: Get answers NoMessageInQueue. Their files are
// taken down as those of the log are, so that readers who hold messages or units
// keep them. An unknown topic is no error.
//
// The records stay in the log until their files go, and are found by offset and
// key until then. That they belong to no queue any more is remembered in the store
// directory, so that no recovery brings them back.
//
// A message put to the topic later creates its queue anew. Its queue offset
// continues where the topic was, so that no offset is given to two messages,
// as long as the store stays open or the log reaches back to the deletion.
//
// It fails with ErrNoDispatch, with ErrClosing, or if files cannot be removed: then
// it may be called again, and the cleaner tries after each of its passes. Until one
// succeeds nothing that was put to the topic since is found in its queues.
func (s *Store) DeleteTopic(topic string) error {
	if s.dispatch == nil {
		return fmt.Errorf("delete topic %s: %w", topic, ErrNoDispatch)
	}
	if isSystemTopic(topic) {
		return fmt.Errorf("delete topic %s: %w: the topic is the store's own", topic, ErrIllegalMessage)
	}
	// Deletions and cleaning are one at a time, and none comes after Close.
	s.cleaner.mu.Lock()
	defer s.cleaner.mu.Unlock()
	if s.cleaner.stopped {
		return fmt.Errorf("delete topic %s: %w", topic, ErrClosing)
	}
	if err := s.dispatch.forget(topic, s.dir); err != nil {
		return fmt.Errorf("delete topic %s: %w", topic, err)
	}
	return nil
}

// isSystemTopic reports whether the store needs a topic for its own work.
func isSystemTopic(topic string) bool {
	return topic == message.ScheduleTopic || topic == message.HalfTopic
}

// forget deletes the queues of a topic while dispatch waits.
func (d *dispatcher) forget(topic string, dir storedir.Layout) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	end, next := d.log.QueueOffsets(topic)
	if len(next) > 0 { // else no record of it could come back
		// A power cut must not leave a log that ends before: what is then put there
		// was never deleted.
		if err := d.log.Flush(); err != nil {
			return err
		}
		deleted := d.deleted.Clone()
		deleted[topic] = storedir.DeletedTopic{Before: end, Next: next}
		if err := d.saveDeletions(deleted, dir); err != nil {
			return err
		}
	}
	d.known.DropTopic(topic)
	d.aside.forget(topic)
	defer d.deletions.Add(1)
	return d.queues.Delete(topic, time.Now())
}

// forgetForgotten drops what is remembered of deleted topics whose records have
// left the log, and saves the deletions that Open could not save.
func (d *dispatcher) forgetForgotten(dir storedir.Layout) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	first := d.log.Min()
	left := maps.Clone(d.deleted)
	maps.DeleteFunc(left, func(_ string, t storedir.DeletedTopic) bool { return t.Last() <= first })
	if len(left) == len(d.deleted) && !d.unsaved {
		return nil
	}
	return d.saveDeletions(left, dir)
}

// cutDeletions keeps deletions to a log that recovery has ended at an offset,
// durably: what is put behind it is put after them, though a deletion may have
// been remembered when the log reached further than was durable.
func (d *dispatcher) cutDeletions(end int64, dir storedir.Layout) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	cut, changed := d.deleted.Clone(), false
	for topic, deletion := range cut {
		if deletion.Last() > end {
			deletion.Before, changed = min(deletion.Before, end), true
			for id, before := range deletion.QueueBefore {
				deletion.QueueBefore[id] = min(before, end)
			}
			cut[topic] = deletion
		}
	}
	if !changed {
		return nil
	}
	return d.saveDeletions(cut, dir)
}

// saveDeletions replaces what is remembered of deleted topics. The caller holds mu.
func (d *dispatcher) saveDeletions(deleted storedir.DeletedTopics, dir storedir.Layout) error {
	if err := dir.SaveDeletedTopics(deleted); err != nil {
		return err
	}
	d.deleted, d.unsaved = deleted, false
	return nil
}

// finishDeletions removes the queues of topics whose deletion a crash interrupted:
// those with nothing from after it.
func (d *dispatcher) finishDeletions() error {
	if len(d.deleted) == 0 {
		return nil
	}
	newest := make(map[string]int64) // topic: log offset behind its last record with a unit
	for _, e := range d.queues.All() {
		newest[e.Topic] = max(newest[e.Topic], e.MaxPhysical())
	}
	var errs []error
	for topic, deletion := range d.deleted {
		if end, ok := newest[topic]; ok && end <= deletion.Before {
			errs = append(errs, d.queues.Delete(topic, time.Now()))
		}
	}
	return errors.Join(errs...)
}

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
		d.deleted, d.unsaved = all, err != nil
		return nil
	}
	return err
}
