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
	h := commitlog.History{Dir: "commitlog", Clean: !s.Abort, Durable: -1}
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

// runAt returns the sequence of consecutive valid records that ends at the given position in f. If
// none ends there, it starts a new, empty sequence.
func (l *logWalk) runAt(f numberedFile, at int64) *commitlog.Run {
	runs := l.runs[f.base]
	if n := len(runs); n == 0 || runs[n-1].To != f.base+at {
		runs = append(runs, commitlog.Run{From: f.base + at, To: f.base + at})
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
	run := l.runAt(f, at)
	const trackLightQueues = true
	run.Add(rec, trackLightQueues)
	run.Sealed = end == f.size
}

// seal records that the rest of a file is padding. Like engine.Open, it ignores padding that
// directly follows corruption.
func (l *logWalk) seal(f numberedFile, at int64) {
	if run := l.runAt(f, at); run.Records > 0 || at == 0 {
		run.Sealed = true
	}
}

// findEnd determines the end of the commit log by the rules of engine.Open and sets the severity of
// the log's faults. The log and the queues must have been read already.
func (l *logWalk) findEnd(queues *queueTable) recovery.End {
	var scans []commitlog.FileScan
	for _, f := range l.files {
		if f.size > 0 {
			scans = append(scans, commitlog.FileScan{Path: f.name, Base: f.base, End: f.end(), Runs: l.runs[f.base]})
		}
	}
	end, _ := recovery.FindEnd(scans, l.history, recovery.Skip) // this mode never fails
	r := l.report
	fatalBelow := end.Offset // later faults lie in the part of the log that recovery removes
	switch {
	case len(end.Corruptions) > 0:
		fatalBelow = noLimit
		if d := end.Corruptions[0]; l.firstFault > d.Offset {
			r.fault(Fatal, CommitLog, d.File, d.Position,
				"there is no valid record at offset %d, although the log was durable beyond that offset", d.Offset)
		}
	case l.endsAtDurableRecord(end, queues):
		fatalBelow = noLimit
		r.fault(Fatal, CommitLog, "commitlog", 0,
			"the record at offset %d was durable and is missing or corrupt; opening the store truncates the log there",
			end.Offset)
	}
	if l.firstFault < fatalBelow {
		r.Severity = Fatal
	}
	for i, f := range r.Faults {
		if f.Part == CommitLog && f.offset < fatalBelow {
			r.Faults[i].Severity = Fatal
		}
	}
	return end
}

// endsAtDurableRecord reports whether a log that RocketMQ wrote has lost a record at its end.
//
// RocketMQ does not save a durable offset. The record is known to have been durable if two
// conditions hold: its remains or a queue entry show that it existed, and the shutdown was clean or
// the checkpoint is newer than the record.
func (l *logWalk) endsAtDurableRecord(end recovery.End, queues *queueTable) bool {
	if l.history.Durable >= 0 {
		return false
	}
	if l.durableCorrupt[end.Offset] {
		return true
	}
	wasFlushed := l.history.Clean || end.LatestMs < l.history.DurableMs
	return queues.pointsAt[end.Offset] && wasFlushed
}

// findDeletions returns the topic deletions by RocketMQ that engine.Open would infer; see
// [recovery.FindDeletions].
func (r *Report) findDeletions(end recovery.End, queues *queueTable) ([]recovery.Deletion, storedir.DeletedTopics) {
	e := recovery.Evidence{
		Clean:  !r.State.Abort,
		Log:    end.Queues,
		Listed: storedir.Layout(r.Dir).ListedTopics(),
		Known:  r.State.DeletedTopics,
		Queues: make(map[commitlog.QueueKey]commitlog.Range),
	}
	if c := r.State.Checkpoint; c != nil {
		e.Saved = *c
	}
	for _, q := range queues.all {
		e.Queues[commitlog.QueueKey{Topic: q.topic, ID: q.id}] = q.covers
	}
	return recovery.FindDeletions(e)
}
