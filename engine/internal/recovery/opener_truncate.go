package recovery

import (
	"fmt"
	"slices"

	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/index"
)

// truncate truncates the commit log, the consume queues and the index to the recovered end of the
// log. It lowers the checkpoint first, so that the next recovery does not mistake the truncated
// data for lost data.
func (o *Opener) truncate() error {
	if err := o.saveSkipped(); err != nil {
		return err
	}
	next := o.Checkpoint.Saved()
	next.Positions = o.End.LowerPositions(next.Positions, o.start.QueuesFrom)
	if err := o.Checkpoint.Save(next); err != nil {
		return err
	}

	if err := o.truncateLog(next.Positions.LogDurable); err != nil {
		return err
	}
	if o.Queues == nil { // dispatch is disabled, so only the log can supply the next queue offsets
		o.raiseQueueOffsets()
	} else if err := truncateQueues(o.Queues, o.End.Offset); err != nil {
		return err
	}
	if o.Index != nil {
		if err := truncateIndex(o.Index, o.End.Offset); err != nil {
			o.Dispatch.QuarantineIndex(o.Log.MinOffset(), err) // not fatal: it is rebuilt from the log
		}
		next.IndexMs = o.Index.DurableMs()
	}
	if err := o.truncateDisabledParts(&next); err != nil {
		return err
	}
	return o.Checkpoint.Save(next) // again, with the state of the truncated index
}

// saveSkipped sets o.Report.Skipped to the old and new corrupt ranges that are still in the log,
// and saves them if they have changed.
func (o *Opener) saveSkipped() error {
	skipped := o.skippedEarlier
	for _, gap := range o.End.Skipped {
		skipped = skipped.Add(gap)
	}
	skipped = skipped.Within(o.Log.MinOffset(), o.End.Offset)
	o.Report.Skipped = skipped
	if slices.Equal(o.skippedEarlier, skipped) {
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
		Skipped:       o.Report.Skipped,
	}
	if !o.onDisk.CleanShutdown {
		plan.CheckWholeTail = true
		plan.DurableOffset = savedDurable
	}
	return o.Log.ApplyRecovery(plan)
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
		keyIndex.Clear()
		return fmt.Errorf("truncate the index to commit log offset %d: %w", end, err)
	}
	if err := keyIndex.Recover(); err != nil {
		return clearAndFail(err)
	}
	if err := keyIndex.Truncate(end); err != nil {
		return clearAndFail(err)
	}
	return nil
}
