package engine

import (
	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/consumequeue"
)

// A QueueName identifies a queue.
type QueueName struct {
	Topic string
	ID    int32 // the QueueID of the queue's messages
}

// Queues returns the queues of the store, ordered by topic and id. None is there
// before its first message; one whose messages are all gone still is.
func (s *Store) Queues() []QueueName {
	if s.queues == nil {
		return nil
	}
	entries := s.queues.All()
	names := make([]QueueName, len(entries))
	for i, e := range entries {
		names[i] = QueueName{Topic: e.Topic, ID: e.ID}
	}
	return names
}

// QueueBounds returns the offset of the first message a queue still has and of
// the one behind its last. Both are 0 for an unknown queue.
func (s *Store) QueueBounds(topic string, queueID int32) (first, next int64) {
	return queueBounds(s.queue(topic, queueID), s.log)
}

// queueBounds is QueueBounds for q, which may be nil.
func queueBounds(q *consumequeue.Queue, log *commitlog.Log) (first, next int64) {
	if q == nil {
		return 0, 0
	}
	return q.MinIn(log.Min()), q.Max()
}

// queue returns a queue, nil if there is none or the store does not dispatch.
func (s *Store) queue(topic string, id int32) *consumequeue.Queue {
	if s.queues == nil {
		return nil
	}
	return s.queues.Get(topic, id)
}
