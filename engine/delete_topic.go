package engine

import (
	"fmt"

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
	if err := s.cleaner.deleteTopic(topic); err != nil {
		return fmt.Errorf("delete topic %s: %w", topic, err)
	}
	return nil
}

// isSystemTopic reports whether the store needs a topic for its own work.
func isSystemTopic(topic string) bool {
	return topic == message.ScheduleTopic || topic == message.HalfTopic
}
