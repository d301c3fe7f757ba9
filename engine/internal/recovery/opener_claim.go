package recovery

import (
	"commitlab/engine/fsutil"
	"commitlab/engine/message"
)

// Claim makes the first changes to a store directory, after Inspect has found it
// acceptable. It creates the lock file, any missing subdirectories and the checkpoint file. The
// directory entries are synced later, when the abort marker is created.
func (o *Opener) Claim() error {
	dir := o.cfg.Dir
	if err := o.cfg.Lock.Claim(); err != nil {
		return err
	}
	if err := fsutil.MkdirAll(dir.CommitLogDir()); err != nil {
		return err
	}
	if err := fsutil.MkdirAll(dir.ConsumeQueueDir()); err != nil {
		return err
	}
	if err := o.cfg.Lock.HoldSubdirectories(); err != nil { // the commit log directory may be new
		return err
	}
	if o.Index != nil {
		_ = fsutil.MkdirAll(dir.IndexDir()) // not fatal; the index retries later
	}
	return o.Checkpoint.Open()
}

// StoreTimesMs returns the latest store time that Inspect has seen, and the first one of each log
// file.
func (o *Opener) StoreTimesMs() []int64 {
	times := []int64{o.End.LatestStoreMs}
	for _, head := range o.onDisk.LogFiles {
		times = append(times, head.StoreMs)
	}
	return times
}

// DeletionLimit returns the log offset below which expired files may be deleted before Recover.
//
// Normally, all records from which the queues will be rebuilt are kept. A full disk needs more
// space, so only the last such record of each queue is kept, which is enough to find the queue's
// next offset. Delayed messages are kept too, because the cleaner sees only those in the queues.
//
// DeletionLimit syncs the log if that is needed before a deletion.
func (o *Opener) DeletionLimit(diskFull bool) (int64, error) {
	limit := o.End.Offset
	rebuildFrom := min(limit, o.start.QueuesFrom)
	if len(o.Delivered()) > 0 { // the copies must be durable before their originals are deleted
		if err := o.Log.SyncRange(o.loadedCheckpoint.Positions.LogDurable, o.End.Offset); err != nil {
			return 0, err
		}
	}
	if !diskFull {
		return rebuildFrom, nil
	}
	for queue, span := range o.End.QueueSpans {
		switch {
		case span.To <= rebuildFrom: // the queue is complete
		case queue.Topic == message.ScheduleTopic && o.DelayOffsets[int(queue.ID)+1] < span.NextQueueOffset:
			limit = min(limit, max(span.From, rebuildFrom))
		default:
			lastByte := span.To - 1 // of the queue's last record, so that its file is kept
			limit = min(limit, lastByte)
		}
	}
	// The records that are kept must be durable before the others are deleted.
	return limit, o.Log.SyncRange(rebuildFrom, o.End.Offset)
}
