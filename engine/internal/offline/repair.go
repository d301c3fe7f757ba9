package offline

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"

	"commitlab/engine/audit"
	"commitlab/engine/fsutil"
	"commitlab/engine/internal/dispatch"
	"commitlab/engine/internal/storedir"
)

// A Repair replaces the consume queues and the index of a locked store directory.
type Repair struct {
	Lock    *storedir.Locked
	SyncDir func(path string) error
	// Build rebuilds the queues and the index in the staging directory, and audits the result.
	Build func(ctx context.Context, staging storedir.Layout) (*audit.Report, error)
}

// Run performs the repair. If it fails before the rebuilt files are committed, the directory is
// unchanged: even a lock file that Run had to create is removed again.
func (r Repair) Run(ctx context.Context) error {
	dir := r.Lock.Dir
	if fsutil.MayExist(dir.LockPath()) { // no lock file to create or to remove
		return r.buildAndSwap(ctx)
	}
	if err := r.Lock.Claim(); err != nil { // creates the lock file
		return err
	}
	err := r.buildAndSwap(ctx)
	if err != nil && !dir.StagingCommitted() {
		return errors.Join(err, fsutil.Unlink(dir.LockPath()))
	}
	return err
}

// buildAndSwap builds new consume queues and a new index in the staging directory and swaps them
// in.
func (r Repair) buildAndSwap(ctx context.Context) (err error) {
	dir := r.Lock.Dir
	if err := dir.FinishStaging(r.SyncDir); err != nil { // removes the files of an interrupted repair
		return err
	}
	// This swaps the new files in if they were committed, and removes them otherwise.
	defer func() { err = errors.Join(err, dir.FinishStaging(r.SyncDir)) }()

	if err := dir.CreateStaging(); err != nil {
		return err
	}
	if err := r.buildVerified(ctx); err != nil {
		return err
	}
	return dir.CommitStaging()
}

// buildVerified builds and verifies the staged queues and index. It starts from copies of the old
// queues, which recovery corrects, to preserve as much of them as possible. A queue that is still
// corrupt after that is rebuilt from scratch.
func (r Repair) buildVerified(ctx context.Context) error {
	staging := r.Lock.Dir.Staging()
	report, err := r.Build(ctx, staging)
	if err != nil {
		return err
	}
	if faulty := report.FaultyQueues(); len(faulty) > 0 {
		if err := removeQueues(staging, faulty); err != nil {
			return err
		}
		report, err = r.Build(ctx, staging)
		if err != nil {
			return err
		}
	}
	for _, fault := range report.Faults {
		// Open tolerates faults in the root directory, and a repair causes none.
		if fault.Part != audit.Root {
			return fmt.Errorf("the rebuilt store does not pass verification: %v", fault)
		}
	}
	return ctx.Err() // the last chance to cancel before the swap
}

// removeQueues removes the directories of some queues, and those of their extension files.
func removeQueues(dir storedir.Layout, queues []string) error {
	var errs []error
	for _, queue := range queues {
		errs = append(errs, fsutil.RemoveAll(filepath.Join(dir.ConsumeQueueDir(), queue)))
		errs = append(errs, fsutil.RemoveAll(filepath.Join(dir.ConsumeQueueExtDir(), queue)))
	}
	return errors.Join(errs...)
}

// IndexHasTags reports whether the index in dir has items for tags. If the index is unreadable, it
// only logs a warning, because a repair must be able to replace such an index.
func IndexHasTags(ctx context.Context, dir storedir.Layout, logger *slog.Logger) bool {
	found, err := audit.IndexHasTags(ctx, string(dir))
	if err != nil && ctx.Err() == nil { // the caller reports a cancellation
		logger.Warn("cannot read the old index, so the new one has no items for tags", "err", err)
	}
	return found
}

// KeepNextOffsets preserves, across a repair, the next offset of each queue whose messages have all
// expired. It reads these offsets from the unrepaired store directory. Without this phase, a
// corrupt entry in such a queue would make the queue restart at a lower offset.
func KeepNextOffsets(old storedir.Layout, logMin int64, staged *dispatch.Dispatcher) error {
	entries, err := audit.LastExpired(string(old), logMin)
	if err != nil {
		return err
	}
	for _, e := range entries {
		if err := staged.RestoreExpired(e.Topic, e.QueueID, e.QueueOffset, e.Entry); err != nil {
			return err
		}
	}
	return nil
}
