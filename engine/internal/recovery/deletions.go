package recovery

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/storedir"
	"commitlab/engine/message"
)

// Evidence holds the facts from which [FindDeletions] infers the topics that RocketMQ has deleted.
// RocketMQ does not record deletions. It removes the topic's queue directories, leaves the records
// in the log, and restarts the queue offsets at 0 if the topic is created again.
type Evidence struct {
	CleanShutdown bool
	Checkpoint    storedir.Checkpoint
	// RecordSpans summarizes each queue's records in the commit log; see End.QueueSpans.
	RecordSpans map[commitlog.QueueKey]commitlog.Span
	// EntryRanges holds, for each queue directory, the log range that its entries refer to. The
	// range is zero if the queue has no entries.
	EntryRanges map[commitlog.QueueKey]commitlog.Range
	// BrokerTopics is the broker's topic table, or nil if there is none.
	BrokerTopics map[string]bool
	// RecordedDeletions holds the contents of config/deletedTopics.json.
	RecordedDeletions storedir.DeletedTopics
}

// A Deletion states that a queue's records below a log offset were deleted with their topic.
type Deletion struct {
	commitlog.QueueKey
	Before int64
	Reason string // the evidence, as text for the operator
}

// FindDeletions infers which queues RocketMQ has deleted. It returns the newly found deletions,
// sorted by queue, and a copy of e.RecordedDeletions that includes them. Records of a queue count
// as deleted under these rules:
//
//  1. The queue's offsets restart at 0 after the records. The rule does not apply if the queue
//     has entries from both before and after the restart.
//  2. The queue has no entries, and another queue of the topic restarted after this one was
//     last written. The topic was therefore created again with fewer queues.
//  3. The queue has no entries for the records, and the broker's topic table omits the topic.
//  4. The queue has no directory after a clean RocketMQ shutdown, although other topics have
//     queues, and no topic table lists the topic.
//
// Rules 2 to 4 apply only if the checkpoint shows that RocketMQ was the last writer, because this
// engine records its own deletions. (RocketMQ counts as a writer once it has stored a message.)
// Rules 2 and 4 do not apply if another queue shows that the topic existed the whole time. Any
// other missing queue is considered lost and is rebuilt.
func FindDeletions(e Evidence) (found []Deletion, all storedir.DeletedTopics) {
	queuesByTopic := make(map[string][]commitlog.QueueKey)
	for key, span := range e.RecordSpans {
		hasRecords := span.To > 0
		if hasRecords && e.deletable(key.Topic) {
			queuesByTopic[key.Topic] = append(queuesByTopic[key.Topic], key)
		}
	}
	anyEntries := e.anyQueueHasEntries()
	for _, keys := range queuesByTopic {
		topic := e.combineQueues(keys)
		for _, key := range keys {
			before, reason := e.deletedBefore(key, topic, anyEntries)
			recordedBefore := e.RecordedDeletions[key.Topic].BeforeIn(key.ID)
			if before > recordedBefore {
				found = append(found, Deletion{key, before, reason})
			}
		}
	}
	slices.SortFunc(found, func(a, b Deletion) int {
		return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.ID, b.ID))
	})
	all = e.RecordedDeletions.Clone()
	for _, d := range found {
		all.DeleteQueue(d.Topic, d.ID, d.Before)
	}
	return found, all
}

func (e *Evidence) anyQueueHasEntries() bool {
	for _, entries := range e.EntryRanges {
		if entries.To > 0 {
			return true
		}
	}
	return false
}

// deletable reports whether recovery is allowed to treat the topic as deleted by RocketMQ. It
// returns false for system topics, which a broker never deletes.
func (e *Evidence) deletable(topic string) bool {
	return topic != message.ScheduleTopic && !strings.HasPrefix(strings.ToLower(topic), "rmq_sys_")
}

// offsetsRestarted reports whether a queue's offsets restart at 0 in the log, which suggests that
// its topic was deleted and created again. It ignores a restart whose deletion is already recorded.
// It also returns false if the queue has entries from both before and after the restart, because a
// deletion would have removed the older entries.
func (e *Evidence) offsetsRestarted(key commitlog.QueueKey) bool {
	records, entries := e.RecordSpans[key], e.EntryRanges[key]
	oldRecordsEnd := records.EndBeforeRestart // a log offset; 0 if there was no restart
	restartAt := records.From
	unrecorded := oldRecordsEnd > e.RecordedDeletions[key.Topic].BeforeIn(key.ID)
	entriesOnBothSides := entries.From < restartAt && restartAt < entries.To
	return unrecorded && !entriesOnBothSides
}

// topicEvidence combines the evidence from all queues of one topic.
type topicEvidence struct {
	// deletedWithin is the log range in which the topic was last deleted, as inferred from
	// restarted queue offsets. It is zero if there was no deletion.
	deletedWithin commitlog.Range
	// existedSince is the log offset of the oldest record in any of the topic's queues.
	existedSince int64
}

// combineQueues works out, from all queues of one topic, where in the log the topic was last
// deleted and since which log offset it has had queue entries.
func (e *Evidence) combineQueues(keys []commitlog.QueueKey) topicEvidence {
	existedSince := int64(math.MaxInt64) // after every record, if no queue has entries
	for _, key := range keys {
		entries := e.EntryRanges[key]
		if hasEntries := entries.To > 0; hasEntries {
			existedSince = min(existedSince, entries.From)
		}
	}
	return topicEvidence{deletedWithin: e.lastDeletion(keys), existedSince: existedSince}
}

// lastDeletion returns the log range in which the topic with the given queues was last deleted, or
// the zero Range if the queues show no deletion.
//
// When a topic is deleted and created again, its queue offsets restart at 0. If the log has records
// with the queue offsets 7, 8, 0, 1, the deletion lies between the records 8 and 0. Each queue that
// has restarted narrows the range.
func (e *Evidence) lastDeletion(keys []commitlog.QueueKey) commitlog.Range {
	deletion := commitlog.Range{From: 0, To: math.MaxInt64} // the whole log, narrowed below
	for _, key := range keys {
		if e.offsetsRestarted(key) {
			deletion.From = max(deletion.From, e.RecordSpans[key].EndBeforeRestart)
		}
	}
	if deletion.From == 0 { // no queue has restarted
		return commitlog.Range{}
	}
	// A queue whose new records start before deletion.From belongs to an earlier restart.
	for _, key := range keys {
		if span := e.RecordSpans[key]; e.offsetsRestarted(key) && span.From >= deletion.From {
			deletion.To = min(deletion.To, span.From) // start of its new records
		}
	}
	// If another queue continues across the restart, the topic was not deleted and only the
	// restarted queue was lost.
	for _, key := range keys {
		if span := e.RecordSpans[key]; span.From < deletion.From && span.To > deletion.To {
			return commitlog.Range{}
		}
	}
	return deletion
}

// deletedBefore decides whether RocketMQ has deleted one queue, by comparing the queue's records in
// the log with its entries on disk. It returns the log offset below which the records count as
// deleted, or 0 if none do. anyEntries says whether any queue of the store has entries.
//
// The rule numbers refer to FindDeletions. Rule 1 is tried last, because the others cover more of
// the records.
func (e *Evidence) deletedBefore(
	key commitlog.QueueKey, topic topicEvidence, anyEntries bool,
) (before int64, reason string) {
	records := e.RecordSpans[key]
	entries, hasDirectory := e.EntryRanges[key]
	if e.lastWrittenByRocketMQ() {
		directoryRemoved := e.shutDownByRocketMQ() && !hasDirectory
		// Deleting a topic removes all its entries. An entry that points below records.To therefore
		// shows that the topic was not deleted after these records.
		topicSurvived := topic.existedSince < records.To
		// The deletion is known only as a log range. Records that begin in that range with queue
		// offset 0 may belong to the topic that was created afterwards.
		ofOldTopic := records.From < topic.deletedWithin.From || !records.StartsAtZero || directoryRemoved
		firstEntriesMissing := records.From < entries.From && entries.From < records.To
		// If no queue at all has entries, the directories count as lost, not as deleted.
		removedOnPurpose := directoryRemoved && anyEntries && !e.BrokerTopics[key.Topic]
		switch {
		case !topicSurvived && ofOldTopic && records.To <= topic.deletedWithin.To: // rule 2
			return records.To, "the topic was deleted and then created again without this queue"
		case e.brokerOmitsTopic(key.Topic) && !hasDirectory: // rule 3
			return records.To, "the queue has no directory, and config/topics.json does not list the topic"
		case e.brokerOmitsTopic(key.Topic) && firstEntriesMissing: // rule 3
			return entries.From,
				"the queue has no entries for these records, and config/topics.json does not list the topic"
		case !topicSurvived && removedOnPurpose: // rule 4
			return records.To, "the queue has no directory after a clean shutdown of RocketMQ"
		}
	}
	if e.offsetsRestarted(key) { // rule 1
		return records.EndBeforeRestart, "the queue offsets restart at 0"
	}
	return 0, ""
}

// lastWrittenByRocketMQ reports whether RocketMQ is taken to have written the store last. The sign
// is that the checkpoint has no log offsets, which only this engine saves.
func (e *Evidence) lastWrittenByRocketMQ() bool { return !e.Checkpoint.Positions.Known }

// shutDownByRocketMQ reports whether RocketMQ, as the last writer, has shut down cleanly. That
// always leaves times in the checkpoint. A broker killed soon after starting may leave none.
func (e *Evidence) shutDownByRocketMQ() bool {
	hasTimes := e.Checkpoint.CommitLogMs > 0 || e.Checkpoint.ConsumeQueueMs > 0
	return e.CleanShutdown && hasTimes
}

// brokerOmitsTopic reports whether a topic is missing from the broker's topic table. It returns
// false if the table proves nothing: if there is no table, or if no broker has run.
func (e *Evidence) brokerOmitsTopic(topic string) bool {
	brokerMayHaveRun := e.shutDownByRocketMQ() || !e.CleanShutdown // an unclean shutdown may be a broker's crash
	return brokerMayHaveRun && e.BrokerTopics != nil && !e.BrokerTopics[topic]
}
