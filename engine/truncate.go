package engine

import (
	"errors"
	"fmt"
	"os"

	"commitlab/engine/fsutil"
	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/dispatch"
	"commitlab/engine/internal/index"
	"commitlab/engine/internal/storedir"
)

// settle truncates the commit log, the consume queues and the index to the recovered end of the
// log. It lowers the checkpoint first, so that the next Open does not mistake the truncated data
// for lost data.
func (o *opener) settle() error {
	s, end := o.store, o.end.Offset
	skipped := o.skipped
	for _, gap := range o.end.Skipped {
		skipped = skipped.Add(gap)
	}
	skipped = skipped.Within(s.log.Min(), end)
	if err := saveSkipped(s.dir, o.skipped, skipped); fsutil.IsDiskFull(err) {
		s.checkpoint.unsaved = skipped
	} else if err != nil {
		return err
	}
	next := s.checkpoint.saved
	next.Positions = o.end.Positions(next.Positions, o.start.Queues)
	if err := s.checkpoint.save(next); err != nil {
		return err
	}
	plan := commitlog.RecoveryPlan{End: end, Skipped: skipped, Erase: !o.clean, Durable: end, ReadOnly: s.isStaged()}
	if !o.clean {
		plan.Durable = next.Positions.LogDurable
	}
	if err := s.log.ApplyRecovery(plan); err != nil {
		return err
	}
	if s.queues == nil { // with dispatch, the rebuilt queues supply the next offsets
		o.raiseQueueOffsets()
	} else if err := truncateQueues(s.queues, end); err != nil {
		return err
	}
	if s.index != nil {
		if err := truncateIndex(s.index, end); err != nil {
			s.dispatch.QuarantineIndex(s.log.Min(), err)
		}
		next.IndexMs = s.index.DurableMs()
	} else if o.truncatesDisabled() {
		if err := o.truncateDisabled(&next); err != nil {
			return err
		}
	}
	if err := s.checkpoint.save(next); err != nil {
		return err
	}
	r := &s.recovery
	r.EndOffset, r.Skipped = end, logRanges(skipped)
	return nil
}

// truncateQueues removes the queue entries that point past end, the end of the commit log.
func truncateQueues(queues *consumequeue.Table, end int64) error {
	if err := queues.Settle(); err != nil {
		return err
	}
	if err := queues.TruncateTo(end); err != nil {
		return fmt.Errorf("truncate consume queues to commit log offset %d: %w", end, err)
	}
	return nil
}

// truncateIndex removes the index items that point past end, the end of the commit log. If that
// fails, it empties the index.
func truncateIndex(keys *index.Set, end int64) error {
	err := keys.Recover()
	if err == nil {
		err = keys.Truncate(end)
	}
	if err != nil {
		keys.Clear()
		return fmt.Errorf("truncate the index to commit log offset %d: %w", end, err)
	}
	return nil
}

// truncatesDisabled reports whether recovery must truncate index or queue files that the options
// currently disable. This is necessary if the index is disabled and the log may be truncated, after
// a crash or because of corruption.
func (o *opener) truncatesDisabled() bool {
	return o.store.index == nil && (!o.clean || len(o.end.Corruptions) > 0)
}

// checkDisabled verifies that the disabled index and queue files can be loaded, if recovery will
// have to truncate them. An error is thus reported before the directory is changed.
func (o *opener) checkDisabled() error {
	// A repair only reads the log.
	if !o.truncatesDisabled() || o.store.offline != nil && o.store.queues == nil {
		return nil
	}
	keys, err := o.loadIndex(false)
	if err == nil {
		err = errors.Join(keys.Unavailable(), keys.Close())
	}
	if err != nil || o.store.queues != nil {
		return err
	}
	queues, err := o.loadQueues(false)
	if err != nil {
		return err
	}
	queues.Close()
	_, err = o.store.dir.LoadDeletedTopics()
	return err
}

// truncateDisabled truncates the index and the consume queues to the end of the log even though the
// options disable them. It adjusts the list of deleted topics in the same way.
//
// A later Open may enable them again. It would trust their stale entries, which by then could point
// at new records.
func (o *opener) truncateDisabled(next *storedir.Checkpoint) error {
	s, end := o.store, o.end.Offset
	if mayExist(s.dir.Index()) {
		keys, err := o.loadIndex(false)
		if err != nil {
			return err
		}
		if err := truncateIndex(keys, end); err != nil {
			s.opt.Logger.Warn("the index could not be truncated and was removed; the next Open with the index enabled rebuilds it from the commit log", "err", err)
		}
		next.IndexMs = keys.DurableMs()
		// The last record may be only partly indexed.
		next.Positions.Indexed, next.Positions.IndexEnd = 0, -1
		if err := errors.Join(keys.Unavailable(), keys.Close()); err != nil {
			return err
		}
	}
	if s.queues != nil {
		return nil
	}
	deleted, err := s.dir.LoadDeletedTopics()
	if err != nil {
		return err
	}
	if _, err := dispatch.TruncateDeletions(s.dir, deleted, end); err != nil {
		return err
	}
	if !mayExist(s.dir.ConsumeQueue()) {
		return nil
	}
	queues, err := o.loadQueues(false)
	if err != nil {
		return err
	}
	defer queues.Close()
	if err := truncateQueues(queues, end); err != nil {
		return err
	}
	_, err = queues.Sync(0, func(consumequeue.NamedQueue, error) {})
	return err
}

// mayExist reports whether a path exists. It also returns true if that cannot be determined.
func mayExist(dir string) bool {
	_, err := fsutil.Stat(dir)
	return !errors.Is(err, os.ErrNotExist)
}
