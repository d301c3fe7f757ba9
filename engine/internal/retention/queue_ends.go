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
	dir          storedir.Layout
	log          *commitlog.Log
	queues       *consumequeue.Table
	Flusher      *consumequeue.Flusher // nil during recovery
	durableBelow int64                 // log offset below which all entries are durable

	Saved      []storedir.QueueEnd // the contents of the file
	unrestored []storedir.QueueEnd // those that Open could not write to their queues
}

// NewQueueEnds returns the QueueEnds of a store. The queues are nil if dispatch is disabled.
func NewQueueEnds(dir storedir.Layout, log *commitlog.Log, queues *consumequeue.Table) *QueueEnds {
	return &QueueEnds{dir: dir, log: log, queues: queues}
}

// Restore extends the queues to their saved ends, before the log is dispatched to them. The entries
// of all records before the log offset durableBelow are on disk.
func (q *QueueEnds) Restore(durableBelow int64, dispatcher *dispatch.Dispatcher, logger *slog.Logger) {
	q.durableBelow = durableBelow
	for _, saved := range q.Saved {
		if saved.LogEnd > q.log.Min() {
			continue // the crash came before the deletion
		}
		// The record is deleted, so any entry that ends at the same log offset can stand in for it.
		lastEntry := consumequeue.Entry{PhysicalOffset: saved.LogEnd - 1, Size: 1}
		if err := dispatcher.RestoreExpired(saved.Topic, saved.ID, saved.Next-1, lastEntry); err != nil {
			logger.Warn("cannot restore the end of a consume queue whose messages have all expired; its next message still gets the right offset",
				"topic", saved.Topic, "queue", saved.ID, "err", err)
			q.log.RaiseQueueOffset(saved.Topic, saved.ID, saved.Next)
			q.unrestored = append(q.unrestored, saved)
		}
		q.durableBelow = min(q.durableBelow, lastEntry.PhysicalOffset) // the new entry is not synced
	}
}

// preserve ensures that recovery can find the next offset of every queue after the records below
// logStart are deleted. Those records must have been dispatched. It saves the offsets to a file,
// and syncs all queues instead if that fails.
func (q *QueueEnds) preserve(logStart int64) error {
	q.refreshDurable()
	if logStart <= q.durableBelow {
		return nil
	}
	saveErr := q.save(logStart)
	if saveErr == nil {
		return nil
	}
	// A full disk may have no room for the file, whereas mapped queues have their blocks.
	syncErr := q.Flusher.SyncAll()
	if !q.queues.Recoverable(logStart) {
		return errors.Join(saveErr, syncErr)
	}
	// Despite any error, each queue is durable or has a later record. Make those records durable.
	return q.log.Flush()
}

// refreshDurable sets q.durableBelow to the log offset that the last sync of all queues covered.
func (q *QueueEnds) refreshDurable() {
	if d := q.Flusher.Durable(); d != nil {
		q.durableBelow = d.Offset
	}
}

// save writes the file of queue ends, if its contents change. The file lists the queues that are
// not durable and have no record past logStart. The other queues can be recovered from their later
// records, so save also flushes the log if necessary.
func (q *QueueEnds) save(logStart int64) error {
	ends := slices.Clone(q.unrestored) // Open could not write these to their queues, so keep them
	q.refreshDurable()
	if logStart > q.durableBelow {
		var maxRecordEnd int64
		for _, queue := range q.queues.All() {
			nextOffset := queue.Max() // before MaxPhysical, because Put writes them in reverse
			lastRecordEnd := queue.MaxPhysical()
			maxRecordEnd = max(maxRecordEnd, lastRecordEnd)
			if q.durableBelow < lastRecordEnd && lastRecordEnd <= logStart {
				end := storedir.QueueEnd{Topic: queue.Topic, ID: queue.ID, Next: nextOffset, LogEnd: lastRecordEnd}
				ends = append(ends, end)
			}
		}
		if maxRecordEnd > q.log.Flushed() {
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
