package recovery

import (
	"fmt"
	"slices"

	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/logscan"
	"commitlab/engine/internal/queuemap"
	"commitlab/engine/internal/storedir"
	"commitlab/engine/message"
)

// A ConfigCheck compares the files in config/ with the log, the queues and the checkpoint, and finds
// values that would hide messages. A checksum does not rule those out: a backup that is restored over
// a store does not remove the files that are newer. Files without a checksum, which RocketMQ and the
// releases up to 0.7 wrote, get further checks. Open and package audit share all of them.
type ConfigCheck struct {
	Dir           storedir.Layout
	CleanShutdown bool
	Saved         storedir.Positions // from the checkpoint
	LogStart      int64
	End           End
	Queues        []QueueSummary // including those of deleted topics
	QueuesSum     uint64         // their digest at Saved.QueuesDurable
	QueuesFrom    int64          // see Start

	Deleted      storedir.DeletedTopics
	DelayOffsets storedir.DelayOffsets
	QueueEnds    []storedir.QueueEnd
}

// A QueueSummary describes the files of a consume queue.
type QueueSummary struct {
	queuemap.Key
	Entries        commitlog.Range          // the part of the log to which its entries refer
	LengthAtLogEnd func(logEnd int64) int64 // see consumequeue.Queue
}

// Run returns an error and the path of the first file that the store contradicts.
func (c ConfigCheck) Run() (path string, err error) {
	for _, file := range []struct {
		path    string
		check   func(hasChecksum bool) error
		explain func(error) error
	}{
		{c.Dir.DeletedTopicsPath(), c.checkDeletions, c.Dir.DeletedTopicsError},
		{c.Dir.DelayOffsetsSource(), c.checkDelayOffsets, c.Dir.DelayOffsetsError},
		{c.Dir.QueueEndsPath(), c.checkQueueEnds, c.Dir.QueueEndsError},
	} {
		if err := file.check(!storedir.HasNoChecksum(file.path)); err != nil {
			return file.path, file.explain(fmt.Errorf("%w (a file that is newer than a restored backup counts as corrupt)", err))
		}
	}
	return "", nil
}

// logIsWhole reports whether the log has certainly lost no record since the last process wrote it.
func (c ConfigCheck) logIsWhole() bool { return c.CleanShutdown && len(c.End.Corruptions) == 0 }

// queuesAreAsClosed reports whether the queues are exactly those with which this engine closed the store.
func (c ConfigCheck) queuesAreAsClosed() bool {
	return c.CleanShutdown && c.Saved.Known && c.QueuesSum == c.Saved.QueuesSum && c.Saved.QueuesDurable == c.End.Offset
}

func (c ConfigCheck) checkDeletions(hasChecksum bool) error {
	for topic, deletion := range c.Deleted {
		if c.logIsWhole() && (c.Saved.Known || !hasChecksum) && deletion.Last() > c.End.Offset {
			return fmt.Errorf("topic %q is deleted up to log offset %d, but the log ends at %d", topic, deletion.Last(), c.End.Offset)
		}
	}
	// hidesNew reports whether a queue had more messages at the time of its deletion than the file says.
	hidesNew := func(key queuemap.Key, length int64) bool {
		_, byRocketMQ := c.Deleted[key.Topic].QueueBefore[key.ID] // such a queue may have no next offset
		return !hasChecksum && !byRocketMQ && length > c.Deleted.NextOffset(key.Topic, key.ID)
	}
	const format = "queue %s/%d has messages that were never deleted below log offset %d"
	for key, span := range c.End.QueueSpans {
		if before := c.Deleted[key.Topic].Before; span.To <= before && hidesNew(key, span.NextQueueOffset) {
			return fmt.Errorf(format, key.Topic, key.ID, before)
		}
	}
	for _, q := range c.Queues {
		before := c.Deleted[q.Topic].BeforeIn(q.ID)
		if q.Entries.To == 0 || max(q.Entries.From, c.LogStart) >= before {
			continue
		}
		length := q.LengthAtLogEnd(before)
		hidesUnexpired := length > q.LengthAtLogEnd(c.LogStart) || q.Entries.From >= c.LogStart
		// The checkpoint of a closed store counts no deleted queue.
		if hidesUnexpired && c.queuesAreAsClosed() || hidesNew(q.Key, length) {
			return fmt.Errorf(format, q.Topic, q.ID, before)
		}
	}
	return nil
}

// checkDelayOffsets accepts any progress of RocketMQ, because a slave copies that of its master,
// however far its own log lags.
func (c ConfigCheck) checkDelayOffsets(hasChecksum bool) error {
	if !c.logIsWhole() || !c.Saved.Known {
		return nil
	}
	ends := make(map[int]int64) // by level
	for _, q := range c.Queues {
		if q.Topic == message.ScheduleTopic {
			ends[int(q.ID)+1] = q.LengthAtLogEnd(c.End.Offset)
		}
	}
	var sum int64
	for level, offset := range c.DelayOffsets {
		sum += offset
		if offset < 0 || !hasChecksum && c.queuesAreAsClosed() && offset > ends[level] {
			return fmt.Errorf("level %d is delivered up to queue offset %d, but its queue ends at %d", level, offset, ends[level])
		}
	}
	if c.Saved.DelaysSaved == c.End.Offset && sum > c.Saved.DelaysSum {
		return fmt.Errorf("%d messages are delivered, but the checkpoint counts %d", sum, c.Saved.DelaysSum)
	}
	return nil
}

// checkQueueEnds finds the saved ends that recovery would ignore, although no record replaces them.
func (c ConfigCheck) checkQueueEnds(hasChecksum bool) error {
	if hasChecksum || len(c.End.Corruptions) > 0 {
		return nil
	}
	for _, end := range c.QueueEnds {
		isGone := end.LogEnd <= c.LogStart || c.End.Skipped.Overlaps(end.LogEnd-1, end.LogEnd)
		isUnsynced := c.QueuesFrom < end.LogEnd
		span := c.End.QueueSpans[queuemap.Key{Topic: end.Topic, ID: end.ID}]
		if !isGone && isUnsynced && span.To < end.LogEnd {
			return fmt.Errorf("queue %s/%d ends at log offset %d, but has no record there", end.Topic, end.ID, end.LogEnd)
		}
	}
	return nil
}

// CheckSkipped looks for the ranges in history.Skipped again, in scans that have ignored them.
func CheckSkipped(dir storedir.Layout, scans []logscan.FileScan, history logscan.History, logStart int64) error {
	saved := history.Skipped
	history.Skipped = nil
	end, _ := FindEnd(scans, history, Skip) // only Reject fails
	for _, gap := range saved.Within(logStart, end.Offset) {
		if !slices.Contains(end.Skipped, gap) {
			return dir.SkippedError(fmt.Errorf("the log has no corrupt range [%d, %d)", gap.From, gap.To))
		}
	}
	return nil
}

// checkConfig runs a ConfigCheck, once the end of the log is known.
func (o *Opener) checkConfig() error {
	check := ConfigCheck{
		Dir: o.cfg.Dir, CleanShutdown: o.onDisk.CleanShutdown, Saved: o.loadedCheckpoint.Positions,
		LogStart: o.Log.MinOffset(), End: o.End, QueuesSum: o.loadedSum, QueuesFrom: o.start.QueuesFrom,
		Deleted: o.deletedFile.Topics, DelayOffsets: o.DelayOffsets, QueueEnds: o.SavedEnds,
	}
	for _, q := range o.loadedQueues {
		check.Queues = append(check.Queues, QueueSummary{
			Key:            queuemap.Key{Topic: q.Topic, ID: q.ID},
			Entries:        commitlog.Range{From: q.FirstPhysical(), To: q.MaxPhysical()},
			LengthAtLogEnd: q.LengthAtLogEnd,
		})
	}
	_, err := check.Run()
	return err
}
