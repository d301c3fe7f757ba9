package recovery

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strings"

	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/storedir"
	"commitlab/engine/message"
)

// Evidence is what a store directory shows of the topics that RocketMQ has deleted. RocketMQ
// records no deletion. It removes the queue directories of the topic, leaves its records in the
// log, and assigns queue offsets from 0 again if the topic is created again.
type Evidence struct {
	Clean bool // there is no abort marker
	Saved storedir.Checkpoint
	// Log has the records of each queue; see End.Queues.
	Log map[commitlog.QueueKey]commitlog.Span
	// Queues has, for each queue directory, the part of the log from the record of its first entry
	// to the end of the record of its last entry. The range is zero if there is no entry.
	Queues map[commitlog.QueueKey]commitlog.Range
	// Listed is the broker's table of topics, nil if there is none.
	Listed map[string]bool
	// Known are the deletions that are recorded already.
	Known storedir.DeletedTopics
}

// A Deletion states that the records of a queue before a log offset were deleted with their topic.
type Deletion struct {
	commitlog.QueueKey
	Before int64
	Reason string // the evidence, for the operator
}

// FindDeletions returns the deletions that are not recorded yet, sorted by queue, and a copy of
// e.Known that includes them. Records of a queue count as deleted
//
//  1. if they precede a restart of its queue offsets at 0, unless the queue has entries on both
//     sides of the restart;
//  2. if the queue has no entries and was last written before another queue of the topic
//     restarted: the topic was created again with fewer queues;
//  3. if the queue has no entries for them and the broker's table does not list the topic;
//  4. if RocketMQ was shut down cleanly, so that it had dispatched everything, the queue has no
//     directory, queues of other topics exist, and no table lists the topic.
//
// Rules 2 to 4 apply only if this engine was not the last writer, because it records its own
// deletions. A run of RocketMQ without any put leaves the checkpoint as it was and goes unnoticed.
// Rules 2 and 4 do not apply if another queue shows that the topic outlived the records. In every
// other case a missing queue counts as lost and is rebuilt.
func FindDeletions(e Evidence) (found []Deletion, all storedir.DeletedTopics) {
	topics := make(map[string][]commitlog.QueueKey)
	for key, span := range e.Log {
		if span.To > 0 && e.deletable(key.Topic) {
			topics[key.Topic] = append(topics[key.Topic], key)
		}
	}
	anyQueue := slices.ContainsFunc(slices.Collect(maps.Values(e.Queues)), func(r commitlog.Range) bool { return r.To > 0 })
	for _, keys := range topics {
		t := e.topic(keys)
		for _, key := range keys {
			if before, reason := e.deleted(key, t, anyQueue); before > e.Known[key.Topic].BeforeIn(key.ID) {
				found = append(found, Deletion{key, before, reason})
			}
		}
	}
	slices.SortFunc(found, func(a, b Deletion) int { return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.ID, b.ID)) })
	all = e.Known.Clone()
	for _, d := range found {
		all.DeleteQueue(d.Topic, d.ID, d.Before)
	}
	return found, all
}

// deletable reports whether deletions of a topic are inferred. A broker never deletes its system
// topics, and the scan of a log that this engine wrote last leaves out light queues.
func (e *Evidence) deletable(topic string) bool {
	if strings.HasPrefix(topic, message.LightTopicPrefix) {
		return !e.Saved.Positions.Known
	}
	return topic != message.ScheduleTopic && !strings.HasPrefix(strings.ToLower(topic), "rmq_sys_")
}

// restarted reports whether rule 1 finds a deletion that is not recorded yet.
func (e *Evidence) restarted(key commitlog.QueueKey) bool {
	span, queue := e.Log[key], e.Queues[key]
	return span.Earlier > e.Known[key.Topic].BeforeIn(key.ID) && !(queue.From < span.From && span.From < queue.To)
}

// topicEvidence is what the queues of a topic show together.
type topicEvidence struct {
	// deletion is the part of the log in which the topic was last deleted, judging by restarts;
	// zero if it was not.
	deletion commitlog.Range
	// existed is the log offset from which on the topic has existed, judging by queue entries.
	existed int64
}

func (e *Evidence) topic(keys []commitlog.QueueKey) topicEvidence {
	t := topicEvidence{existed: math.MaxInt64}
	d := commitlog.Range{To: math.MaxInt64}
	for _, key := range keys {
		if queue := e.Queues[key]; queue.To > 0 {
			t.existed = min(t.existed, queue.From)
		}
		if e.restarted(key) {
			d.From = max(d.From, e.Log[key].Earlier)
		}
	}
	for _, key := range keys {
		if span := e.Log[key]; e.restarted(key) && span.From >= d.From {
			d.To = min(d.To, span.From)
		}
	}
	// A queue that continues across the restart shows that only the restarted queue was lost.
	continues := func(key commitlog.QueueKey) bool { return e.Log[key].From < d.From && e.Log[key].To > d.To }
	if d.From > 0 && !slices.ContainsFunc(keys, continues) {
		t.deletion = d
	}
	return t
}

// deleted applies the rules to one queue and returns the log offset before which its records are
// deleted, or 0.
func (e *Evidence) deleted(key commitlog.QueueKey, t topicEvidence, anyQueue bool) (before int64, reason string) {
	span := e.Log[key]
	queue, exists := e.Queues[key]
	if c := e.Saved; !c.Positions.Known {
		// A clean shutdown of RocketMQ leaves times in the checkpoint; an early kill may not.
		shutDown := e.Clean && max(c.CommitLogMs, c.ConsumeQueueMs) > 0
		removed := shutDown && !exists
		unlisted := (shutDown || !e.Clean) && e.Listed != nil && !e.Listed[key.Topic] &&
			!strings.HasPrefix(key.Topic, message.LightTopicPrefix) // the table has no light queues
		outlived := t.existed < span.To
		switch {
		case !outlived && span.To <= t.deletion.To && (span.From < t.deletion.From || !span.FromZero || removed):
			return span.To, "the topic was created again without this queue"
		case unlisted && !exists:
			return span.To, "the queue has no directory, and config/topics.json does not list the topic"
		case unlisted && span.From < queue.From && queue.From < span.To:
			return queue.From, "the queue has no entries for them, and config/topics.json does not list the topic"
		case !outlived && removed && anyQueue && !e.Listed[key.Topic]:
			return span.To, "the queue has no directory after a clean shutdown of RocketMQ"
		}
	}
	if e.restarted(key) {
		return span.Earlier, "the queue offsets restart at 0"
	}
	return 0, ""
}
