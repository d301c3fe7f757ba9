package engine

import (
	"time"

	"commitlab/engine/fsutil"
	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/dispatch"
	"commitlab/engine/internal/index"
	"commitlab/engine/internal/schedule"
	"commitlab/engine/internal/storedir"
)

// checkpointInterval is how often the checkpoint is saved, besides each time when the queues
// have become durable: what it does not know to be durable is verified after a kill.
const checkpointInterval = time.Second

// A checkpointer saves how far log, queues and index are durable: in store times,
// as RocketMQ reads them, and in log offsets. Recovery learns from them what must be
// there; they never run ahead of the syncs. It is a service.
type checkpointer struct {
	dir        storedir.Layout
	replicated bool // the confirmed offset is saved too

	// The parts whose progress is saved. Open sets each one when it has created it. All but log
	// are nil if the options disable them.
	log        *commitlog.Log
	dispatch   *dispatch.Dispatcher
	queueFlush *consumequeue.Flusher
	index      *index.Set
	delivery   *schedule.Service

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
		next.IndexMs = c.index.DurableMs() // 0 as well: files that were lost are built anew, with the same times
		p.Indexed, p.IndexEnd = c.dispatch.Indexed()
	}
	if c.delivery != nil {
		if d := c.delivery.Covered(); d != nil {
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
	switch err := saveSkipped(c.dir, nil, c.unsaved); {
	case err == nil:
		c.unsaved = nil
	case !fsutil.IsDiskFull(err):
		return err
	}
	next := c.now()
	if d := c.dispatch; d != nil {
		// Open looks for clock steps only after the durable offset of the queues, so that offset
		// must not advance until the steps before it are saved.
		if err := d.SaveClockSteps(); fsutil.IsDiskFull(err) {
			next.ConsumeQueueMs = c.saved.ConsumeQueueMs
			next.Positions.QueuesDurable, next.Positions.QueuesSum = c.saved.Positions.QueuesDurable, c.saved.Positions.QueuesSum
		} else if err != nil {
			return err
		}
	}
	return c.save(next)
}
