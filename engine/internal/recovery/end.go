package recovery

import (
	"errors"
	"fmt"

	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/storedir"
	"commitlab/engine/message"
)

// Policies for damage.
const (
	Refuse   = "reject"   // FindEnd fails
	Skip     = "skip"     // the range is skipped, and the log goes on behind it
	Truncate = "truncate" // the log ends before it
)

// An End is where the log ends and what in it is no record.
type End struct {
	// Offset is the log end: everything behind it is erased.
	Offset int64
	// Skipped are the ranges below Offset that are no records, those that an earlier
	// Open has skipped among them.
	Skipped commitlog.Ranges
	// Corruptions were found by this scan: they are skipped, or the log is truncated there.
	Corruptions []*commitlog.CorruptionError
	// Queues has the records below Offset of each queue.
	Queues map[commitlog.QueueKey]commitlog.Span
	// LatestMs is the latest store time of a record below Offset, epoch ms.
	LatestMs int64
}

// errNoFiles is the reason of damage where a log has lost all files, or its disk is not mounted.
var errNoFiles = errors.New("all files are missing, as if its disk were not mounted")

// errMissingFiles is the reason of damage where the log should go on and no file does.
var errMissingFiles = errors.New("the files that follow are missing")

// FindEnd decides where a log ends, which ranges of it are skipped and what is damage,
// by the scans of its last files.
//
// Bytes that are no record are damage if they lie below the durable offset, else the
// torn tail of a log that was not closed, which is cut. For a log last written by
// RocketMQ the durable offset is unknown (the times of its checkpoint lag by seconds):
// a valid record behind the bytes means damage, since it may have been durable and a cut
// would lose it. A record that is older than those before the bytes is no evidence:
// RocketMQ leaves in the file what it cuts off, so once a part of that is overwritten
// the rest follows the end of the log. A checkpoint without any time means that nothing
// was ever synced.
//
// By the policy Refuse damage is returned as a [*commitlog.CorruptionError].
func FindEnd(scans []commitlog.FileScan, h commitlog.History, policy string) (End, error) {
	e := End{Queues: make(map[commitlog.QueueKey]commitlog.Span)}
	if len(scans) == 0 && h.Durable <= 0 {
		return e, nil
	}
	if len(scans) == 0 {
		gone := &commitlog.CorruptionError{File: h.Dir, Behind: -1, Durable: h.Durable, Reason: errNoFiles}
		if policy == Refuse {
			return e, gone
		}
		e.Corruptions = append(e.Corruptions, gone)
		return e, nil
	}
	e.Offset = scans[0].Base
	for runs := flatten(scans); len(runs) > 0; {
		if r := runs[0]; r.From == e.Offset { // the log goes on
			runs = runs[1:]
			e.append(r)
			continue
		}
		if known, ok := h.Skipped.At(e.Offset); ok && known.Contains(e.Offset) {
			e.Offset, e.Skipped = known.To, e.Skipped.Add(known)
			runs = from(runs, e.Offset)
			continue
		}
		damage := e.damage(scans, runs, h)
		if damage == nil { // a torn tail
			return e, nil
		}
		switch e.Corruptions = append(e.Corruptions, damage); policy {
		case Skip:
			to := damage.Behind
			if to < 0 {
				to = damage.Durable
			}
			if to < 0 { // no record follows
				return e, nil
			}
			e.skip(to)
			runs = from(runs, to)
		case Truncate:
			return e, nil
		default:
			return e, damage
		}
	}
	return e.finish(scans, h, policy)
}

// finish decides about the bytes behind the last run.
func (e End) finish(scans []commitlog.FileScan, h commitlog.History, policy string) (End, error) {
	last := scans[len(scans)-1].End
	if known, ok := h.Skipped.At(e.Offset); ok && known.Contains(e.Offset) {
		e.skip(min(known.To, last))
	}
	damage := e.damage(scans, nil, h)
	if damage == nil {
		return e, nil
	}
	if policy == Refuse {
		return e, damage
	}
	e.Corruptions = append(e.Corruptions, damage)
	if policy == Skip && e.Offset < min(damage.Durable, last) {
		e.skip(min(damage.Durable, last))
	}
	return e, nil
}

// append lets the log go on with a run.
func (e *End) append(r placedRun) {
	if r.Records > 0 {
		e.LatestMs = max(e.LatestMs, r.LatestMs)
		for key, span := range r.Queues.All() {
			e.Queues[key] = e.Queues[key].Then(span)
		}
	}
	e.Offset = r.after
}

// skip skips the bytes up to a log offset.
func (e *End) skip(to int64) {
	e.Skipped = e.Skipped.Add(commitlog.Range{From: e.Offset, To: to})
	e.Offset = to
}

// stale reports whether a run is left over from before the log was cut: its first
// record is older than one before it, or its queue offset was given again. Offset 0 is no
// evidence: the topic may have been deleted and created again.
func (e *End) stale(r commitlog.Run) bool {
	if r.Records == 0 {
		return true // a blank alone
	}
	return r.First.StoreMs < e.LatestMs || r.First.Queued && r.First.QueueOffset > 0 && r.First.QueueOffset < e.Queues[r.First.Queue].Next
}

// damage returns the damage at the end so far, or nil if the log may end there. runs
// are those that follow.
func (e *End) damage(scans []commitlog.FileScan, runs []placedRun, h commitlog.History) *commitlog.CorruptionError {
	d := &commitlog.CorruptionError{Offset: e.Offset, Behind: -1, Durable: h.Durable, Reason: errMissingFiles}
	known := h.Durable >= 0
	if known && e.Offset >= h.Durable {
		return nil
	}
	for _, r := range runs {
		durable := known && r.From < h.Durable && r.Records > 0
		if durable || !e.stale(r.Run) && (known || h.Clean || h.DurableMs > 0) {
			d.Behind = r.From
			break
		}
	}
	if !known && d.Behind < 0 && !(h.Clean && e.Offset == scans[0].Base && isForeign(scans[0])) {
		return nil
	}
	for _, s := range scans {
		if e.Offset < s.Base || e.Offset >= s.End {
			continue
		}
		d.File, d.Position, d.Reason = s.Path, e.Offset-s.Base, fmt.Errorf("no record follows")
		for _, r := range s.Runs {
			if r.To == e.Offset && r.Reason != nil {
				d.Reason = r.Reason
			}
		}
	}
	if d.File == "" { // behind the last file
		d.File = scans[len(scans)-1].Path
		d.Position = e.Offset - scans[len(scans)-1].Base
	}
	return d
}

// isForeign reports whether a file starts with bytes that were never a record. Without a crash they
// are not a torn write, and truncating the log would erase a file that may belong to someone else.
func isForeign(s commitlog.FileScan) bool {
	var bad *message.CheckError
	return len(s.Runs) > 0 && errors.As(s.Runs[0].Reason, &bad) && (bad.Step == message.StepMagic || bad.Step == message.StepBounds)
}

// placedRun is a run with the offset at which the log goes on behind it.
type placedRun struct {
	commitlog.Run
	after int64
}

// flatten lists the runs of all files. A run without records whose file was not sealed
// only carries the reason, and is left out.
func flatten(scans []commitlog.FileScan) (runs []placedRun) {
	for _, s := range scans {
		for _, r := range s.Runs {
			switch {
			case r.Sealed:
				runs = append(runs, placedRun{r, s.End})
			case r.Records > 0:
				runs = append(runs, placedRun{r, r.To})
			}
		}
	}
	return runs
}

// from drops the runs that begin before an offset.
func from(runs []placedRun, offset int64) []placedRun {
	for len(runs) > 0 && runs[0].From < offset {
		runs = runs[1:]
	}
	return runs
}

// Positions returns what of the saved positions stays true once the log ends at e and
// queues are compared with it from a log offset on.
func (e End) Positions(p storedir.Positions, queues int64) storedir.Positions {
	p.LogDurable = min(p.LogDurable, e.Offset)
	p.DelaysSaved = min(p.DelaysSaved, e.Offset)
	if min(queues, e.Offset) < p.QueuesDurable {
		p.QueuesDurable, p.QueuesSum = 0, 0
	}
	if e.Offset < p.Indexed {
		p.Indexed = e.Offset
		if e.Offset <= p.IndexEnd {
			p.Indexed, p.IndexEnd = 0, -1
		}
	}
	return p
}
