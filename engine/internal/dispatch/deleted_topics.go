package dispatch

import (
	"errors"
	"maps"
	"slices"
	"time"

	"commitlab/engine/internal/storedir"
	"commitlab/engine/message"
)

// A fence keeps the new records of a topic out of its old queues, while its deletion is being
// saved.
type fence struct {
	topic string
	from  int64 // log offset of the deletion
}

// blocks reports whether rec belongs to the topic that is being deleted, and was written after the
// deletion began. Such a record must stay out of the topic's old queues. f is nil if no deletion is
// in progress.
func (f *fence) blocks(rec *message.Record) bool {
	return f != nil && rec.PhysicalOffset >= f.from && rec.Topic.Is(f.topic)
}

// Deleted returns the list of deleted topics, which the caller must not change.
func (d *Dispatcher) Deleted() storedir.DeletedTopics { return *d.deletedTopics.Load() }

// DeletedBefore returns the queue offset below which the messages of a queue were deleted with
// their topic, or 0.
func (d *Dispatcher) DeletedBefore(topic string, id int32) int64 { return d.Deleted()[topic].Next[id] }

// DeleteTopic records on disk that a topic is deleted, and hides its consume queues. If it
// succeeds, the caller must call RemoveQueues. Until that call ends, dispatch waits at the first
// new record of the topic.
func (d *Dispatcher) DeleteTopic(topic string) error {
	d.deletedMu.Lock()
	defer d.deletedMu.Unlock()

	d.mu.Lock()
	logEnd, nextOffsets := d.log.QueueOffsets(topic)
	// The fence keeps new records out of the old queues while mu is released for the disk write.
	d.deletionFence = &fence{topic: topic, from: logEnd}
	d.mu.Unlock()

	err := d.recordDeletion(topic, storedir.DeletedTopic{Before: logEnd, Next: nextOffsets})

	d.mu.Lock()
	defer d.mu.Unlock()
	d.deletionFence = nil // whether or not the deletion was saved
	if err != nil {
		return err
	}
	d.queueCache.DropTopic(topic)
	d.queues.Detach(topic)
	for id := range nextOffsets {
		d.waiters.notify([]byte(topic), id)
	}
	return nil
}

// recordDeletion durably adds a topic to the list of deleted topics. Even a topic without queues is
// added, because it may have delayed or prepared messages. The caller holds deletedMu.
func (d *Dispatcher) recordDeletion(topic string, deletion storedir.DeletedTopic) error {
	// The deletion hides the topic's records below deletion.Before, so the log must
	// be durable up to there. Otherwise a power failure could shorten the log, and new records of
	// the topic would be written below that offset and be hidden too.
	if err := d.log.Flush(); err != nil {
		return err
	}
	deletedTopics := maps.Clone(d.Deleted()) // shares the other topics' maps, which never change
	deletedTopics[topic] = deletion
	// If the append fails, a rewrite may still succeed, because it can use the spare files.
	if d.appendsLeft == 0 || d.dir.AppendDeletedTopic(topic, deletion) != nil {
		return d.saveDeletions(deletedTopics)
	}
	d.appendsLeft--
	d.deletionsAppended = true
	d.deletedTopics.Store(&deletedTopics)
	return nil
}

// RemoveQueues removes the files of a topic after DeleteTopic. That takes seconds for thousands of
// queues, so the caller should hold no lock. It may run during or after Finish.
func (d *Dispatcher) RemoveQueues(topic string) error {
	err := d.queues.Remove(topic, time.Now())
	d.deletionCount.Add(1) // failed removals count too
	return err
}

// PruneDeletions forgets the deleted topics that have no queue offsets to continue, no records in
// the log and no queue files. It also saves any changes that Open has not saved.
func (d *Dispatcher) PruneDeletions() error {
	d.deletedMu.Lock()
	defer d.deletedMu.Unlock()
	logMin := d.log.MinOffset()
	topicsWithFiles := d.queues.Detached()
	var obsolete []string
	for topic, deletion := range d.Deleted() {
		if len(deletion.Next) == 0 && deletion.Last() <= logMin && !slices.Contains(topicsWithFiles, topic) {
			obsolete = append(obsolete, topic)
		}
	}
	if len(obsolete) == 0 && !d.deletionsUnsaved {
		return nil
	}
	remaining := maps.Clone(d.Deleted())
	for _, topic := range obsolete {
		delete(remaining, topic)
	}
	return d.saveDeletions(remaining)
}

// mergeAppendedDeletions rewrites the file of deletions as one JSON value, in which any truncation
// is noticed.
func (d *Dispatcher) mergeAppendedDeletions() {
	d.deletedMu.Lock()
	defer d.deletedMu.Unlock()
	if d.deletionsAppended {
		_ = d.saveDeletions(d.Deleted()) // after a failure, the file is still complete
	}
}

// truncateDeletions adjusts the list of deleted topics after recovery has truncated the commit log
// to the offset end. Each deletion hides the topic's records below some log offset. If that offset
// is past end, it would also hide new records, so it is lowered to end. The adjusted list is saved
// and returned.
func truncateDeletions(dir storedir.Layout, deleted storedir.DeletedTopics, end int64) (storedir.DeletedTopics, error) {
	lowered := deleted.Clone()
	changed := false
	for topic, deletion := range lowered {
		if deletion.Last() > end {
			changed = true
			deletion.Before = min(deletion.Before, end)
			for id, before := range deletion.QueueBefore {
				deletion.QueueBefore[id] = min(before, end)
			}
			lowered[topic] = deletion
		}
	}
	if !changed {
		return deleted, nil
	}
	return lowered, dir.SaveDeletedTopics(lowered)
}

// WithDeletions calls f with the list of deleted topics, and returns its error. DeleteTopic blocks
// until f returns, so the list stays current while f appends records.
func (d *Dispatcher) WithDeletions(f func(storedir.DeletedTopics) error) error {
	d.deletedMu.Lock()
	defer d.deletedMu.Unlock()
	return f(d.Deleted())
}

// saveDeletions writes a new list of deleted topics to disk and then makes it the current list. The
// caller holds deletedMu.
//
// The next rewrite is due after as many appends as the list has topics. On average, a deletion thus
// writes a constant amount, and deleting one topic again and again does not make the file grow.
func (d *Dispatcher) saveDeletions(deleted storedir.DeletedTopics) error {
	d.appendsLeft = 0 // a failure leaves the file in an unknown state
	if err := d.dir.SaveDeletedTopics(deleted); err != nil {
		return err
	}
	d.deletedTopics.Store(&deleted)
	d.deletionsUnsaved, d.deletionsAppended = false, false
	d.appendsLeft = len(deleted)
	return nil
}

// recoverDeletions sets the list of deleted topics, and completes the deletions that a crash
// interrupted. It removes the queues of each deleted topic that has received no message since.
func (d *Dispatcher) recoverDeletions(deleted storedir.DeletedTopics) error {
	if d.deletionsAppended {
		if err := d.dir.SyncDeletedTopics(); err != nil {
			return err
		}
	}
	deleted, err := truncateDeletions(d.dir, deleted, d.log.Committed())
	if err != nil {
		return err
	}
	d.deletedTopics.Store(&deleted)
	if len(deleted) == 0 {
		return nil
	}
	topicEnds := make(map[string]int64) // by topic, the log offset after its last queued record
	for _, q := range d.queues.All() {
		topicEnds[q.Topic] = max(topicEnds[q.Topic], q.MaxPhysical())
	}
	var errs []error
	for topic, deletion := range deleted {
		if topicEnd, ok := topicEnds[topic]; ok && topicEnd <= deletion.Before {
			errs = append(errs, d.queues.Delete(topic, time.Now()))
		}
	}
	return errors.Join(errs...)
}
