package engine

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"commitlab/engine/audit"
	"commitlab/engine/fsutil"
	"commitlab/engine/internal/offline"
	"commitlab/engine/internal/retention"
	"commitlab/engine/internal/storedir"
)

// Repaired is the result of [Offline.Repair].
type Repaired struct {
	Records   int64 `json:"records"`   // number of records in the commit log
	IndexTags bool  `json:"indexTags"` // the new index has items for tags; see Options.IndexTags
}

// Repair rebuilds the consume queues and the index from the commit log. It preserves the
// information that only the old queues hold: delivery times, the filter bitmaps of intact queues,
// the next offset of a queue whose messages have all expired, and the topics that RocketMQ has
// deleted. Index options that are not set are taken from the old index, so tags are indexed if
// the old index has items for them.
//
// The new files are built next to the old ones, so the disk needs space for both. They are verified
// with package audit and then swapped in. A failure or cancellation before the swap leaves the
// directory unchanged. If the process is killed, the next Open finds either the old state or the
// new one.
//
// Finally Repair opens and closes the store, which truncates a partly written last record as every
// Open does. An error from this last phase states that the files have already been replaced.
func (f Offline) Repair(ctx context.Context) (r Repaired, err error) {
	err = f.runLocked(func(j *offlineJob) (err error) {
		r, err = j.planRepair(ctx)
		if err != nil || f.DryRun {
			return err
		}
		return j.repair(ctx)
	})
	if err != nil {
		return Repaired{}, fmt.Errorf("repair: %w", err)
	}
	return r, nil
}

// planRepair verifies the log, sets j.Options for the new files, and returns what a repair will
// produce. It writes nothing.
func (j *offlineJob) planRepair(ctx context.Context) (result Repaired, err error) {
	// Load only the log, because the old queues and index may be corrupt or have other file sizes.
	logOnly := j.Options
	logOnly.DisableDispatch = true
	logOnly.IndexSlots, logOnly.IndexItems = 0, 0 // 0 takes them from the existing files
	err = j.checkOnly(ctx, logOnly, func(s *Store, inspection *offline.Inspection) error {
		j.inheritOptions(ctx, s.opt) // s.opt has the sizes of the existing files
		result = Repaired{Records: inspection.RecordsScanned(), IndexTags: j.Options.IndexTags}
		return ctx.Err()
	})
	if err != nil {
		return result, err
	}
	// Only validate the new options. That does not need the size of the volume.
	if _, err := j.Options.resolve(retention.Disk{}); err != nil {
		return result, err
	}
	return result, j.lock.Dir.CheckReplaceable()
}

// inheritOptions makes the new queues and index like the old ones, except for index options that
// the user has set. It always enables the index.
func (j *offlineJob) inheritOptions(ctx context.Context, old Options) {
	o := &j.Options
	o.ConsumeQueueFileBytes = old.ConsumeQueueFileBytes
	o.ConsumeQueueExtFileBytes = old.ConsumeQueueExtFileBytes
	o.DisableIndex = false
	o.IndexSlots = cmp.Or(o.IndexSlots, old.IndexSlots)
	o.IndexItems = cmp.Or(o.IndexItems, old.IndexItems)
	o.IndexTags = o.IndexTags || offline.IndexHasTags(ctx, j.lock.Dir, old.Logger)
	o.disk = old.disk
}

// repair replaces the queues and the index, and then opens and closes the store.
func (j *offlineJob) repair(ctx context.Context) error {
	repair := offline.Repair{Lock: j.lock, SyncDir: j.Options.disk.SyncDir, Build: j.buildInStaging}
	if err := repair.Run(ctx); err != nil {
		return err
	}
	// The files have been replaced, so it is too late to cancel.
	if err := j.openAndClose(context.WithoutCancel(ctx)); err != nil {
		return fmt.Errorf("the consume queues and the index were replaced, but opening and closing the store afterwards failed: %w", err)
	}
	return nil
}

// openAndClose recovers the store by opening it, and leaves it shut down cleanly.
func (j *offlineJob) openAndClose(ctx context.Context) error {
	s, err := j.open(ctx, j.lock.Dir, j.Options, nil)
	if err != nil {
		return err
	}
	return s.Close()
}

// buildInStaging rebuilds the queues and the index in the repair's staging directory, by opening it
// as a store and recovering from the first log file. It then closes that store and returns an audit
// report for it.
func (j *offlineJob) buildInStaging(ctx context.Context, staging storedir.Layout) (*audit.Report, error) {
	o := j.Options
	o.RecoverFrom = RecoverFirst
	s, err := j.open(ctx, staging, o, nil)
	if err != nil {
		return nil, err
	}
	// The log has no trace of a queue whose messages have all expired. Take the next offsets of
	// such queues from the original directory.
	offsetsErr := offline.KeepNextOffsets(j.lock.Dir, s.log.MinOffset(), s.dispatch)
	indexErr := s.dispatch.IndexErr()
	closeErr := s.Close() // even after an error
	if err := errors.Join(offsetsErr, indexErr, closeErr); err != nil {
		return nil, err
	}
	if s.indexIncomplete { // Close only logs this
		return nil, errors.New("the new index could not be written completely")
	}
	path, err := fsutil.RealPath(string(staging))
	if err != nil {
		return nil, err
	}
	return audit.Verify(ctx, path, audit.Options{
		IndexSlots: s.opt.IndexSlots,
		IndexItems: s.opt.IndexItems,
		LogEnd:     &s.recovery.EndOffset,
	})
}
