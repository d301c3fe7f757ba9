package audit

import (
	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/recovery"
	"commitlab/engine/internal/storedir"
	"commitlab/engine/message"
)

// history returns the information about the last shutdown that engine.Open would use to find the
// end of the commit log.
func (s *State) history() commitlog.History {
	const unknownOffset = -1
	h := commitlog.History{Dir: "commitlog", Clean: !s.Abort, Durable: unknownOffset}
	if c := s.Checkpoint; c != nil {
		h.DurableMs = c.CommitLogMs
		if c.Positions.Known {
			h.Durable = c.Positions.LogDurable
		}
	}
	for _, gap := range s.Skipped {
		h.Skipped = h.Skipped.Add(commitlog.Range(gap))
	}
	return h
}

// runEndingAt returns the sequence of consecutive valid records that ends at the given position in
// f. If none ends there, it starts a new, empty sequence.
func (l *logWalk) runEndingAt(f numberedFile, at int64) *commitlog.Run {
	runs := l.runs[f.base]
	offset := f.base + at
	if len(runs) == 0 || runs[len(runs)-1].To != offset {
		runs = append(runs, commitlog.Run{From: offset, To: offset})
		l.runs[f.base] = runs
	}
	return &runs[len(runs)-1]
}

// addToRun appends a record to the current sequence of consecutive valid records. It reports a
// fault instead if a power failure left the record incomplete.
func (l *logWalk) addToRun(f numberedFile, at int64, rec *message.Record) {
	end := at + int64(rec.Size)
	if err := l.history.Torn(rec, end); err != nil {
		l.fault(f, at, "offset %d: %v", f.base+at, err)
		return
	}
	run := l.runEndingAt(f, at)
	const trackLightQueues = true
	run.Add(rec, trackLightQueues)
	run.Sealed = end == f.size
}

// seal records that the rest of a file is padding. Like engine.Open, it ignores padding that
// directly follows corruption.
func (l *logWalk) seal(f numberedFile, at int64) {
	run := l.runEndingAt(f, at)
	followsCorruption := at != 0 && run.Records == 0
	if !followsCorruption {
		run.Sealed = true
	}
}

// findEnd determines the end of the commit log by the rules of engine.Open and sets the severity of
// the log's faults. The log and the queues must have been read already.
func (l *logWalk) findEnd(queues *queueTable) recovery.End {
	var scans []commitlog.FileScan
	for _, file := range l.files {
		if file.size > 0 {
			scan := commitlog.FileScan{Path: file.name, Base: file.base, End: file.end(), Runs: l.runs[file.base]}
			scans = append(scans, scan)
		}
	}
	end, _ := recovery.FindEnd(scans, l.history, recovery.Skip) // this mode never fails
	report := l.report
	fatalBelow := end.Offset // later faults lie in the part of the log that recovery removes
	switch {
	case len(end.Corruptions) > 0:
		// Durable records are lost, so every fault is fatal.
		fatalBelow = noLimit
		if first := end.Corruptions[0]; l.firstFault > first.Offset { // the scan has not reported it
			report.fault(Fatal, CommitLog, first.File, first.Position,
				"there is no valid record at offset %d, although the log was durable beyond that offset", first.Offset)
		}
	case l.lostRecordAtEnd(end, queues):
		fatalBelow = noLimit
		report.fault(Fatal, CommitLog, "commitlog", 0,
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
	if l.firstFault < fatalBelow {
		report.Severity = Fatal
	}
	for i, fault := range report.Faults {
		if fault.Part == CommitLog && fault.offset < fatalBelow {
			report.Faults[i].Severity = Fatal
		}
	}
}

// lostRecordAtEnd reports whether a log that RocketMQ wrote has lost a record at its end.
//
// RocketMQ does not save a durable offset. The record is known to have been durable if two
// conditions hold: its remains or a queue entry show that it existed, and the shutdown was clean or
// the checkpoint is newer than the record.
func (l *logWalk) lostRecordAtEnd(end recovery.End, queues *queueTable) bool {
	if l.history.Durable >= 0 { // this engine wrote the checkpoint
		return false
	}
	if l.durableCorrupt[end.Offset] {
		return true
	}
	wasFlushed := l.history.Clean || end.LatestMs < l.history.DurableMs
	return queues.danglingOffsets[end.Offset] && wasFlushed
}

// findDeletions returns the topic deletions by RocketMQ that engine.Open would infer; see
// [recovery.FindDeletions].
func (r *Report) findDeletions(end recovery.End, queues *queueTable) ([]recovery.Deletion, storedir.DeletedTopics) {
	evidence := recovery.Evidence{
		Clean:  !r.State.Abort,
		Log:    end.Queues,
		Listed: storedir.Layout(r.Dir).ListedTopics(),
		Known:  r.State.DeletedTopics,
		Queues: make(map[commitlog.QueueKey]commitlog.Range),
	}
	if c := r.State.Checkpoint; c != nil {
		evidence.Saved = *c
	}
	for _, q := range queues.all {
		evidence.Queues[commitlog.QueueKey{Topic: q.topic, ID: q.id}] = q.logRange
	}
	return recovery.FindDeletions(evidence)
}
