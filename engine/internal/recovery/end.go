package recovery

import (
	"errors"
	"fmt"

	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/logscan"
	"commitlab/engine/internal/queuemap"
	"commitlab/engine/internal/storedir"
	"commitlab/engine/message"
)

// The policies that tell [FindEnd] how to handle a corrupt range of the commit log.
const (
	Reject   = "reject"   // fail with an error
	Skip     = "skip"     // skip the range and keep the records after it
	Truncate = "truncate" // end the log before the range
)

// noOffset stands for the log offset of a record that does not exist, or for an unknown offset.
const noOffset = -1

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
	// QueueSpans summarizes each queue's verified records below Offset.
	QueueSpans map[queuemap.Key]logscan.Span
	// LatestStoreMs is the latest store time of those records, in Unix milliseconds.
	LatestStoreMs int64
}

// errNoFiles is the reason reported if the checkpoint shows durable records but the log has no
// files.
var errNoFiles = errors.New("all commit log files are missing; check that their disk is mounted")

// errMissingFiles is the reason reported if the durable offset lies beyond the last log file.
var errMissingFiles = errors.New("the commit log files after this one are missing")

// FindEnd decides where the commit log ends and which ranges are corrupt, given scans of its last
// files. It follows the runs of consecutive valid records until it meets invalid bytes:
//
//   - In the part of the log that is known to be durable, they are corruption, and the policy
//     applies. Under Reject, the error wraps a [*commitlog.CorruptionError].
//   - After that part, they are an incomplete write, and the log ends before them.
//
// If RocketMQ wrote the log last, the durable part is unknown, because its checkpoint lags by
// seconds. Invalid bytes then normally count as corruption if a valid record follows them. See
// corruptionAtEnd and nextValidOffset for the exceptions.
func FindEnd(scans []logscan.FileScan, history logscan.History, policy string) (End, error) {
	end := End{QueueSpans: make(map[queuemap.Key]logscan.Span)}
	if len(scans) == 0 {
		return end.checkNoFiles(history, policy)
	}
	end.Offset = scans[0].Base + scans[0].OmittedBytes // where the verification began
	runs := validRuns(scans)
	for len(runs) > 0 {
		if r := runs[0]; r.From == end.Offset { // the run continues the log
			runs = runs[1:]
			end.advancePast(r)
			continue
		}
		if skippedEarlier, ok := history.Skipped.AtOrAfter(end.Offset); ok && skippedEarlier.Contains(end.Offset) {
			end.Offset = skippedEarlier.To
			end.Skipped = end.Skipped.Add(skippedEarlier)
			runs = runsFrom(runs, end.Offset)
			continue
		}
		corruption := end.corruptionAtEnd(scans, runs, history)
		if corruption == nil { // only an incomplete write
			return end, nil
		}
		end.Corruptions = append(end.Corruptions, corruption)
		switch policy {
		case Skip:
			resumeAt, known := resumeOffset(corruption)
			if !known {
				return end, nil
			}
			end.skipTo(resumeAt)
			runs = runsFrom(runs, resumeAt)
		case Truncate:
			return end, nil
		default: // Reject
			return end, rejectionError(corruption)
		}
	}
	return end.checkTail(scans, history, policy)
}

// resumeOffset returns the log offset at which the log continues if c is skipped: the next valid
// record, or else the end of the durable part.
func resumeOffset(c *commitlog.CorruptionError) (offset int64, known bool) {
	if c.NextValid >= 0 {
		return c.NextValid, true
	}
	return c.Durable, c.Durable >= 0
}

// checkNoFiles applies the corruption policy to a log without files. Such a log is corrupt only if
// it is known to have had durable records.
func (e End) checkNoFiles(history logscan.History, policy string) (End, error) {
	hadRecords := history.DurableOffset > 0
	if !hadRecords {
		return e, nil
	}
	lost := &commitlog.CorruptionError{
		File:      history.Dir,
		NextValid: noOffset,
		Durable:   history.DurableOffset,
		Reason:    errNoFiles,
	}
	if policy == Reject {
		return e, rejectionError(lost)
	}
	e.Corruptions = append(e.Corruptions, lost)
	return e, nil
}

// rejectionError returns the error with which the Reject policy reports corruption.
func rejectionError(c *commitlog.CorruptionError) error {
	recordFollows, durableKnown := c.NextValid >= 0, c.Durable >= 0
	var detail string
	switch {
	case recordFollows:
		detail = fmt.Sprintf("a valid record follows at log offset %d", c.NextValid)
	case durableKnown:
		detail = fmt.Sprintf("no valid record follows, but the log was durable up to log offset %d", c.Durable)
	default:
		detail = "the file has no valid record, and the store did not crash"
	}
	return fmt.Errorf("%w; %s, so the log was not truncated and nothing was changed (to open it anyway, set the option onCorruption to skip or truncate)",
		c, detail)
}

// checkTail decides whether the bytes after the last valid record are corrupt, and applies the
// corruption policy if they are. If they start in a range that an earlier recovery skipped, the
// check begins after that range.
func (e End) checkTail(scans []logscan.FileScan, history logscan.History, policy string) (End, error) {
	filesEnd := scans[len(scans)-1].End
	if skippedEarlier, ok := history.Skipped.AtOrAfter(e.Offset); ok && skippedEarlier.Contains(e.Offset) {
		e.skipTo(min(skippedEarlier.To, filesEnd))
	}
	corruption := e.corruptionAtEnd(scans, nil, history) // nil: no valid records are left
	if corruption == nil {
		return e, nil
	}
	if policy == Reject {
		return e, rejectionError(corruption)
	}
	e.Corruptions = append(e.Corruptions, corruption)
	durableEnd := min(corruption.Durable, filesEnd)
	if policy == Skip && e.Offset < durableEnd {
		e.skipTo(durableEnd)
	}
	return e, nil
}

// advancePast advances the end of the log past r, a sequence of consecutive valid records, and adds
// the records to e.QueueSpans and e.LatestStoreMs.
func (e *End) advancePast(r positionedRun) {
	if r.RecordCount > 0 {
		e.LatestStoreMs = max(e.LatestStoreMs, r.LatestMs)
		for key, span := range r.Queues.All() {
			e.QueueSpans[key] = e.QueueSpans[key].MergeLater(span)
		}
	}
	e.Offset = r.nextOffset
}

// skipTo adds the range from e.Offset to the given log offset to the skipped corrupt ranges, and
// advances e.Offset past it.
func (e *End) skipTo(to int64) {
	e.Skipped = e.Skipped.Add(commitlog.Range{From: e.Offset, To: to})
	e.Offset = to
}

// isStale reports whether r, a sequence of valid records past e.Offset, is left over from before an
// earlier truncation of the log. RocketMQ does not erase the records that it truncates.
//
// The sequence is stale if its first record is older than a record before e.Offset, or reuses a
// queue offset. Reuse of queue offset 0 does not count, because the topic may have been deleted and
// created again.
func (e *End) isStale(r logscan.Run) bool {
	if r.RecordCount == 0 {
		return true // r is only the padding at the end of a file
	}
	first := r.First
	nextQueueOffset := e.QueueSpans[first.Queue].NextQueueOffset
	reusesOffset := first.Queued && first.QueueOffset > 0 && first.QueueOffset < nextQueueOffset
	return first.StoreMs < e.LatestStoreMs || reusesOffset
}

// corruptionAtEnd decides whether the log may end at e.Offset, where the valid records stop. It
// returns nil if so, and otherwise a description of the corruption. laterRuns holds the valid
// records found after that offset.
//
// If it is known how far the log was durable, the log is corrupt if it ends earlier. Otherwise it
// is corrupt only if a valid record follows, or if the first scanned file does not look like a log
// file after a clean shutdown.
func (e *End) corruptionAtEnd(
	scans []logscan.FileScan, laterRuns []positionedRun, history logscan.History,
) *commitlog.CorruptionError {
	durableKnown := history.DurableOffset >= 0
	if durableKnown && e.Offset >= history.DurableOffset {
		return nil
	}
	nextValid := e.nextValidOffset(laterRuns, history)
	notALogFile := history.CleanShutdown && e.Offset == scans[0].Base && isForeign(scans[0])
	if !durableKnown && nextValid == noOffset && !notALogFile {
		return nil
	}
	file, reason := explainEnd(scans, e.Offset)
	return &commitlog.CorruptionError{
		File:      file.Path,
		Offset:    e.Offset,
		Position:  e.Offset - file.Base,
		NextValid: nextValid,
		Durable:   history.DurableOffset,
		Reason:    reason,
	}
}

// nextValidOffset looks for proof that the log continued after the invalid bytes at e.Offset.
// laterRuns holds the sequences of valid records found after those bytes. It returns the log offset
// of the first sequence that belongs to the log, or noOffset if there is none.
func (e *End) nextValidOffset(laterRuns []positionedRun, history logscan.History) int64 {
	checkpointIsBlank := history.DurableOffset < 0 && history.DurableMs <= 0 // neither offset nor time
	neverDurable := checkpointIsBlank && !history.CleanShutdown
	if neverDurable { // the crash may have left gaps anywhere, so later records prove nothing
		return noOffset
	}
	for _, r := range laterRuns {
		durable := r.From < history.DurableOffset && r.RecordCount > 0
		// A sequence that is not durable may be stale: left over from an earlier truncation.
		if durable || !e.isStale(r.Run) {
			return r.From
		}
	}
	return noOffset
}

// explainEnd explains why the valid records end at a log offset. It returns the scan of the file
// that holds the offset, and the reason. If no file does, it returns the last one and
// errMissingFiles.
func explainEnd(scans []logscan.FileScan, offset int64) (file logscan.FileScan, reason error) {
	for _, scan := range scans {
		if offset < scan.Base || offset >= scan.End {
			continue
		}
		reason = errors.New("no valid record follows")
		for _, validRecords := range scan.ValidRuns {
			if validRecords.To == offset && validRecords.StopReason != nil {
				reason = validRecords.StopReason
			}
		}
		return scan, reason
	}
	return scans[len(scans)-1], errMissingFiles
}

// isForeign reports whether a file starts with bytes that were never a record. Such a file may
// belong to another program, so recovery must not erase it. The result is meaningful only after a
// clean shutdown, because a torn write can look the same.
func isForeign(scan logscan.FileScan) bool {
	var checkErr *message.CheckError
	if len(scan.ValidRuns) == 0 || !errors.As(scan.ValidRuns[0].StopReason, &checkErr) {
		return false
	}
	return checkErr.Defect == message.DefectMagic || checkErr.Defect == message.DefectBounds
}

// A positionedRun is a sequence of consecutive valid records, together with the log offset at which
// the next record is expected.
type positionedRun struct {
	logscan.Run
	nextOffset int64
}

// validRuns returns the runs of valid records from all scanned files, in log order. After a run
// that reaches the end of its file, the next record is expected in the next file. Any other run
// without records only reports a scan error, and is omitted.
func validRuns(scans []logscan.FileScan) (runs []positionedRun) {
	for _, s := range scans {
		for _, r := range s.ValidRuns {
			switch {
			case r.ReachesFileEnd:
				runs = append(runs, positionedRun{Run: r, nextOffset: s.End})
			case r.RecordCount > 0:
				runs = append(runs, positionedRun{Run: r, nextOffset: r.To})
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

// LowerPositions returns the checkpoint offsets p, lowered so that they stay true if recovery is
// interrupted. Recovery is about to truncate the log at e.Offset, and to rebuild the consume queues
// from the log offset rebuildQueuesFrom.
func (e End) LowerPositions(p storedir.Positions, rebuildQueuesFrom int64) storedir.Positions {
	p.LogDurable = min(p.LogDurable, e.Offset)
	p.DelaysSaved = min(p.DelaysSaved, e.Offset)
	if rebuildQueuesFrom < p.QueuesDurable || e.Offset < p.QueuesDurable {
		// QueuesSum is a digest of the queues at exactly QueuesDurable. It cannot verify a lower
		// offset, so no entry counts as durable any more.
		p.QueuesDurable, p.QueuesSum = 0, 0
	}
	if e.Offset < p.Indexed {
		p.Indexed = e.Offset
		if e.Offset <= p.IndexEnd { // the last indexed record is truncated
			p.Indexed, p.IndexEnd = 0, noOffset // nothing is known to be indexed
		}
	}
	return p
}
