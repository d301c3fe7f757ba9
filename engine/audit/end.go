package audit

import (
	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/recovery"
	"commitlab/engine/internal/storedir"
	"commitlab/engine/message"
)

// history returns what Open will know about how the log was left.
func (s *State) history(dir string) commitlog.History {
	h := commitlog.History{Dir: "commitlog", Clean: !s.Abort, Durable: -1, Reused: Recycled(dir)}
	if c := s.Checkpoint; c != nil {
		if h.DurableMs = c.CommitLogMs; c.Positions.Known {
			h.Durable = c.Positions.LogDurable
		}
	}
	for _, gap := range s.Skipped {
		h.Skipped = h.Skipped.Add(commitlog.Range(gap))
	}
	return h
}

// runAt returns the run of valid records that ends at a position of a file, or a new one.
func (l *logWalk) runAt(f numbered, at int64) *commitlog.Run {
	runs := l.runs[f.base]
	if n := len(runs); n == 0 || runs[n-1].To != f.base+at {
		runs = append(runs, commitlog.Run{From: f.base + at, To: f.base + at})
		l.runs[f.base] = runs
	}
	return &runs[len(runs)-1]
}

// addToRun notes a record that passes the checks of Open, unless a power cut left it incomplete.
func (l *logWalk) addToRun(f numbered, at int64, rec *message.Record, b []byte) {
	end := at + int64(rec.Size)
	if err := l.history.Torn(rec, b[:rec.Size], end); err != nil {
		l.fault(f, at, "offset %d: %v", f.base+at, err)
		return
	}
	run := l.runAt(f, at)
	run.Add(rec, true)
	run.Sealed = end == f.size
}

// seal notes that the rest of a file is filler. Open does not search for filler after corruption.
func (l *logWalk) seal(f numbered, at int64) {
	if run := l.runAt(f, at); run.Records > 0 || at == 0 {
		run.Sealed = true
	}
}

// findEnd decides, by the rules of Open, where the log ends, and gives the faults of the log their
// severity. It runs after the log and the queues were read.
func (l *logWalk) findEnd(queues *queueTable) recovery.End {
	var scans []commitlog.FileScan
	for _, f := range l.files {
		if f.size > 0 {
			scans = append(scans, commitlog.FileScan{Path: f.name, Base: f.base, End: f.end(), Runs: l.runs[f.base]})
		}
	}
	end, _ := recovery.FindEnd(scans, l.history, recovery.Skip) // only Refuse fails
	r, kept := l.r, end.Offset
	// RocketMQ saves no durable offset. A record at the end was durable if the shutdown was clean or
	// the checkpoint is newer, and either its remains or a queue entry show that there was one.
	h := &l.history
	truncated := h.Durable < 0 && (l.durableCorrupt[kept] || queues.pointsAt[kept] && (h.Clean || end.LatestMs < h.DurableMs))
	switch {
	case len(end.Corruptions) > 0:
		kept = noLimit
		if d := end.Corruptions[0]; l.firstFault > d.Offset {
			r.fault(Fatal, CommitLog, d.File, d.Position, "no record at offset %d, although the log was durable beyond it", d.Offset)
		}
	case truncated:
		kept = noLimit
		r.fault(Fatal, CommitLog, "commitlog", 0, "the record at offset %d was durable and is missing or corrupt; opening the store truncates the log there", end.Offset)
	}
	if l.firstFault < kept {
		r.Severity = Fatal
	}
	for i, f := range r.Faults {
		if f.Part == CommitLog && f.offset < kept {
			r.Faults[i].Severity = Fatal
		}
	}
	return end
}

// findDeletions returns the deletions by RocketMQ that Open will infer; see
// [recovery.FindDeletions].
func (r *Report) findDeletions(end recovery.End, queues *queueTable) ([]recovery.Deletion, storedir.DeletedTopics) {
	e := recovery.Evidence{
		Clean: !r.State.Abort, Log: end.Queues, Listed: storedir.Layout(r.Dir).ListedTopics(), Known: r.State.DeletedTopics,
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
