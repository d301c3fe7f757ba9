// Package queuemap provides a map whose keys are consume queues, for the paths that look up the queue
// of every record.
package queuemap

import "iter"

// A Key identifies a consume queue by topic and queue ID.
type Key struct {
	Topic string
	ID    int32
}

// A Map maps consume queues to values, which are created on first use and never move in
// memory. It caches recently used queues to avoid hashing the topic, which would take a third of
// the time needed to append or scan a record. The zero Map is empty. It is not safe for
// concurrent use.
type Map[V any] struct {
	all    map[Key]*queueValue[V]
	recent [Hashes]*queueValue[V]    // indexed by Hash
	newest map[string]*queueValue[V] // by topic, the start of the list of its queues
}

type queueValue[V any] struct {
	Key
	value V
	older *queueValue[V] // the next in the list of the topic's queues
}

// Hashes is the number of different results of Hash. It is a power of two.
const Hashes = 1024

// Hash returns a small hash of a queue. For speed it hashes only the queue ID and the last two
// bytes of the topic, which is enough to distinguish numbered topics.
func Hash[T ~string | ~[]byte](topic T, id int32) uint32 {
	hash := uint32(id)
	if n := len(topic); n > 1 {
		const queuesPerTopic = 16 // the most that brokers commonly have
		hash += queuesPerTopic * (10*uint32(topic[n-2]) + uint32(topic[n-1]))
	}
	return hash % Hashes
}

// GetOrAdd returns a pointer to the value for a queue, and creates a zero value if there is none.
func (m *Map[V]) GetOrAdd(topic string, id int32) *V {
	slot := &m.recent[Hash(topic, id)]
	if entry := *slot; entry != nil && entry.ID == id && entry.Topic == topic {
		return &entry.value
	}
	entry := m.all[Key{topic, id}]
	if entry == nil {
		entry = m.add(Key{topic, id})
	}
	*slot = entry
	return &entry.value
}

// GetOrAddBytes returns a pointer to the value for a queue, like the GetOrAdd method, but takes the
// topic as a byte slice. It copies the topic only when it adds a new queue.
func (m *Map[V]) GetOrAddBytes(topic []byte, id int32) *V {
	slot := &m.recent[Hash(topic, id)]
	if entry := *slot; entry != nil && entry.ID == id && entry.Topic == string(topic) {
		return &entry.value
	}
	entry := m.all[Key{string(topic), id}] // converting inside the index does not allocate
	if entry == nil {
		entry = m.add(Key{string(topic), id})
	}
	*slot = entry
	return &entry.value
}

// Get returns the value for a queue, or the zero value if there is none.
func (m *Map[V]) Get(topic string, id int32) (value V) {
	if v := m.all[Key{topic, id}]; v != nil {
		return v.value
	}
	return value
}

func (m *Map[V]) add(key Key) *queueValue[V] {
	if m.all == nil {
		m.all = make(map[Key]*queueValue[V])
		m.newest = make(map[string]*queueValue[V])
	}
	v := &queueValue[V]{Key: key, older: m.newest[key.Topic]}
	m.all[key], m.newest[key.Topic] = v, v
	return v
}

// Len returns the number of queues in the map.
func (m *Map[V]) Len() int { return len(m.all) }

// All returns an iterator over the queues and their values, in unspecified order.
func (m *Map[V]) All() iter.Seq2[Key, V] {
	return func(yield func(Key, V) bool) {
		for key, v := range m.all {
			if !yield(key, v.value) {
				return
			}
		}
	}
}

// Topic returns an iterator over the IDs and values of one topic's queues, in unspecified order. It
// visits no other topic.
func (m *Map[V]) Topic(topic string) iter.Seq2[int32, V] {
	return func(yield func(int32, V) bool) {
		for v := m.newest[topic]; v != nil; v = v.older {
			if !yield(v.ID, v.value) {
				return
			}
		}
	}
}

// DropTopic removes all queues of a topic from the map.
func (m *Map[V]) DropTopic(topic string) {
	for id := range m.Topic(topic) {
		delete(m.all, Key{topic, id})
	}
	delete(m.newest, topic)
	clear(m.recent[:]) // the cache may point to removed queues
}
