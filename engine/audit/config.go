package audit

import (
	"context"
	"path/filepath"

	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/queuemap"
	"commitlab/engine/internal/recovery"
	"commitlab/engine/internal/storedir"
	"commitlab/engine/message"
)

// auditConfig compares the files in config/ with the log and the queues, as engine.Open does.
func (r *Report) auditConfig(end recovery.End, queues *queueTable) {
	dir, saved := storedir.Layout(r.Dir), r.State.durablePositions()
	check := recovery.ConfigCheck{
		Dir: dir, CleanShutdown: !r.State.Abort, Saved: saved,
		LogStart: r.CommitLog.Min, End: end, QueuesFrom: saved.QueuesDurable, DelayOffsets: r.State.DelayOffset,
	}
	// readConfig has reported the errors. r.State may list more deletions than the file.
	check.Deleted, _ = dir.LoadDeletedTopics()
	check.QueueEnds, _ = dir.LoadQueueEnds()
	for _, q := range queues.all {
		check.QueuesSum += consumequeue.QueueDigest(q.topic, q.id, q.lengthAtLogEnd(saved.QueuesDurable))
		key := queuemap.Key{Topic: q.topic, ID: q.id}
		check.Queues = append(check.Queues, recovery.QueueSummary{Key: key, Entries: q.logRange, LengthAtLogEnd: q.lengthAtLogEnd})
	}
	if path, err := check.Run(); err != nil {
		r.addFault(Fatal, Root, "config/"+filepath.Base(path), 0, "%v", err)
	}
}

// lengthAtLogEnd is like consumequeue.Queue.LengthAtLogEnd. The queue must have been walked, which
// has reported any read error.
func (q *queue) lengthAtLogEnd(logEnd int64) int64 {
	if logEnd <= q.logRange.From {
		return 0
	}
	for length := q.nextOffset; length > q.firstOffset; length-- {
		if e, _ := q.entryAt(length - 1); e.IsMessage() && e.End() <= logEnd {
			return length
		}
	}
	return 0
}

// auditSkipped checks a list of skipped ranges that has no checksum, as engine.Open does. That takes
// another scan of the log.
func (r *Report) auditSkipped(ctx context.Context) error {
	dir := storedir.Layout(r.Dir)
	if len(r.State.Skipped) == 0 || !storedir.HasNoChecksum(dir.SkippedPath()) {
		return nil
	}
	log, err := newLogWalk(newReport(r.Dir), r.Dir) // whose report has no skipped ranges
	if err != nil {
		return err
	}
	log.history = r.State.shutdownHistory()
	log.visit = func(*message.Record) error { return nil }
	if err := log.scan(ctx); err != nil {
		return err
	}
	if err := recovery.CheckSkipped(dir, log.fileScans(), log.history, r.CommitLog.Min); err != nil {
		r.addFault(Fatal, Root, "config/skippedRanges.json", 0, "%v", err)
	}
	return nil
}
