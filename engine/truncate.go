package engine

import (
	"errors"
	"fmt"
	"os"
	"time"

	"commitlab/engine/fsutil"
	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/dispatch"
	"commitlab/engine/internal/index"
	"commitlab/engine/internal/storedir"
)

// settle ends log, queues and index at the log end. The checkpoint is lowered first, so
// that the next Open does not take what is cut here for something that was lost.
func (o *opener) settle() error {
	began := time.Now()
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
	settlement := commitlog.Settlement{End: end, Skipped: skipped, Erase: !o.clean, Reused: o.reused, Durable: end, ReadOnly: s.isStaged()}
	if !o.clean {
		settlement.Durable = next.Positions.LogDurable
	}
	if err := s.log.Settle(settlement); err != nil {
		return err
	}
	if s.queues == nil { // otherwise the queues have the offsets, once they are complete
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
	r.EndOffset, r.Skipped, r.SettleNs = end, skipped, time.Since(began).Nanoseconds()
	return nil
}

// cutQueues ends all queues at the log end.
func truncateQueues(queues *consumequeue.Table, end int64) error {
	if err := queues.Settle(); err != nil {
		return err
	}
	if err := queues.TruncateTo(end); err != nil {
		return fmt.Errorf("cut consume queues at log offset %d: %w", end, err)
	}
	return nil
}

// cutIndex ends the index at the log end. After an error it is empty.
func truncateIndex(keys *index.Set, end int64) error {
	err := keys.Recover()
	if err == nil {
		err = keys.Truncate(end)
	}
	if err != nil {
		keys.Clear()
		return fmt.Errorf("cut index at log offset %d: %w", end, err)
	}
	return nil
}

// cutsUnused reports whether settle will call cutUnused.
func (o *opener) truncatesDisabled() bool {
	return o.store.index == nil && (!o.clean || len(o.end.Corruptions) > 0)
}

// checkUnused loads what cutUnused will load, so that an error comes before the first change.
func (o *opener) checkDisabled() error {
	if !o.truncatesDisabled() || o.store.offline != nil && o.store.queues == nil { // a repair only reads the log
		return nil
	}
	keys, err := o.loadIndex(false)
	if err == nil {
		err = errors.Join(keys.Unavailable(), keys.Close())
	}
	if err != nil || o.store.queues != nil {
		return err
	}
	queues, err := o.loadQueues()
	if err != nil {
		return err
	}
	queues.Close()
	_, err = o.store.dir.LoadDeletedTopics()
	return err
}

// cutUnused does for the index, or for deletions, queues and index, what settle does where the
// options use them. The next Open may use them: by then the store was closed in order, and other
// records have the places of those that were cut.
func (o *opener) truncateDisabled(next *storedir.Checkpoint) error {
	s, end := o.store, o.end.Offset
	if mayExist(s.dir.Index()) {
		keys, err := o.loadIndex(false)
		if err != nil {
			return err
		}
		if err := truncateIndex(keys, end); err != nil {
			s.opt.Logger.Warn("the index was removed; an Open that uses it builds it again from the log", "err", err)
		}
		next.IndexMs = keys.DurableMs()
		next.Positions.Indexed, next.Positions.IndexEnd = 0, -1 // its last record may lack keys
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
	queues, err := o.loadQueues()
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

// mayExist reports whether a directory exists, or cannot be looked at.
func mayExist(dir string) bool {
	_, err := os.Stat(dir)
	return !errors.Is(err, os.ErrNotExist)
}
