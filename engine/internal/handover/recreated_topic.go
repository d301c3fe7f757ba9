package handover

import (
	"cmp"
	"slices"
	"strings"

	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/logscan"
	"commitlab/engine/internal/queuemap"
	"commitlab/engine/internal/storedir"
	"commitlab/engine/message"
)

// A Deletion states that a queue's records below a log offset were deleted with their topic.
type Deletion struct {
	queuemap.Key
	Before int64
}

// FindDeletions finds the queues whose offsets restart at 0 in the commit log. This happens when
// RocketMQ deletes a topic and creates it again. The records before the restart count as deleted,
// because the later records reuse their queue offsets.
//
// spans summarizes each queue's records. entryRanges holds the log range that
// each queue's entries refer to. FindDeletions returns the deletions that are missing from
// recorded, sorted by queue, and a copy of recorded that includes them.
func FindDeletions(
	spans map[queuemap.Key]logscan.Span,
	entryRanges map[queuemap.Key]commitlog.Range,
	recorded storedir.DeletedTopics,
) (found []Deletion, all storedir.DeletedTopics) {
	all = recorded.Clone()
	for key, span := range spans {
		isNewRestart := span.EndBeforeRestart > recorded[key.Topic].BeforeIn(key.ID)
		if !isNewRestart || brokerNeverDeletes(key.Topic) {
			continue
		}
		// A deletion removes the older entries. If the queue has entries on both sides of the
		// restart, the record's queue offset is corrupt instead.
		if entries := entryRanges[key]; entries.From < span.From && span.From < entries.To {
			continue
		}
		found = append(found, Deletion{key, span.EndBeforeRestart})
		all.DeleteQueue(key.Topic, key.ID, span.EndBeforeRestart)
	}
	slices.SortFunc(found, func(a, b Deletion) int { return compareQueues(a.Key, b.Key) })
	return found, all
}

func compareQueues(a, b queuemap.Key) int {
	return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.ID, b.ID))
}

// brokerNeverDeletes reports whether a topic is one of those that a broker refuses to delete.
func brokerNeverDeletes(topic string) bool {
	return topic == message.ScheduleTopic || strings.HasPrefix(strings.ToLower(topic), "rmq_sys_")
}
