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

// NewQueueEnds returns the QueueEnds of a store.
func NewQueueEnds(dir storedir.Layout, log *commitlog.Log, queues *consumequeue.Table) *QueueEnds {
	return &QueueEnds{dir: dir, log: log, queues: queues}
}

// Restore gives the queues whose records have all been deleted their next offsets back, from
// q.Saved. It does so by writing a substitute for each queue's last entry. Recovery calls it before
// it dispatches the log.
//
// durableBelow is the log offset below which all records have their queue entries on disk.
func (q *QueueEnds) Restore(durableBelow int64, dispatcher *dispatch.Dispatcher, logger *slog.Logger) {
	q.durableBelow = durableBelow
	for _, saved := range q.Saved {
		if saved.LogEnd > q.log.MinOffset() {
			continue // the queue's last record is still in the log
		}
		// The deleted record is never read. Only its end matters, so a size of one byte is enough.
		lastEntry := consumequeue.Entry{PhysicalOffset: saved.LogEnd - 1, Size: 1}
		if err := dispatcher.RestoreExpired(saved.Topic, saved.ID, saved.NextOffset-1, lastEntry); err != nil {
			logger.Warn("cannot restore the end of a consume queue whose messages have all expired; its next message still gets the right offset",
				"topic", saved.Topic, "queue", saved.ID, "err", err)
			q.log.RaiseQueueOffset(saved.Topic, saved.ID, saved.NextOffset)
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
	if logStart <= q.durableBelow { // the queue entries of those records are already on disk
		return nil
	}
	saveErr := q.save(logStart)
	if saveErr == nil {
		return nil
	}
	// The disk may be full. A sync can still succeed, because mapped queues need no new blocks.
	syncErr := q.Flusher.SyncAll()
	// A queue whose sync failed is still recoverable if it has a record from logStart on, because
	// every record contains its queue offset.
	if !q.queues.CanDeleteLogBelow(logStart) {
		return errors.Join(saveErr, syncErr)
	}
	return q.log.Flush() // such records must survive a crash
}

// refreshDurable sets q.durableBelow to the log offset that the last sync of all queues covered.
func (q *QueueEnds) refreshDurable() {
	if d := q.Flusher.Durable(); d != nil {
		q.durableBelow = d.Offset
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
	ends := slices.Clone(q.unrestored) // Open could not write these to their queues, so keep them
	q.refreshDurable()
	if logStart > q.durableBelow {
		var maxRecordEnd int64
		for _, queue := range q.queues.All() {
			// Keep this order: a concurrent Put updates MaxPhysical first, and then Max.
			nextOffset := queue.Max()
			lastRecordEnd := queue.MaxPhysical()
			maxRecordEnd = max(maxRecordEnd, lastRecordEnd)
			entryUnsynced := q.durableBelow < lastRecordEnd
			if entryUnsynced && lastRecordEnd <= logStart {
				ends = append(ends, storedir.QueueEnd{
					Topic:      queue.Topic,
					ID:         queue.ID,
					NextOffset: nextOffset,
					LogEnd:     lastRecordEnd,
				})
			}
		}
		if maxRecordEnd > q.log.Flushed() {
			if err := q.log.Flush(); err != nil {
				return err
			}
		}
	}
	return q.Replace(ends)
}

// Replace makes ends the contents of the file.
func (q *QueueEnds) Replace(ends []storedir.QueueEnd) error {
	if slices.Equal(ends, q.Saved) {
		return nil
	}
	if err := q.dir.SaveQueueEnds(ends); err != nil {
		return err
	}
	q.Saved = ends
	return nil
}

// Prune removes the saved next offsets that recovery no longer needs, because their queues have
// since been synced, appended to or deleted.
func (q *QueueEnds) Prune() error {
	if len(q.Saved) == 0 {
		return nil
	}
	return q.save(q.log.MinOffset())
}

// forget drops a deleted topic from q.unrestored, so that the next offsets of its queues are not
// saved again.
func (q *QueueEnds) forget(topic string) {
	q.unrestored = slices.DeleteFunc(q.unrestored, func(e storedir.QueueEnd) bool { return e.Topic == topic })
}
