package handover

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/logscan"
	"commitlab/engine/internal/queuemap"
	"commitlab/engine/internal/storedir"
)

// What [MissingQueues.Resolve] does with a queue that may be either lost or deleted.
const (
	RejectMissing  = "reject"
	RebuildMissing = "rebuild"
	DeleteMissing  = "delete"
)

// ErrLostOrDeleted means that the files do not show whether RocketMQ has deleted a topic.
var ErrLostOrDeleted = errors.New("cannot tell whether RocketMQ has deleted a topic")

// MissingQueues decides which queues RocketMQ has deleted. RocketMQ removes the directories of all
// queues of a deleted topic, but leaves the records in the log, so a deleted queue looks like a
// lost one.
type MissingQueues struct {
	Evidence *Evidence                     // nil if RocketMQ cannot have deleted any queue
	Spans    map[queuemap.Key]logscan.Span // the records of each queue, from a scan of the whole log
	LogEnd   int64
	Entries  map[queuemap.Key]commitlog.Range // the log range of each queue that has a directory
	Deleted  storedir.DeletedTopics           // the known deletions
}

// A fate is what has happened to a queue.
type fate int

const (
	kept fate = iota // or lost; recovery completes the queue
	deletedByBroker
	unclear
)

// Resolve adds the deletions that it finds to m.Deleted, and returns them sorted by queue. policy
// applies to the unclear cases. With RejectMissing, they are an error that wraps ErrLostOrDeleted.
func (m MissingQueues) Resolve(policy string) (found []Deletion, err error) {
	if m.Evidence == nil {
		return nil, nil
	}
	var queuedEnd int64
	for _, entries := range m.Entries {
		queuedEnd = max(queuedEnd, entries.To)
	}
	topics := m.topics()
	// A list without any topic of the log says nothing. That of a replica may be like this.
	anyListed := slices.ContainsFunc(topics, func(t *topicState) bool { return m.Evidence.Topics[t.name] })
	if anyListed && queuedEnd == 0 {
		return nil, nil // someone has removed all queues, so that they are rebuilt
	}
	var unclearQueues []queuemap.Key
	for _, t := range topics {
		// The broker does not learn of the topics that this engine adds.
		t.unlisted = m.Evidence.OnlyRocketMQ && anyListed && !m.Evidence.Topics[t.name]
		for _, key := range t.queues {
			switch f := m.fateOf(key, t, queuedEnd); {
			case f == deletedByBroker, f == unclear && policy == DeleteMissing:
				found = append(found, m.delete(key, t))
			case f == unclear && policy != RebuildMissing:
				unclearQueues = append(unclearQueues, key)
			}
		}
	}
	if len(unclearQueues) > 0 {
		return found, lostOrDeletedError(unclearQueues)
	}
	return found, nil
}

// A topicState sums up the queues of a topic. All offsets are log offsets.
type topicState struct {
	name     string
	queues   []queuemap.Key // those with records that are not known to be deleted
	unlisted bool           // the broker's list of topics can be trusted, and this one is not in it
	// The topic has not been deleted since keptSince, because a complete queue begins there.
	keptSince int64
	// The topic was deleted between these offsets, because the offsets of a queue restart.
	restart commitlog.Range
}

// topics returns the state of each topic that RocketMQ can delete, sorted by name.
func (m MissingQueues) topics() (topics []*topicState) {
	byName := make(map[string]*topicState)
	for _, key := range slices.SortedFunc(maps.Keys(m.Spans), compareQueues) {
		span := m.Spans[key]
		if brokerNeverDeletes(key.Topic) || span.To <= m.Deleted[key.Topic].BeforeIn(key.ID) {
			continue
		}
		t := byName[key.Topic]
		if t == nil {
			t = &topicState{name: key.Topic, keptSince: m.LogEnd}
			byName[key.Topic], topics = t, append(topics, t)
		}
		t.queues = append(t.queues, key)
		if span.EndBeforeRestart > t.restart.From {
			t.restart = commitlog.Range{From: span.EndBeforeRestart, To: span.From}
		}
	}
	for key, entries := range m.Entries { // includes the queues whose records have all expired
		if t := byName[key.Topic]; t != nil && entries.To > 0 && !m.isIncomplete(key) {
			t.keptSince = min(t.keptSince, entries.From)
		}
	}
	return topics
}

// isIncomplete reports whether a queue has no directory, or was created again without its first
// records. RocketMQ does the latter at startup, for the deleted records at the end of the log.
func (m MissingQueues) isIncomplete(key queuemap.Key) bool {
	entries, exists := m.Entries[key]
	if !exists {
		return true
	}
	span := m.Spans[key]
	firstIsLive := span.To > 0 && span.From >= m.Deleted[key.Topic].BeforeIn(key.ID)
	return firstIsLive && span.From < entries.From && m.Evidence.StartsWithPlaceholder(key.Topic, key.ID)
}

// fateOf decides what has happened to a queue of the topic t. queuedEnd is the log offset after the
// newest record in any queue.
func (m MissingQueues) fateOf(key queuemap.Key, t *topicState, queuedEnd int64) fate {
	span := m.Spans[key]
	_, exists := m.Entries[key]
	switch {
	case !m.isIncomplete(key), !exists && t.keptSince < span.To:
		return kept
	case span.From < t.restart.From && span.To <= t.restart.To:
		return deletedByBroker
	case m.Evidence.Crashed && span.From >= queuedEnd:
		return kept // RocketMQ had not yet dispatched its records
	case t.unlisted && t.keptSince == m.LogEnd: // no queue of the topic is complete
		return deletedByBroker
	}
	return unclear
}

// delete records the deletion of a queue in m.Deleted. The queue's offsets continue.
func (m MissingQueues) delete(key queuemap.Key, t *topicState) Deletion {
	if entries, exists := m.Entries[key]; exists && !t.unlisted { // RocketMQ serves those entries
		m.Deleted.DeleteQueue(key.Topic, key.ID, entries.From)
		return Deletion{key, entries.From}
	}
	span := m.Spans[key]
	m.Deleted.DeleteQueue(key.Topic, key.ID, span.To)
	deletion := m.Deleted[key.Topic]
	deletion.Next = deletion.Next.With(map[int32]int64{key.ID: span.NextQueueOffset})
	m.Deleted[key.Topic] = deletion
	return Deletion{key, span.To}
}

func lostOrDeletedError(queues []queuemap.Key) error {
	const maxListed = 20
	var names []string
	for _, q := range queues[:min(len(queues), maxListed)] {
		names = append(names, fmt.Sprintf("%s/%d", q.Topic, q.ID))
	}
	if len(queues) > maxListed {
		names = append(names, fmt.Sprintf("and %d more", len(queues)-maxListed))
	}
	return fmt.Errorf("%w: the commit log has messages of the queues %q, but their files are missing or incomplete; "+
		"set option onMissingQueue to %q if they were deleted, or to %q to keep their messages",
		ErrLostOrDeleted, names, DeleteMissing, RebuildMissing)
}
