package engine

import (
	"slices"
	"time"

	"commitlab/engine/fsutil"
	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/dispatch"
	"commitlab/engine/internal/index"
	"commitlab/engine/internal/schedule"
	"commitlab/engine/internal/storedir"
)

// A checkpointer is the service that writes the checkpoint file, which records how much of the
// commit log, the consume queues and the index is on disk. It records this as store times, for
// RocketMQ, and as log offsets. Recovery trusts the checkpoint, so it must never cover data that
// has not been flushed. It is saved every second and after each flush of the consume queues.
type checkpointer struct {
	dir        storedir.Layout
	replicated bool // also save the confirmed offset

	// These are the parts of the store whose progress the checkpoint records. Open sets each field
	// after creating the part. A field is nil if the options disable that part.
	log        *commitlog.Log
	dispatch   *dispatch.Dispatcher
	queueFlush *consumequeue.Flusher
	index      *index.Set
	delivery   *schedule.Service

	file  *storedir.CheckpointFile // nil until Open has accepted the directory
	saved storedir.Checkpoint      // the file's contents, apart from NoteLogDurable
	// unsaved holds the corrupt log ranges that Open skipped but could not save because the disk
	// was full. Until they are saved, the next Open detects the corruption again.
	unsaved commitlog.Ranges
	// indexSynced is a log offset below which the index items are known to be durable. It is just
	// past the start of a record with keys, or 0.
	indexSynced int64

	lag checkpointLag
}

// Name implements service.Service.
func (c *checkpointer) Name() string { return "checkpoint" }

// NoteLogDurable records the flushed offset. The commit log calls it after each flush.
func (c *checkpointer) NoteLogDurable(offset int64) error { return c.file.NoteLogDurable(offset) }

// Step saves the checkpoint if it has changed.
func (c *checkpointer) Step(time.Time) (int, error) {
	synced := c.lag.synced.Load()
	err := c.finish()
	c.lag.saved.Store(synced)
	return 0, err
}

// now returns a checkpoint that describes the data currently on disk.
func (c *checkpointer) now() storedir.Checkpoint {
	next := c.saved
	set := func(field *int64, ms int64) {
		if ms > 0 {
			*field = ms
		}
	}
	set(&next.CommitLogMs, c.log.DurableMs())
	p := &next.Positions
	p.Known = true
	p.LogDurable = c.log.Flushed()
	if c.dispatch != nil {
		if next.Replicated = c.replicated; next.Replicated {
			next.ConfirmOffset = c.dispatch.Confirmed()
		}
	}
	if c.queueFlush != nil {
		if d := c.queueFlush.Durable(); d != nil {
			set(&next.ConsumeQueueMs, d.StoreMs)
			p.QueuesDurable, p.QueuesSum = d.Offset, d.Sum
		}
	}
	if c.index != nil {
		// Save the time even if it is 0, because rebuilt index files have the times of lost ones.
		next.IndexMs = c.index.DurableMs()
		p.Indexed, p.IndexEnd = c.dispatch.Indexed()
		p.IndexSlotsSum = c.index.SlotsSum()
	}
	if c.delivery != nil {
		if d := c.delivery.Covered(); d != nil {
			p.DelaysSaved, p.DelaysSum = d.LogOffset, d.Sum
		}
	}
	return next
}

// save writes a checkpoint to disk if it differs from the last one. It ignores a disk-full error if
// no checkpoint has ever been saved, because recovery is safe without one.
func (c *checkpointer) save(next storedir.Checkpoint) error {
	if next == c.saved {
		return nil
	}
	if err := c.file.Save(next); fsutil.IsDiskFull(err) && c.saved == (storedir.Checkpoint{}) {
		return nil
	} else if err != nil {
		return err
	}
	c.saved = next
	return nil
}

// finish saves the checkpoint. Before that it saves two lists that recovery also needs: the corrupt
// log ranges to skip, and the log offsets at which the store time decreases. It is called by every
// Step and once more during Close.
func (c *checkpointer) finish() error {
	switch err := saveSkipped(c.dir, nil, c.unsaved); {
	case err == nil:
		c.unsaved = nil
	case !fsutil.IsDiskFull(err):
		return err
	}
	next := c.now()
	if d := c.dispatch; d != nil {
		// Open searches for clock jumps only after the checkpoint's consume queue offset, so that
		// offset must not advance until the earlier jumps are saved.
		if err := d.SaveClockJumps(); fsutil.IsDiskFull(err) {
			next.ConsumeQueueMs = c.saved.ConsumeQueueMs
			next.Positions.QueuesDurable, next.Positions.QueuesSum = c.saved.Positions.QueuesDurable, c.saved.Positions.QueuesSum
		} else if err != nil {
			return err
		}
	}
	c.syncIndex(next.Positions)
	return c.save(next)
}

// indexSyncBytes is how much of the log recovery may have to read for lost index items.
const indexSyncBytes = 128 << 20

// syncIndex syncs the index items if losing them would be costly. Recovery would then read the log
// from the last surviving key on, however old that is.
func (c *checkpointer) syncIndex(p storedir.Positions) {
	hasNewItems := c.index != nil && p.IndexEnd >= c.indexSynced
	if !hasNewItems || p.Indexed-c.indexSynced < indexSyncBytes {
		return
	}
	// The checkpoint is valid without this sync, and the index reports lost writes itself.
	if err := c.index.SyncItems(); err == nil {
		c.indexSynced = p.IndexEnd + 1
	}
}

// saveSkipped writes the skipped commit log ranges to disk if they have changed.
func saveSkipped(dir storedir.Layout, before, now commitlog.Ranges) error {
	if slices.Equal(before, now) {
		return nil
	}
	return dir.SaveSkipped(now)
}
