package dispatch

import (
	"errors"
	"fmt"
	"log/slog"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/segment"
	"commitlab/engine/internal/service"
)

// retryInterval is the time between attempts to repair the quarantined queues and index.
const retryInterval = time.Second

// A member holds the state of one consume queue, or of the index, while it is quarantined because
// of a write error or corruption.
type member struct {
	key         commitlog.QueueKey
	missingFrom int64 // log offset of the first record that may be missing
	reason      error // the most recent failure
	examined    bool  // missingFrom takes the contents of its files into account

	hasPlaceholders bool // lost entries of the queue have been replaced with placeholders

	inspection *consumequeue.Inspection // nil until a pass has found the queue
}

// allQueuesComplete is the value of quarantine.completeBelow while no queue is quarantined.
const allQueuesComplete = math.MaxInt64

// indexMemberKey represents the index in the map of quarantined queues.
var indexMemberKey = commitlog.QueueKey{ID: -1}

// A quarantine is the set of consume queues that could not be written. It can also contain the
// index. The dispatcher skips each member until it has been repaired from the commit log.
type quarantine struct {
	logger *slog.Logger
	waker  *service.Waker // of the dispatcher

	mu      sync.Mutex
	members map[commitlog.QueueKey]*member // writing needs mu and Dispatcher.mu, reading either

	// These fields are guarded by Dispatcher.mu.
	pass           *pass     // nil between passes
	nextPassAt     time.Time // start time of the next pass
	skipRetryDelay bool      // the next pass does not wait for nextPassAt

	indexRepairs int64 // number of times that the index was released; guarded by mu

	// missedMessages counts the messages that were not dispatched because their queue was
	// quarantined. It returns to 0 when no queue is quarantined.
	missedMessages atomic.Int64

	// The remaining fields summarize the quarantined set and can be read without a lock. They are
	// updated by publishSummary.
	memberCount   atomic.Int64
	completeBelow atomic.Int64 // lowest log offset that a queue may be missing, or allQueuesComplete
	// indexVersion is 0 while the index is a member, and otherwise 1 plus indexRepairs.
	indexVersion atomic.Int64
}

func newQuarantine(logger *slog.Logger, waker *service.Waker) *quarantine {
	qt := &quarantine{logger: logger, waker: waker, members: make(map[commitlog.QueueKey]*member)}
	qt.completeBelow.Store(allQueuesComplete)
	qt.indexVersion.Store(1) // complete, and never repaired
	return qt
}

// updateMembers calls f, which modifies the quarantined set, with mu held. It then recomputes the
// summary fields.
func (qt *quarantine) updateMembers(f func()) {
	qt.mu.Lock()
	defer qt.mu.Unlock()
	f()
	completeBelow := int64(allQueuesComplete)
	for key, m := range qt.members {
		if key != indexMemberKey {
			completeBelow = min(completeBelow, m.missingFrom)
		}
	}
	qt.publishSummary(completeBelow)
}

// publishSummary publishes the state of the quarantine in atomic fields, for readers that take no
// lock. completeBelow is the lowest log offset that a queue may be missing, or allQueuesComplete.
// The caller holds mu.
func (qt *quarantine) publishSummary(completeBelow int64) {
	if completeBelow == allQueuesComplete {
		qt.missedMessages.Store(0)
	}
	qt.memberCount.Store(int64(len(qt.members)))
	qt.completeBelow.Store(completeBelow)
	// Each repair gives the index a new version, so that a search can detect a concurrent repair.
	if qt.members[indexMemberKey] != nil {
		qt.indexVersion.Store(indexIncomplete)
	} else if qt.indexVersion.Load() == indexIncomplete { // the index has just left quarantine
		qt.indexRepairs++
		qt.indexVersion.Store(1 + qt.indexRepairs) // versions start at 1
	}
}

// set puts the queue or index m in quarantine, or updates its state there. missingFrom is the log
// offset of the first record that m may be missing.
func (qt *quarantine) set(m *member, missingFrom int64, reason error) {
	qt.mu.Lock()
	defer qt.mu.Unlock()
	m.missingFrom = missingFrom
	m.reason = reason
	qt.members[m.key] = m
	// completeBelow is the minimum of missingFrom over all queues. It is only lowered here, because
	// raising it needs a scan of possibly thousands of queues. endPass recomputes it.
	completeBelow := qt.completeBelow.Load()
	if m.key != indexMemberKey {
		completeBelow = min(completeBelow, missingFrom)
	}
	qt.publishSummary(completeBelow)
}

// hasQueue reports whether a queue is quarantined. The caller holds Dispatcher.mu.
func (qt *quarantine) hasQueue(topic []byte, id int32) bool {
	// A key literal avoids copying the topic.
	return qt.memberCount.Load() > 0 && qt.members[commitlog.QueueKey{Topic: string(topic), ID: id}] != nil
}

// hasIndex reports whether the index is quarantined. The caller holds Dispatcher.mu.
func (qt *quarantine) hasIndex() bool {
	return qt.memberCount.Load() > 0 && qt.members[indexMemberKey] != nil
}

// hasAnyQueue reports whether any queue is quarantined. It takes no lock.
func (qt *quarantine) hasAnyQueue() bool { return qt.completeBelow.Load() != allQueuesComplete }

// add quarantines a queue or the index, unless it is already quarantined. missingFrom is the log
// offset of the first record that it may be missing; the repair lowers it if older data is lost.
func (qt *quarantine) add(key commitlog.QueueKey, missingFrom int64, reason error) {
	if qt.members[key] != nil {
		return
	}
	kind := "index"
	if key != indexMemberKey {
		kind = "consume queue"
	}
	// Log only the first queue, because a full disk can fail thousands of them.
	firstOfKind := key == indexMemberKey || !qt.hasAnyQueue()
	if firstOfKind && !errors.Is(reason, consumequeue.ErrDeleting) { // a deletion is not a fault
		qt.logger.Warn("the "+kind+" cannot be written and is quarantined; other queues are not affected, and the write is retried every second",
			"topic", key.Topic, "queue", key.ID, "offset", missingFrom, "err", reason)
	}
	qt.set(&member{key: key}, missingFrom, reason)
	qt.waker.WakeIfIdle()
}

// forgetTopic cancels the repair of a deleted topic's queues. The topic was deleted at the log
// offset deletedAt, and the dispatcher has reached the log offset dispatchedTo.
func (qt *quarantine) forgetTopic(topic string, deletedAt, dispatchedTo int64) {
	qt.updateMembers(func() {
		for key, m := range qt.members {
			if key == indexMemberKey || key.Topic != topic {
				continue
			}
			if qt.pass != nil {
				qt.pass.drop(key)
			}
			if dispatchedTo > deletedAt {
				// The queue may have missed records that were written after the deletion. It stays
				// in quarantine, and a new repair replays only those records.
				*m = member{key: key, missingFrom: max(m.missingFrom, deletedAt), reason: consumequeue.ErrDeleting}
			} else {
				delete(qt.members, key)
			}
		}
	})
	if len(qt.members) == 0 {
		qt.pass = nil
	}
}

// reason returns the error for which a queue or the index is quarantined, or nil if it is not.
func (qt *quarantine) reason(key commitlog.QueueKey) error {
	qt.mu.Lock()
	defer qt.mu.Unlock()
	if m := qt.members[key]; m != nil {
		return m.reason
	}
	return nil
}

// reasons returns the error text for up to limit members, or nil if there are none. The index takes
// priority and has the key "index". Queues have the key "topic/id".
func (qt *quarantine) reasons(limit int) map[string]string {
	qt.mu.Lock()
	defer qt.mu.Unlock()
	if len(qt.members) == 0 {
		return nil
	}
	reasons := make(map[string]string)
	if m := qt.members[indexMemberKey]; m != nil && limit > 0 {
		reasons["index"] = m.reason.Error()
	}
	for key, m := range qt.members {
		if key != indexMemberKey && len(reasons) < limit {
			reasons[fmt.Sprintf("%s/%d", key.Topic, key.ID)] = m.reason.Error()
		}
	}
	return reasons
}

// QuarantineQueue stops dispatch to a queue in which a reader or a flush has found corruption. The
// dispatcher then repairs the queue from the commit log in the background.
func (d *Dispatcher) QuarantineQueue(topic string, id int32, reason error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.quarantine.add(commitlog.QueueKey{Topic: topic, ID: id}, d.nextOffset.Load(), reason)
}

// QuarantineIfTruncated is called when the entry at a queue offset could not be read. It
// quarantines the queue if the cause is that another process has truncated the queue's file.
func (d *Dispatcher) QuarantineIfTruncated(q *consumequeue.Queue, topic string, id int32, offset int64) {
	if err := q.CheckLength(offset); errors.Is(err, segment.ErrTruncated) {
		d.QuarantineQueue(topic, id, err)
	}
}

// retryNow makes the next repair attempt start without the usual retry delay. The caller holds
// Dispatcher.mu.
func (qt *quarantine) retryNow() {
	qt.skipRetryDelay = true
	qt.waker.WakeIfIdle()
}

// untilNextPass returns the time until the next repair attempt. The result is 0 or negative if an
// attempt is running or due. The caller holds Dispatcher.mu.
func (qt *quarantine) untilNextPass(now time.Time) time.Duration {
	if qt.pass != nil || qt.skipRetryDelay {
		return 0
	}
	return qt.nextPassAt.Sub(now)
}

// failRepair ends the current repair attempt for the queue or index m, which stays in quarantine.
// The next attempt resumes at the log offset missingFrom.
func (qt *quarantine) failRepair(m *member, missingFrom int64, reason error) {
	qt.set(m, missingFrom, reason)
	qt.pass.drop(m.key)
}

// endPass ends a repair attempt and schedules the next one. Each queue or index that did not fail
// during the attempt is now complete and is released from quarantine.
func (qt *quarantine) endPass(now time.Time) {
	qt.updateMembers(func() {
		for key := range qt.pass.active { // the members that did not fail
			delete(qt.members, key)
		}
		qt.pass = nil
		qt.nextPassAt = now.Add(retryInterval)
		if len(qt.members) == 0 {
			qt.logger.Info("all consume queues and the index are complete again; nothing is quarantined")
		}
	})
}

// QuarantineAfterSync quarantines a queue whose file was found truncated during a sync. It is meant
// to be passed as the callback of consumequeue.Table.Sync.
func (d *Dispatcher) QuarantineAfterSync(q consumequeue.NamedQueue, reason error) {
	d.QuarantineQueue(q.Topic, q.ID, reason)
}

// QuarantineIndex quarantines the index, which may be missing keys from the given log offset on.
func (d *Dispatcher) QuarantineIndex(from int64, reason error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.quarantine.add(indexMemberKey, from, reason)
}

// IndexErr returns the reason why the index is quarantined, or nil if it is not.
func (d *Dispatcher) IndexErr() error { return d.quarantine.reason(indexMemberKey) }

// Quarantined returns the reasons for up to limit quarantined queues, keyed by "topic/id". A
// quarantined index comes first, under the key "index".
func (d *Dispatcher) Quarantined(limit int) map[string]string { return d.quarantine.reasons(limit) }
