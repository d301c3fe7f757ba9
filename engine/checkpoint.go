package engine

import (
	"time"

	"commitlab/engine/fsutil"
	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/storedir"
)

// checkpointInterval is how often the checkpoint is saved, besides each time when the queues
// have become durable: what it does not know to be durable is verified after a kill.
const checkpointInterval = time.Second

// A checkpointer saves how far log, queues and index are durable: in store times,
// as RocketMQ reads them, and in log offsets. Recovery learns from them what must be
// there; they never run ahead of the syncs. It is a service.
type checkpointer struct {
	store *Store
	file  *storedir.CheckpointFile // nil until Open has accepted the directory
	saved storedir.Checkpoint      // as in the file, but for what the log has noted since
	// unsaved are the ranges that Open has skipped in the log, if the disk had no space for
	// their list. Until it has, the next Open finds the damage again.
	unsaved commitlog.Ranges
}

// Name implements service.Service.
func (c *checkpointer) Name() string { return "checkpoint" }

// NoteLogDurable is called by the log after each sync.
func (c *checkpointer) NoteLogDurable(offset int64) error { return c.file.NoteLogDurable(offset) }

// Step saves the checkpoint if it has changed.
func (c *checkpointer) Step(time.Time) (int, error) { return 0, c.finish() }

// now is the checkpoint as it could be saved now.
func (c *checkpointer) now() storedir.Checkpoint {
	s, next := c.store, c.saved
	set := func(field *int64, ms int64) {
		if ms > 0 {
			*field = ms
		}
	}
	set(&next.CommitLogMs, s.log.DurableMs())
	p := &next.Positions
	p.Known = true
	p.LogDurable = s.log.Flushed()
	if s.dispatch != nil {
		if next.Replicated = s.opt.Replicated; next.Replicated {
			next.ConfirmOffset = s.dispatch.confirmed.Load()
		}
	}
	if s.queueFlush != nil {
		if d := s.queueFlush.Durable(); d != nil {
			set(&next.ConsumeQueueMs, d.StoreMs)
			p.QueuesDurable, p.QueuesSum = d.Offset, d.Sum
		}
	}
	if s.index != nil {
		next.IndexMs = s.index.DurableMs() // 0 as well: files that were lost are built anew, with the same times
		p.Indexed, p.IndexEnd = s.dispatch.indexed()
	}
	if s.delivery != nil {
		if d := s.delivery.Covered(); d != nil {
			p.DelaysSaved, p.DelaysSum = d.LogOffset, d.Sum
		}
	}
	return next
}

// save makes a checkpoint durable, if it is another than the last. On a full disk an empty one
// stays empty: it claims nothing.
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

// finish saves the checkpoint, for the last time when the store is about to be closed.
func (c *checkpointer) finish() error {
	switch err := saveSkipped(c.store.dir, nil, c.unsaved); {
	case err == nil:
		c.unsaved = nil
	case !fsutil.IsDiskFull(err):
		return err
	}
	next := c.now()
	if d := c.store.dispatch; d != nil {
		// Open looks for clock steps only after the durable offset of the queues, so that offset
		// must not advance until the steps before it are saved.
		if err := d.steps.save(c.store.log.Min()); fsutil.IsDiskFull(err) {
			next.ConsumeQueueMs = c.saved.ConsumeQueueMs
			next.Positions.QueuesDurable, next.Positions.QueuesSum = c.saved.Positions.QueuesDurable, c.saved.Positions.QueuesSum
		} else if err != nil {
			return err
		}
	}
	return c.save(next)
}
