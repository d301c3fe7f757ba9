package engine

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"

	audits "commitlab/engine/audit"
	"commitlab/engine/fsutil"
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
	err = f.run(func(j *offlineJob) error {
		logOnly := j.Options // the old queues and index may be corrupt or have other file sizes
		logOnly.DisableDispatch, logOnly.IndexSlots, logOnly.IndexItems = true, 0, 0
		_, err := j.open(ctx, j.dir, logOnly, func(o *opener) error {
			found, next := &o.store.opt, &j.Options // keep the file sizes of the old queues
			next.ConsumeQueueFileBytes, next.ConsumeQueueExtFileBytes = found.ConsumeQueueFileBytes, found.ConsumeQueueExtFileBytes
			next.IndexSlots, next.IndexItems = cmp.Or(next.IndexSlots, found.IndexSlots), cmp.Or(next.IndexItems, found.IndexItems)
			next.DisableIndex, next.disk = false, found.disk
			next.IndexTags = next.IndexTags || j.indexHasTags(ctx, found.Logger)
			r = Repaired{Records: o.store.recovery.RecordsScanned, IndexTags: next.IndexTags}
			return cmp.Or(ctx.Err(), errExamined)
		})
		if !errors.Is(err, errExamined) {
			return err
		}
		if _, err := j.Options.resolve(retention.Disk{}); err != nil {
			return err
		}
		if err := j.dir.CheckReplaceable(); err != nil || f.DryRun {
			return err
		}
		return j.repair(ctx)
	})
	if err != nil {
		return Repaired{}, fmt.Errorf("repair: %w", err)
	}
	return r, nil
}

// indexHasTags reports whether the old index has items for tags. An unreadable index is a reason for
// a repair, so it must not make the repair fail.
func (j *offlineJob) indexHasTags(ctx context.Context, logger *slog.Logger) bool {
	found, err := audits.IndexHasTags(ctx, string(j.dir))
	if err != nil && ctx.Err() == nil {
		logger.Warn("cannot read the old index, so the new one has no items for tags", "err", err)
	}
	return found
}

// finishRepair completes an offline repair that was interrupted after its new files were complete
// but before they were all in place. The caller holds the directory lock.
func finishRepair(dir storedir.Layout) error {
	if !dir.StagingCommitted() {
		return nil
	}
	return dir.FinishStaging(fsutil.SyncDir)
}

func (j *offlineJob) repair(ctx context.Context) error {
	hadLockFile := mayExist(j.dir.Lock())
	if !hadLockFile {
		if err := j.lock.Claim(); err != nil {
			return err
		}
	}
	if err := j.replace(ctx); err != nil {
		if !hadLockFile && !j.dir.StagingCommitted() {
			err = errors.Join(err, fsutil.Unlink(j.dir.Lock()))
		}
		return err
	}
	s, err := j.open(context.WithoutCancel(ctx), j.dir, j.Options, nil)
	if err == nil {
		err = s.Close()
	}
	if err != nil {
		return fmt.Errorf("the consume queues and the index were replaced, but opening and closing the store afterwards failed: %w", err)
	}
	return nil
}

// replace builds new consume queues and a new index in the staging directory and swaps them in.
func (j *offlineJob) replace(ctx context.Context) error {
	finish := func() error { return j.dir.FinishStaging(j.Options.disk.SyncDir) }
	if err := finish(); err != nil { // removes the files of an interrupted repair
		return err
	}
	err := j.dir.Stage()
	if err == nil {
		err = j.buildVerified(ctx)
	}
	if err == nil {
		err = j.dir.CommitStaging()
	}
	return errors.Join(err, finish())
}

// buildVerified builds and verifies the staged queues and index. It starts from copies of the old
// queues, which recovery corrects, to preserve as much of them as possible. A queue that is still
// corrupt after that is rebuilt from scratch.
func (j *offlineJob) buildVerified(ctx context.Context) error {
	staging := j.dir.Staging()
	report, err := j.build(ctx, staging)
	if err == nil && len(report.FaultyQueues()) > 0 {
		for _, queue := range report.FaultyQueues() {
			err = errors.Join(err, fsutil.RemoveAll(filepath.Join(staging.ConsumeQueue(), queue)), fsutil.RemoveAll(filepath.Join(staging.ConsumeQueueExt(), queue)))
		}
		if err == nil {
			report, err = j.build(ctx, staging)
		}
	}
	if err != nil {
		return err
	}
	for _, fault := range report.Faults {
		// Open tolerates faults in the root directory, and a repair causes none.
		if fault.Part != audits.Root {
			return fmt.Errorf("the rebuilt store does not pass verification: %v", fault)
		}
	}
	return ctx.Err()
}

// build rebuilds the queues and the index in the repair's staging directory, by opening it as a
// store and recovering from the first log file. It then closes that store and returns an audit
// report for it.
func (j *offlineJob) build(ctx context.Context, staging storedir.Layout) (*audits.Report, error) {
	o := j.Options
	o.RecoverFrom = RecoverFirst
	s, err := j.open(ctx, staging, o, nil)
	if err != nil {
		return nil, err
	}
	if err := errors.Join(s.keepNextOffsets(j.dir), s.dispatch.IndexErr(), s.Close()); err != nil {
		return nil, err
	}
	if s.indexIncomplete {
		return nil, errors.New("the new index could not be written completely")
	}
	path, err := fsutil.RealPath(string(staging))
	if err != nil {
		return nil, err
	}
	return audits.Verify(ctx, path, audits.Options{IndexSlots: s.opt.IndexSlots, IndexItems: s.opt.IndexItems, LogEnd: &s.recovery.EndOffset})
}

// keepNextOffsets preserves, across a repair, the next offset of each queue whose messages have all
// expired. It reads these offsets from the unrepaired store directory. Without this phase, a corrupt
// entry in such a queue would make the queue restart at a lower offset.
func (s *Store) keepNextOffsets(old storedir.Layout) error {
	entries, err := audits.LastExpired(string(old), s.log.Min())
	if err != nil {
		return err
	}
	for _, e := range entries {
		if err := s.dispatch.RestoreExpired(e.Topic, e.QueueID, e.QueueOffset, e.Entry); err != nil {
			return err
		}
	}
	return nil
}
