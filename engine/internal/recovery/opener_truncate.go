package recovery

import (
	"errors"
	"fmt"
	"slices"

	"commitlab/engine/fsutil"
	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/index"
	"commitlab/engine/internal/logscan"
	"commitlab/engine/internal/storedir"
)

// truncate truncates the commit log, the consume queues and the index to the recovered end of the
// log. It lowers the checkpoint first, so that the next recovery does not mistake the truncated
// data for lost data.
func (o *Opener) truncate() error {
	if err := o.saveSkipped(); err != nil {
		return err
	}
	next := o.Checkpoint.Saved()
	if o.onDisk.QueuesComplete {
		next.Positions.QueuesSum = o.result.QueuesDigest.Sum() // without the deleted topics
	}
	next.Positions = o.End.LowerPositions(next.Positions, o.start.QueuesFrom)
	if !o.onDisk.QueuesComplete || next.Positions.QueuesDurable == 0 {
		o.result.QueuesDigest = nil
	}
	if err := o.Checkpoint.Save(next); err != nil {
		return err
	}

	if err := o.truncateLog(next.Positions.LogDurable); err != nil {
		return err
	}
	if err := truncateQueues(o.Queues, o.End.Offset); err != nil {
		return err
	}
	if o.Index != nil {
		if o.found.indexedBelow < o.End.Offset {
			o.cfg.Logger.Warn("the index does not match the commit log, and is rebuilt from the first difference",
				"offset", o.found.indexedBelow)
		}
		if err := truncateIndex(o.Index, min(o.End.Offset, o.found.indexedBelow)); err != nil {
			// Repairing a file can need disk space, which Open must not depend on.
			o.cfg.Logger.Warn("the index is rebuilt from the commit log", "err", err)
			o.start.DispatchFrom = o.Log.MinOffset()
		}
		next.IndexMs = o.Index.DurableMs()
	}
	if err := o.truncateDisabledIndex(&next); err != nil {
		return err
	}
	return o.Checkpoint.Save(next) // again, with the state of the truncated index
}

// saveSkipped sets o.result.Skipped to the old and new corrupt ranges that are still in the log,
// and saves them if they have changed or have no checksum.
func (o *Opener) saveSkipped() error {
	skipped := o.skippedEarlier
	for _, gap := range o.End.Skipped {
		skipped = skipped.Add(gap)
	}
	skipped = skipped.Within(o.Log.MinOffset(), o.End.Offset)
	o.result.Skipped = skipped
	if slices.Equal(o.skippedEarlier, skipped) && o.onDisk.UncheckedSkipped == nil {
		return nil
	}
	return o.Checkpoint.SaveSkipped(skipped)
}

// truncateLog sets the end of the log. After a crash, it also erases the bytes past the end, and
// counts the log as durable only up to savedDurable, the offset in the checkpoint.
func (o *Opener) truncateLog(savedDurable int64) error {
	plan := commitlog.RecoveryPlan{
		End:           o.End.Offset,
		DurableOffset: o.End.Offset,
		Skipped:       o.result.Skipped,
	}
	if !o.onDisk.CleanShutdown {
		plan.CheckWholeTail = true
		plan.DurableOffset = savedDurable
	}
	erased, tailIsClean := logscan.PastEnd(o.Log.Files(), plan.End, plan.CheckWholeTail)
	o.reportErased(erased)
	plan.TailIsClean = tailIsClean
	return o.Log.ApplyRecovery(plan)
}

// reportErased counts and logs the valid records past the end of the log.
func (o *Opener) reportErased(runs []logscan.Run) {
	for _, run := range runs {
		truncatedByRocketMQ := !o.loadedCheckpoint.Positions.Known && o.End.isStale(run)
		if !truncatedByRocketMQ {
			o.result.RecordsErased += run.RecordCount
		}
	}
	if o.result.RecordsErased > 0 {
		o.cfg.Logger.Warn("the commit log ends at an invalid record, and the valid records after it are erased; a power cut or corruption can cause this",
			"records", o.result.RecordsErased, "logEnd", o.End.Offset, "file", o.logFileAt(o.End.Offset))
	}
}

// truncateQueues removes the queue entries that point past end, the end of the commit log.
func truncateQueues(queues *consumequeue.Table, end int64) error {
	if err := queues.MakeWritable(); err != nil {
		return err
	}
	if err := queues.TruncateToLogEnd(end); err != nil {
		return fmt.Errorf("truncate consume queues to commit log offset %d: %w", end, err)
	}
	return nil
}

// truncateIndex removes the index items that point past end, the end of the commit log. If that
// fails, it empties the index.
func truncateIndex(keyIndex *index.Set, end int64) error {
	clearAndFail := func(err error) error {
		return fmt.Errorf("truncate the index to commit log offset %d: %w", end, errors.Join(err, keyIndex.Clear()))
	}
	if err := keyIndex.Recover(); err != nil {
		return clearAndFail(err)
	}
	if err := keyIndex.Truncate(end); err != nil {
		return clearAndFail(err)
	}
	return nil
}

// mustTruncateDisabledIndex reports whether the index is disabled, but an earlier run has left files
// that may point past the end of the log. A later Open with the index would trust their items.
func (o *Opener) mustTruncateDisabledIndex() bool {
	logMayShrink := !o.onDisk.CleanShutdown || len(o.End.Corruptions) > 0
	return o.Index == nil && logMayShrink && fsutil.MayExist(o.cfg.Dir.IndexDir())
}

// checkDisabledIndex verifies that truncateDisabledIndex can load the index. An error is thus
// reported before the directory is changed.
func (o *Opener) checkDisabledIndex() error {
	if !o.mustTruncateDisabledIndex() {
		return nil
	}
	keyIndex, err := index.Load(o.cfg.Dir.IndexDir(), o.indexOptions())
	if err != nil {
		return err
	}
	return keyIndex.Close()
}

// truncateDisabledIndex truncates a disabled index if necessary, and adjusts the next checkpoint.
func (o *Opener) truncateDisabledIndex(next *storedir.Checkpoint) error {
	if !o.mustTruncateDisabledIndex() {
		return nil
	}
	keyIndex, err := index.Load(o.cfg.Dir.IndexDir(), o.indexOptions())
	if err != nil {
		return err
	}
	if err := truncateIndex(keyIndex, o.End.Offset); err != nil {
		o.cfg.Logger.Warn("the index could not be truncated and was removed; the next Open with the index enabled rebuilds it from the commit log",
			"err", err)
	}
	next.IndexMs = keyIndex.DurableMs()
	// The last record may be only partly indexed, so the checkpoint must not count any as indexed.
	next.Positions.Indexed, next.Positions.IndexEnd = 0, noOffset
	return keyIndex.Close()
}
