package audit

import (
	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/handover"
	"commitlab/engine/internal/logscan"
	"commitlab/engine/internal/queuemap"
	"commitlab/engine/internal/recovery"
	"commitlab/engine/internal/storedir"
	"commitlab/engine/message"
)

// shutdownHistory returns the information about the last shutdown that engine.Open would use to
// find the end of the commit log.
func (s *State) shutdownHistory() logscan.History {
	const unknownOffset = -1
	h := logscan.History{Dir: "commitlog", CleanShutdown: !s.Abort, DurableOffset: unknownOffset}
	if c := s.Checkpoint; c != nil {
		h.DurableMs = c.CommitLogMs
		if c.Positions.Known {
			h.DurableOffset = c.Positions.LogDurable
		}
	}
	for _, gap := range s.Skipped {
		h.Skipped = h.Skipped.Add(commitlog.Range(gap))
	}
	return h
}

// runEndingAt returns the run that ends at a byte position in f, so that the caller can extend it.
// A run is a sequence of consecutive valid records. If the latest run of f does not end there,
// runEndingAt adds an empty one to l.runsByFile.
func (l *logWalk) runEndingAt(f numberedFile, position int64) *logscan.Run {
	runs := l.runsByFile[f.Base]
	offset := f.Base + position
	if len(runs) == 0 || runs[len(runs)-1].To != offset {
		runs = append(runs, logscan.Run{From: offset, To: offset})
		l.runsByFile[f.Base] = runs
	}
	return &runs[len(runs)-1]
}

// addToRun adds the record at a byte position in f to the current run, a sequence of consecutive
// valid records. findEnd later uses the runs to find the end of the log. If a power failure left
// the record incomplete, addToRun reports a fault instead.
func (l *logWalk) addToRun(f numberedFile, position int64, rec *message.Record) {
	endPosition := position + int64(rec.Size)
	if err := l.history.CheckTorn(rec, endPosition); err != nil {
		l.addFault(f, position, "offset %d: %v", f.Base+position, err)
		return
	}
	run := l.runEndingAt(f, position)
	run.Add(rec)
	run.ReachesFileEnd = endPosition == f.Size
}

// markFileFull marks f as full, after the scan has found end-of-file padding at a byte position.
// The mark is set on the run of valid records before the padding. Like engine.Open, it ignores
// padding that directly follows corruption.
func (l *logWalk) markFileFull(f numberedFile, position int64) {
	run := l.runEndingAt(f, position)
	followsCorruption := position != 0 && run.RecordCount == 0
	if !followsCorruption {
		run.ReachesFileEnd = true
	}
}

// fileScans returns the valid records that the scan has found.
func (l *logWalk) fileScans() []logscan.FileScan {
	var scans []logscan.FileScan
	for _, file := range l.files {
		if file.Size > 0 {
			runs := l.runsByFile[file.Base]
			scan := logscan.FileScan{Path: file.name, Base: file.Base, End: file.End(), ValidRuns: runs}
			scans = append(scans, scan)
		}
	}
	return scans
}

// findEnd determines the end of the commit log by the rules of engine.Open. The log and the queues
// must have been read already.
//
// It also decides which faults in the log are fatal. A fault before the end is fatal, whereas
// recovery removes a later one by truncating the log. If a durable record is lost, all are fatal.
func (l *logWalk) findEnd(queues *queueTable) recovery.End {
	end, _ := recovery.FindEnd(l.fileScans(), l.history, recovery.Skip) // this mode never fails
	report := l.report
	fatalBelow := end.Offset // a log offset
	switch {
	case len(end.Corruptions) > 0: // durable records are lost
		fatalBelow = noLimit
		first := end.Corruptions[0]
		if missedByScan := first.Offset < l.firstFaultOffset; missedByScan {
			report.addFault(Fatal, CommitLog, first.File, first.Position,
				"there is no valid record at offset %d, although the log was durable beyond that offset", first.Offset)
		}
	case l.lostRecordAtEnd(end, queues):
		fatalBelow = noLimit
		report.addFault(Fatal, CommitLog, "commitlog", 0,
			"the record at offset %d was durable and is missing or corrupt; opening the store truncates the log there",
			end.Offset)
	}
	l.markFaultsFatal(fatalBelow)
	return end
}

// markFaultsFatal raises the commit log faults before the log offset fatalBelow to Fatal. If there
// are any, it raises the severity of the report too.
func (l *logWalk) markFaultsFatal(fatalBelow int64) {
	report := l.report
	if l.firstFaultOffset < fatalBelow {
		report.Severity = Fatal
	}
	for i, fault := range report.Faults {
		if fault.Part == CommitLog && fault.logOffset < fatalBelow {
			report.Faults[i].Severity = Fatal
		}
	}
}

// lostRecordAtEnd reports whether a durable record once existed at end.Offset, where the valid
// records now end. It applies only to a log that RocketMQ wrote. RocketMQ does not save how far its
// log is durable, so the loss must be inferred.
func (l *logWalk) lostRecordAtEnd(end recovery.End, queues *queueTable) bool {
	if durableOffsetKnown := l.history.DurableOffset >= 0; durableOffsetKnown { // this engine wrote the checkpoint
		return false
	}
	if l.corruptWasDurable[end.Offset] { // the scan found the corrupt remains of such a record
		return true
	}
	// A queue entry also proves that the record existed. The record was flushed if the shutdown was
	// clean, or if the checkpoint is newer than all valid records.
	hasQueueEntry := queues.offsetsPastLogEnd[end.Offset]
	wasFlushed := l.history.CleanShutdown || end.LatestStoreMs < l.history.DurableMs
	return hasQueueEntry && wasFlushed
}

// findDeletions finds the queues that RocketMQ has deleted, in the same way as engine.Open; see
// [handover.FindDeletions]. It returns the deletions that are missing from r.State, and the updated
// list of all deleted topics.
func (r *Report) findDeletions(end recovery.End, queues *queueTable) ([]handover.Deletion, storedir.DeletedTopics) {
	entryRanges := make(map[queuemap.Key]commitlog.Range)
	for _, q := range queues.all {
		entryRanges[queuemap.Key{Topic: q.topic, ID: q.id}] = q.logRange
	}
	restarted, all := handover.FindDeletions(end.QueueSpans, entryRanges, r.State.DeletedTopics)
	if r.State.uses(handover.RocksDBQueues) || r.State.uses(handover.BatchQueues) {
		return restarted, all // a queue that seems to be missing may be of such a kind
	}
	missing := handover.MissingQueues{
		Evidence: handover.ReadEvidence(storedir.Layout(r.Dir)),
		Spans:    end.QueueSpans, LogEnd: end.Offset, Entries: entryRanges, Deleted: all,
	}
	removed, err := missing.Resolve(handover.RejectMissing)
	if err != nil {
		r.addFault(Fatal, ConsumeQueue, "consumequeue", 0, "%v", err)
	}
	return append(restarted, removed...), all
}
