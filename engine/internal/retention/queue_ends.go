package retention

import (
	"errors"
	"slices"

	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/storedir"
)

// QueueEnds lets retention delete records whose queue entries are not durable yet, so that it need
// not wait for a sync of all queues. Those entries are of no use once the records are deleted, but
// recovery must still find each queue's next offset. It derives that from a later record of the
// queue, or else reads it from the file that QueueEnds maintains.
//
// While the Cleaner runs, its lock guards the QueueEnds.
type QueueEnds struct {
	dir     storedir.Layout
	log     Log
	queues  *consumequeue.Table
	flusher Flusher
	state   QueueEndsState

	expired        []storedir.QueueEnd // what saveExpired has last saved
	expiredSavedAt int64               // the start of the log at that time
}

// QueueEndsState says where the next offsets of the queues are on disk.
type QueueEndsState struct {
	DurableBelow int64               // log offset below which all entries are durable
	Saved        []storedir.QueueEnd // the contents of the file
	Unrestored   []storedir.QueueEnd // those that recovery could not write to their queues
}

// A Flusher syncs the consume queues; see consumequeue.Flusher.
type Flusher interface {
	SyncAll() error
	Durable() *consumequeue.DurableEntries
}

// NewQueueEnds returns the QueueEnds of a store that recovery has left in the given state.
func NewQueueEnds(
	dir storedir.Layout, log Log, queues *consumequeue.Table, flusher Flusher, state QueueEndsState,
) *QueueEnds {
	return &QueueEnds{dir: dir, log: log, queues: queues, flusher: flusher, state: state}
}

// preserve ensures that recovery can find the next offset of every queue after the records below
// logStart are deleted. Those records must have been dispatched. It saves the offsets to a file,
// and syncs all queues instead if that fails.
func (q *QueueEnds) preserve(logStart int64) error {
	q.saveExpired(logStart)
	q.refreshDurable()
	if logStart <= q.state.DurableBelow { // the queue entries of those records are already on disk
		return nil
	}
	saveErr := q.save(logStart)
	if saveErr == nil {
		return nil
	}
	// The disk may be full. A sync can still succeed, because mapped queues need no new blocks.
	syncErr := q.flusher.SyncAll()
	// A queue whose sync failed is still recoverable if it has a record from logStart on, because
	// every record contains its queue offset.
	if !q.queues.CanDeleteLogBelow(logStart) {
		return errors.Join(saveErr, syncErr)
	}
	return q.log.Flush() // such records must survive a crash
}

// refreshDurable sets q.state.DurableBelow to the log offset that the last sync of all queues covered.
func (q *QueueEnds) refreshDurable() {
	if d := q.flusher.Durable(); d != nil {
		q.state.DurableBelow = d.Offset
	}
}

// save makes the next offset of every queue recoverable without the records below logStart. What a
// queue needs depends on its last record:
//
//   - If the record's queue entry is already durable, it needs nothing.
//   - Otherwise, if the record lies below logStart, the next offset is saved in a file.
//   - Otherwise recovery can read the offset from the record, so the log is flushed.
//
// The file is written only if its contents change.
func (q *QueueEnds) save(logStart int64) error {
	ends := slices.Clone(q.state.Unrestored) // Open could not write these to their queues, so keep them
	q.refreshDurable()
	if logStart > q.state.DurableBelow {
		var maxRecordEnd int64
		for _, queue := range q.queues.All() {
			end := endOf(queue)
			maxRecordEnd = max(maxRecordEnd, end.LogEnd)
			if entryUnsynced := q.state.DurableBelow < end.LogEnd; entryUnsynced && end.LogEnd <= logStart {
				ends = append(ends, end)
			}
		}
		if maxRecordEnd > q.log.Flushed() {
			if err := q.log.Flush(); err != nil {
				return err
			}
		}
	}
	if slices.Equal(ends, q.state.Saved) {
		return nil
	}
	if err := q.dir.SaveQueueEnds(ends); err != nil {
		return err
	}
	q.state.Saved = ends
	return nil
}

func endOf(queue consumequeue.NamedQueue) storedir.QueueEnd {
	// Keep this order: a concurrent Put updates MaxPhysical first, and then Max.
	nextOffset := queue.Max()
	return storedir.QueueEnd{Topic: queue.Topic, ID: queue.ID, NextOffset: nextOffset, LogEnd: queue.MaxPhysical()}
}

// saveExpired saves the ends of all queues that have no record from logStart on. Otherwise a queue's
// own files would be the only record of its next offset, and operators remove those to have them
// rebuilt. The store works without this copy, so a failure only leaves it to the next call.
func (q *QueueEnds) saveExpired(logStart int64) {
	if logStart == q.expiredSavedAt {
		return
	}
	ends := slices.Clone(q.state.Unrestored)
	for _, queue := range q.queues.All() {
		if end := endOf(queue); 0 < end.LogEnd && end.LogEnd <= logStart && end.NextOffset > 0 {
			ends = append(ends, end)
		}
	}
	if q.expiredSavedAt == 0 { // the first call; an unreadable file is replaced
		q.expired, _ = q.dir.LoadExpiredQueues()
	}
	if slices.Equal(ends, q.expired) || q.dir.SaveExpiredQueues(ends) == nil {
		q.expired, q.expiredSavedAt = ends, logStart
	}
}

// Prune removes the saved next offsets that recovery no longer needs, because their queues have
// since been synced, appended to or deleted. It also updates the list of expired queues.
func (q *QueueEnds) Prune() error {
	q.saveExpired(q.log.MinOffset())
	if len(q.state.Saved) == 0 {
		return nil
	}
	return q.save(q.log.MinOffset())
}

// forget drops a deleted topic from q.state.Unrestored, so that the next offsets of its queues are not
// saved again.
func (q *QueueEnds) forget(topic string) {
	q.state.Unrestored = slices.DeleteFunc(q.state.Unrestored, func(e storedir.QueueEnd) bool { return e.Topic == topic })
}
