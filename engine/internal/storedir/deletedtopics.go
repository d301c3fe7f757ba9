package storedir

import "maps"

// DeletedTopics are the topics, by name, that were deleted while the commit log may
// still have had records of them. It has the deletions of this engine, and those of RocketMQ that
// recovery has inferred. RocketMQ does not read the list; its recovery may bring such records back.
type DeletedTopics map[string]DeletedTopic

// A DeletedTopic is the place in the log at which a topic was deleted.
type DeletedTopic struct {
	// Before: its records before this log offset belong to no queue any more.
	Before int64 `json:"before"`
	// Next has the next queue offset of each queue at that place: with the queues
	// gone only these records knew it.
	Next map[int32]int64 `json:"next"`
	// QueueBefore is Before for single queues. RocketMQ does not record where it deleted a topic,
	// so the place is inferred for each queue.
	QueueBefore map[int32]int64 `json:"queueBefore,omitempty"`
}

// BeforeIn returns the log offset before which the records of a queue are deleted.
func (t DeletedTopic) BeforeIn(id int32) int64 { return max(t.Before, t.QueueBefore[id]) }

// Last returns the largest BeforeIn of all queues.
func (t DeletedTopic) Last() int64 {
	last := t.Before
	for _, before := range t.QueueBefore {
		last = max(last, before)
	}
	return last
}

// Clone returns a deep copy, which is never nil.
func (d DeletedTopics) Clone() DeletedTopics {
	clone := make(DeletedTopics, len(d))
	for topic, t := range d {
		clone[topic] = DeletedTopic{Before: t.Before, Next: maps.Clone(t.Next), QueueBefore: maps.Clone(t.QueueBefore)}
	}
	return clone
}

// DeleteQueue records that RocketMQ deleted the records of a queue before a log offset. The queue
// offsets then start at 0 again.
func (d DeletedTopics) DeleteQueue(topic string, id int32, before int64) {
	t := d[topic]
	if t.QueueBefore == nil {
		t.QueueBefore = make(map[int32]int64)
	}
	t.QueueBefore[id] = before
	delete(t.Next, id)
	d[topic] = t
}

// deletedTopicsFile is config/deletedTopics.json.
type deletedTopicsFile struct {
	Topics DeletedTopics `json:"topics"`
}

// DeletedTopics is the path of the list of deleted topics.
func (l Layout) DeletedTopics() string { return l.config("deletedTopics.json") }

// LoadDeletedTopics reads the list; without the file it is empty.
func (l Layout) LoadDeletedTopics() (DeletedTopics, error) {
	var f deletedTopicsFile
	if err := loadJSON(l.DeletedTopics(), &f); err != nil {
		return nil, err
	}
	return f.Topics, nil
}

// SaveDeletedTopics replaces the list durably; without any topic it removes the file.
func (l Layout) SaveDeletedTopics(topics DeletedTopics) error {
	if len(topics) == 0 {
		return removeIfThere(l.DeletedTopics())
	}
	return l.saveJSON(l.DeletedTopics(), deletedTopicsFile{topics})
}
