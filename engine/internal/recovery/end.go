package recovery

import (
	"errors"
	"fmt"

	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/storedir"
	"commitlab/engine/message"
)

// The policies that tell [FindEnd] how to handle a corrupt range of the commit log.
const (
	Reject   = "reject"   // fail with an error
	Skip     = "skip"     // skip the range and keep the records after it
	Truncate = "truncate" // end the log before the range
)

// An End describes where the commit log ends and which parts of it are corrupt.
type End struct {
	// Offset is the end of the log. Recovery erases everything after it.
	Offset int64
	// Skipped holds the corrupt ranges below Offset, including those found when the store was
	// opened earlier.
	Skipped commitlog.Ranges
	// Corruptions lists the corruption found by this scan. Each one is either skipped or is where
	// the log is truncated.
	Corruptions []*commitlog.CorruptionError
	// Queues summarizes each queue's verified records below Offset.
	Queues map[commitlog.QueueKey]commitlog.Span
	// LatestMs is the latest store time of those records, in Unix milliseconds.
	LatestMs int64
}

// errNoFiles is the reason reported if the checkpoint shows durable records but the log has no
// files.
var errNoFiles = errors.New("all commit log files are missing; check that their disk is mounted")

// errMissingFiles is the reason reported if the durable offset lies beyond the last log file.
var errMissingFiles = errors.New("the commit log files after this one are missing")

// FindEnd decides where the commit log ends and which ranges are corrupt, given scans of its last
// files. Invalid bytes in the part of the log that is known to be durable are corruption. Invalid
// bytes after that part are an incomplete write and are truncated.
//
// If RocketMQ wrote the log last, the durable part is unknown, because its checkpoint lags by
// seconds. Invalid bytes then count as corruption if a valid record follows them. There are two
// exceptions. A record that is older than the preceding ones is ignored, because RocketMQ does not
// erase truncated records. And after a crash, a checkpoint without timestamps shows that nothing
// was ever durable.
//
// Under the Reject policy, FindEnd returns a [*commitlog.CorruptionError] for a corrupt log.
func FindEnd(scans []commitlog.FileScan, h commitlog.History, policy string) (End, error) {
	e := End{Queues: make(map[commitlog.QueueKey]commitlog.Span)}
	if len(scans) == 0 && h.Durable <= 0 {
		return e, nil
	}
	if len(scans) == 0 {
		lost := &commitlog.CorruptionError{File: h.Dir, NextValid: -1, Durable: h.Durable, Reason: errNoFiles}
		if policy == Reject {
			return e, rejection(lost)
		}
		e.Corruptions = append(e.Corruptions, lost)
		return e, nil
	}
	e.Offset = scans[0].Base + scans[0].Omitted
	runs := flatten(scans)
	for len(runs) > 0 {
		if r := runs[0]; r.From == e.Offset { // the run continues the log
			runs = runs[1:]
			e.append(r)
			continue
		}
		if known, ok := h.Skipped.At(e.Offset); ok && known.Contains(e.Offset) {
			e.Offset = known.To
			e.Skipped = e.Skipped.Add(known)
			runs = runsFrom(runs, e.Offset)
			continue
		}
		corruption := e.corruption(scans, runs, h)
		if corruption == nil { // a torn tail
			return e, nil
		}
		e.Corruptions = append(e.Corruptions, corruption)
		switch policy {
		case Skip:
			to := corruption.NextValid
			if to < 0 {
				to = corruption.Durable
			}
			if to < 0 { // no valid record follows the corruption
				return e, nil
			}
			e.skip(to)
			runs = runsFrom(runs, to)
		case Truncate:
			return e, nil
		default:
			return e, rejection(corruption)
		}
	}
	return e.finish(scans, h, policy)
}

// rejection returns the error with which the Reject policy reports corruption.
func rejection(c *commitlog.CorruptionError) error {
	detail := fmt.Sprintf("a valid record follows at log offset %d", c.NextValid)
	if c.NextValid < 0 && c.Durable < 0 {
		detail = "the file has no valid record, and the store did not crash"
	} else if c.NextValid < 0 {
		detail = fmt.Sprintf("no valid record follows, but the log was durable up to log offset %d", c.Durable)
	}
	return fmt.Errorf("%w; %s, so the log was not truncated and nothing was changed (to open it anyway, set the option onCorruption to skip or truncate)",
		c, detail)
}

// finish decides whether the bytes after the last valid record are corrupt, and applies the
// corruption policy if they are.
func (e End) finish(scans []commitlog.FileScan, h commitlog.History, policy string) (End, error) {
	last := scans[len(scans)-1].End
	if known, ok := h.Skipped.At(e.Offset); ok && known.Contains(e.Offset) {
		e.skip(min(known.To, last))
	}
	corruption := e.corruption(scans, nil, h)
	if corruption == nil {
		return e, nil
	}
	if policy == Reject {
		return e, rejection(corruption)
	}
	e.Corruptions = append(e.Corruptions, corruption)
	if policy == Skip && e.Offset < min(corruption.Durable, last) {
		e.skip(min(corruption.Durable, last))
	}
	return e, nil
}

// append advances the end of the log past r, a sequence of consecutive valid records.
func (e *End) append(r positionedRun) {
	if r.Records > 0 {
		e.LatestMs = max(e.LatestMs, r.LatestMs)
		for key, span := range r.Queues.All() {
			e.Queues[key] = e.Queues[key].Then(span)
		}
	}
	e.Offset = r.after
}

// skip adds the range from e.Offset to the given log offset to the skipped corrupt ranges, and
// advances e.Offset past it.
func (e *End) skip(to int64) {
	e.Skipped = e.Skipped.Add(commitlog.Range{From: e.Offset, To: to})
	e.Offset = to
}

// stale reports whether r, a sequence of valid records, is left over from before an earlier
// truncation of the log. It is if its first record is older than a preceding record, or reuses a
// queue offset. Reuse of queue offset 0 does not count, because the topic may have been deleted and
// created again.
func (e *End) stale(r commitlog.Run) bool {
	if r.Records == 0 {
		return true // the run is only a blank record
	}
	first := r.First
	reusesOffset := first.Queued && first.QueueOffset > 0 && first.QueueOffset < e.Queues[first.Queue].Next
	return first.StoreMs < e.LatestMs || reusesOffset
}

// corruption returns an error describing the corrupt data at e.Offset, or nil if the log may
// legitimately end there. The parameter "runs" holds the sequences of valid records found after
// that offset.
func (e *End) corruption(
	scans []commitlog.FileScan, runs []positionedRun, h commitlog.History,
) *commitlog.CorruptionError {
	durableKnown := h.Durable >= 0
	if durableKnown && e.Offset >= h.Durable {
		return nil
	}
	nextValid := e.nextValid(runs, h)
	foreignFile := h.Clean && e.Offset == scans[0].Base && isForeign(scans[0])
	if !durableKnown && nextValid < 0 && !foreignFile {
		return nil
	}
	file, reason := locate(scans, e.Offset)
	return &commitlog.CorruptionError{
		File:      file.Path,
		Offset:    e.Offset,
		Position:  e.Offset - file.Base,
		NextValid: nextValid,
		Durable:   h.Durable,
		Reason:    reason,
	}
}

// nextValid returns the offset of the first of the runs that shows that the log continued after
// e.Offset, or -1 if there is none.
func (e *End) nextValid(runs []positionedRun, h commitlog.History) int64 {
	neverDurable := h.Durable < 0 && !h.Clean && h.DurableMs <= 0
	if neverDurable {
		return -1
	}
	for _, r := range runs {
		durable := r.From < h.Durable && r.Records > 0
		if durable || !e.stale(r.Run) {
			return r.From
		}
	}
	return -1
}

// locate returns the file that holds a log offset, or else the last one, and the reason why the
// scan found no record there.
func locate(scans []commitlog.FileScan, offset int64) (file commitlog.FileScan, reason error) {
	for _, scan := range scans {
		if offset < scan.Base || offset >= scan.End {
			continue
		}
		reason = errors.New("no valid record follows")
		for _, r := range scan.Runs {
			if r.To == offset && r.Reason != nil {
				reason = r.Reason
			}
		}
		return scan, reason
	}
	return scans[len(scans)-1], errMissingFiles
}

// isForeign reports whether a file starts with bytes that were never a record. After a clean
// shutdown they cannot be a torn write, and truncating the log would erase a file that may belong
// to another program.
func isForeign(s commitlog.FileScan) bool {
	var bad *message.CheckError
	if len(s.Runs) == 0 || !errors.As(s.Runs[0].Reason, &bad) {
		return false
	}
	return bad.Defect == message.DefectMagic || bad.Defect == message.DefectBounds
}

// A positionedRun is a sequence of consecutive valid records, together with the log offset at which
// the next record is expected.
type positionedRun struct {
	commitlog.Run
	after int64
}

// flatten returns the sequences of valid records from all scanned files, in log order. It omits an
// empty sequence, which only reports a scan error, unless that sequence ends with end-of-file
// padding.
func flatten(scans []commitlog.FileScan) (runs []positionedRun) {
	for _, s := range scans {
		for _, r := range s.Runs {
			switch {
			case r.Sealed:
				runs = append(runs, positionedRun{r, s.End})
			case r.Records > 0:
				runs = append(runs, positionedRun{r, r.To})
			}
		}
	}
	return runs
}

// runsFrom drops the leading record sequences that begin before the given log offset, and returns
// the rest.
func runsFrom(runs []positionedRun, offset int64) []positionedRun {
	for len(runs) > 0 && runs[0].From < offset {
		runs = runs[1:]
	}
	return runs
}

// Positions returns the checkpoint offsets p, lowered so that they claim nothing that recovery is
// about to undo. Recovery truncates the log at e.Offset. The parameter "queues" is the log offset
// from which it rebuilds the consume queues.
func (e End) Positions(p storedir.Positions, queues int64) storedir.Positions {
	p.LogDurable = min(p.LogDurable, e.Offset)
	p.DelaysSaved = min(p.DelaysSaved, e.Offset)
	if min(queues, e.Offset) < p.QueuesDurable {
		p.QueuesDurable, p.QueuesSum = 0, 0
	}
	if e.Offset < p.Indexed {
		p.Indexed = e.Offset
		if e.Offset <= p.IndexEnd { // the last indexed record is truncated
			p.Indexed, p.IndexEnd = 0, -1
		}
	}
	return p
}
