package dispatch

import (
	"errors"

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

// DeleteTopic records on disk that a topic is deleted, and hides its consume queues. If it
// succeeds, the caller must call Table.Remove. Until that call ends, dispatch waits at the first
// new record of the topic. Calls of DeleteTopic must not overlap.
func (d *Dispatcher) DeleteTopic(topic string) error {
	var logEnd int64
	var nextOffsets map[int32]int64
	err := d.deleted.Add(topic, func() (int64, map[int32]int64, error) {
		d.mu.Lock()
		logEnd, nextOffsets = d.log.QueueOffsets(topic)
		// The fence keeps new records out of the old queues while mu is released for the disk write.
		d.deletionFence = &fence{topic: topic, from: logEnd}
		d.mu.Unlock()
		// The deletion hides the topic's records below logEnd, so the log must be durable up to there.
		// Otherwise a power failure could shorten the log, and new records of the topic would be
		// written below that offset and be hidden too.
		return logEnd, nextOffsets, d.log.Flush()
	})

	d.mu.Lock()
	d.deletionFence = nil // whether or not the deletion was saved
	if err != nil {
		d.mu.Unlock()
		return err
	}
	d.queueCache.DropTopic(topic)
	d.queues.Detach(topic)
	d.mu.Unlock()

	d.log.ForgetQueueOffsets(topic, nextOffsets)
	for id := range nextOffsets {
		d.waiters.notify([]byte(topic), id)
	}
	d.onDetached(topic)
	return nil
}

// PruneDeletions forgets the deleted topics that no longer matter; see [deleted.Topics.Prune].
func (d *Dispatcher) PruneDeletions() error {
	return d.deleted.Prune(d.log.MinOffset(), d.queues.Detached())
}

// completeDeletions completes the deletions that a crash interrupted. It removes the queues of each
// deleted topic that has received no message since.
func (d *Dispatcher) completeDeletions() error {
	d.queues.DetachDeleted(d.deleted.Before)
	var errs []error
	for _, topic := range d.queues.Detached() {
		errs = append(errs, d.queues.Remove(topic))
	}
	return errors.Join(errs...)
}
