package engine

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	audits "commitlab/engine/audit"
	"commitlab/engine/fsutil"
	"commitlab/engine/internal/storedir"
)

// Repaired is the result of a repair.
type Repaired struct {
	Records int64 `json:"records"` // in the commit log
}

// Repair rebuilds the consume queues and the index from the commit log. It keeps what only the old
// queues know: delivery times, filter bitmaps of intact queues, the next offset of a queue whose
// messages have all expired, and which topics RocketMQ has deleted. Unset index options are taken
// from the old index.
//
// The new files are built next to the old ones, so the disk needs room for both; see
// [storedir.Layout.Stage]. They are verified with package audit and then swapped in. A failure or a
// cancellation before the swap leaves the directory unchanged. After a kill the next Open finds the
// old state or the new one. Last, the store is opened and closed, which truncates a torn end of the
// log as every Open does; only an error that says so comes from after the swap.
func (f Offline) Repair(ctx context.Context) (r Repaired, err error) {
	err = f.run(func(j *offlineJob) error {
		logOnly := j.Options // the old queues and index may be corrupt, or have other sizes
		logOnly.DisableDispatch, logOnly.IndexSlots, logOnly.IndexItems = true, 0, 0
		_, err := j.open(ctx, j.dir, logOnly, func(o *opener) error {
			found, next := &o.store.opt, &j.Options // removing queues must not lose their file sizes
			next.ConsumeQueueFileBytes, next.ConsumeQueueExtFileBytes = found.ConsumeQueueFileBytes, found.ConsumeQueueExtFileBytes
			next.IndexSlots, next.IndexItems = cmp.Or(next.IndexSlots, found.IndexSlots), cmp.Or(next.IndexItems, found.IndexItems)
			next.DisableIndex, next.disk = false, found.disk
			r.Records = o.store.recovery.RecordsScanned
			return errExamined
		})
		if !errors.Is(err, errExamined) {
			return err
		}
		if _, err := j.Options.Resolve(); err != nil {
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

// finishRepair completes a repair that was killed after its commit point, under the lock.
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
			err = errors.Join(err, os.Remove(j.dir.Lock()))
		}
		return err
	}
	s, err := j.open(context.WithoutCancel(ctx), j.dir, j.Options, nil)
	if err == nil {
		err = s.Close()
	}
	if err != nil {
		return fmt.Errorf("the queues and the index were replaced, but then: %w", err)
	}
	return nil
}

// replace builds the new state and swaps it in.
func (j *offlineJob) replace(ctx context.Context) error {
	finish := func() error { return j.dir.FinishStaging(j.Options.disk.SyncDir) }
	if err := finish(); err != nil { // removes what a killed repair left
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

// buildVerified builds the staged queues and index. Recovery corrects the copies of the old queues,
// which keeps as much of them as possible. A queue that is still corrupt is built from scratch.
func (j *offlineJob) buildVerified(ctx context.Context) error {
	staging := j.dir.Staging()
	report, err := j.build(ctx, staging)
	if err == nil && len(report.FaultyQueues()) > 0 {
		for _, queue := range report.FaultyQueues() {
			err = errors.Join(err, os.RemoveAll(filepath.Join(staging.ConsumeQueue(), queue)), os.RemoveAll(filepath.Join(staging.ConsumeQueueExt(), queue)))
		}
		if err == nil {
			report, err = j.build(ctx, staging)
		}
	}
	if err != nil {
		return err
	}
	for _, fault := range report.Faults {
		if fault.Part != audits.Root { // Open accepts those, and a repair does not cause them
			return fmt.Errorf("the rebuilt store does not pass verification: %v", fault)
		}
	}
	return ctx.Err()
}

// build opens the staged store, which compares its queues with the whole log, closes it and audits
// it.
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
	return audits.Verify(ctx, string(staging), audits.Options{IndexSlots: s.opt.IndexSlots, IndexItems: s.opt.IndexItems, LogEnd: &s.recovery.EndOffset})
}

// keepNextOffsets preserves the next offset of each queue in old whose messages have all expired.
// Recovery drops the last entry of such a queue if an earlier entry is corrupt.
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
