package engine

import (
	"fmt"

	"commitlab/engine/message"
)

// DeleteTopic deletes all queues of a topic. Afterwards Get reports [NoMessageInQueue] for them,
// and never returns a message that was put before the call. Results that readers still hold remain
// valid. Deleting an unknown topic is not an error.
//
// Removing thousands of queues takes seconds, during which other topics continue. Messages that are
// put to the topic meanwhile become readable afterwards.
//
// Delayed messages that wait for the topic are never delivered, not even to their light queues. If
// the topic is a light queue, they are delivered to their other queues only.
//
// The messages stay in the commit log until retention deletes their files, and until then At and
// Query still find them. The deletion is saved in the store directory, so recovery does not bring
// the queues back.
//
// Putting a message to the topic later creates its queue again. Queue offsets continue where they
// left off, so that no offset is used twice. This holds as long as the store stays open or the
// commit log still reaches back to the deletion.
//
// The error is [ErrIllegalMessage] for a system topic, [ErrNoDispatch] or [ErrClosing]. If files
// cannot be removed, DeleteTopic returns that error and may be called again; the store also retries
// after each retention pass. Until a retry succeeds, new messages of the topic do not appear in its
// queues.
func (s *Store) DeleteTopic(topic string) error {
	if s.dispatch == nil {
		return fmt.Errorf("delete topic %s: %w", topic, ErrNoDispatch)
	}
	if isSystemTopic(topic) {
		return fmt.Errorf("delete topic %s: %w: a system topic cannot be deleted", topic, ErrIllegalMessage)
	}
	if err := s.cleaner.DeleteTopic(topic); err != nil {
		return fmt.Errorf("delete topic %s: %w", topic, err)
	}
	if err := s.dispatch.RemoveQueues(topic); err != nil {
		return fmt.Errorf("delete topic %s: %w", topic, err)
	}
	return nil
}

// isSystemTopic reports whether a topic is reserved for delayed or transactional messages.
func isSystemTopic(topic string) bool {
	return topic == message.ScheduleTopic || topic == message.HalfTopic
}
