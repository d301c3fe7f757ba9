package retention

import (
	"errors"
	"log/slog"
	"slices"

	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/dispatch"
	"commitlab/engine/internal/storedir"
)

// QueueEnds lets retention delete records whose queue entries are not durable yet, so that it need
// not wait for a sync of all queues. Those entries are of no use once the records are deleted, but
// recovery must still find each queue's next offset. It derives that from a later record of the
// queue, or else reads it from the file that QueueEnds maintains.
//
// After Open, it is guarded by the cleaner's lock.
type QueueEnds struct {
	dir     storedir.Layout
	log     *commitlog.Log
	queues  *consumequeue.Table
	Flusher *consumequeue.Flusher // nil during recovery
	durable int64                 // log offset below which all entries are durable

	Saved      []storedir.QueueEnd // the contents of the file
	unrestored []storedir.QueueEnd // those that Open could not write to their queues
}

// NewQueueEnds returns the QueueEnds of a store. The queues are nil if dispatch is disabled.
func NewQueueEnds(dir storedir.Layout, log *commitlog.Log, queues *consumequeue.Table) *QueueEnds {
	return &QueueEnds{dir: dir, log: log, queues: queues}
}

// Restore extends the queues to their saved ends, before the log is dispatched to them. All entries
// below the log offset durable are on disk.
func (q *QueueEnds) Restore(durable int64, dispatcher *dispatch.Dispatcher, logger *slog.Logger) {
	q.durable = durable
	for _, e := range q.Saved {
		if e.LogEnd > q.log.Min() {
			continue // the crash came before the deletion
		}
		// Only the end of a deleted record matters.
		last := consumequeue.Entry{PhysicalOffset: e.LogEnd - 1, Size: 1}
		if err := dispatcher.RestoreExpired(e.Topic, e.ID, e.Next-1, last); err != nil {
			logger.Warn("cannot restore the end of a consume queue whose messages have all expired; its next message still gets the right offset",
				"topic", e.Topic, "queue", e.ID, "err", err)
			q.log.RaiseQueueOffset(e.Topic, e.ID, e.Next)
			q.unrestored = append(q.unrestored, e)
		}
		q.durable = min(q.durable, last.PhysicalOffset)
	}
}

// preserve makes the next offset of every queue survive a crash without the records below a log
// offset, which must have been dispatched.
func (q *QueueEnds) preserve(below int64) error {
	q.refreshDurable()
	if below <= q.durable {
		return nil
	}
	err := q.save(below)
	if err == nil {
		return nil
	}
	// A full disk may have no room for the file, whereas mapped queues have their blocks.
	err = errors.Join(err, q.Flusher.SyncAll())
	if q.queues.Recoverable(below) {
		return q.log.Flush()
	}
	return err
}

// refreshDurable takes the last sync of all queues into account.
func (q *QueueEnds) refreshDurable() {
	if d := q.Flusher.Durable(); d != nil {
		q.durable = d.Offset
	}
}

// save makes the file list the queues that end at or before a log offset and are not durable.
func (q *QueueEnds) save(below int64) error {
	ends := slices.Clone(q.unrestored)
	q.refreshDurable()
	if below > q.durable {
		var latest int64
		for _, e := range q.queues.All() {
			next := e.Max() // before MaxPhysical, because Put writes them in reverse
			end := e.MaxPhysical()
			latest = max(latest, end)
			if q.durable < end && end <= below {
				ends = append(ends, storedir.QueueEnd{Topic: e.Topic, ID: e.ID, Next: next, LogEnd: end})
			}
		}
		if latest > q.log.Flushed() { // the other queues rely on their later records
			if err := q.log.Flush(); err != nil {
				return err
			}
		}
	}
	if slices.Equal(ends, q.Saved) {
		return nil
	}
	if err := q.dir.SaveQueueEnds(ends); err != nil {
		return err
	}
	q.Saved = ends
	return nil
}

// Prune removes the queues from the file that have since been synced, written or deleted.
func (q *QueueEnds) Prune() error {
	if len(q.Saved) == 0 {
		return nil
	}
	return q.save(q.log.Min())
}

// forget drops the unrestored queues of a topic that has been deleted.
func (q *QueueEnds) forget(topic string) {
	q.unrestored = slices.DeleteFunc(q.unrestored, func(e storedir.QueueEnd) bool { return e.Topic == topic })
}
