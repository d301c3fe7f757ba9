package engine

// A QueueName identifies a queue.
type QueueName struct {
	Topic string
	ID    int32 // the QueueID of the queue's messages
}

// Queues returns the queues of the store, sorted by topic and ID. A queue exists once its first
// message has been dispatched, and continues to exist after all its messages have expired.
func (s *Store) Queues() []QueueName {
	entries := s.queues.All()
	names := make([]QueueName, len(entries))
	for i, e := range entries {
		names[i] = QueueName{Topic: e.Topic, ID: e.ID}
	}
	return names
}

// QueueBounds returns the range of queue offsets that can be read: first is the offset of the
// oldest message that has not been deleted, and next is the offset after the newest dispatched
// message. They are equal if the queue is empty, and both are 0 if it does not exist.
func (s *Store) QueueBounds(topic string, queueID int32) (first, next int64) {
	return s.reader.Bounds(s.queues.Get(topic, queueID))
}
