package audit

import (
	"fmt"

	"commitlab/engine/internal/consumequeue"
)

// A queueWalk reads one queue after the scan of the log. It counts the entries, and checks those
// that no record has matched.
type queueWalk struct {
	table  *queueTable
	queue  *queue
	log    *logWalk
	report *Report

	// These fields describe the entries before the current one.
	sawMessage bool // one is not a placeholder
	sawMatched bool // one belongs to a record in the log
	sawPastEnd bool // one points past the end of the log
}

// run visits every non-empty entry of the queue, and reports each gap of empty entries that is
// followed by a non-empty one.
func (w *queueWalk) run() error {
	q := w.queue
	const noGap int64 = -1
	firstEmpty := noGap // queue offset at which the current gap begins
	for offset := range q.offsets() {
		e, err := q.entryAt(offset)
		if err != nil {
			return err
		}
		if isEmpty(e) {
			if firstEmpty == noGap {
				firstEmpty = offset
			}
			continue
		}
		if firstEmpty != noGap {
			severity := queueOrIndexSeverity(w.mayBeTorn(firstEmpty))
			w.table.addEntryFault(q, offset, severity, "is in use, but the earlier entry at %d is empty", firstEmpty)
			firstEmpty = noGap
		}
		if err := w.visit(offset, e); err != nil {
			return err
		}
	}
	return nil
}

// mayBeTorn reports whether a crash may have left the entry at a queue offset partly written: the
// store was not shut down cleanly, and the entry was not yet durable. If such an entry is invalid,
// engine.Open repairs the queue by truncating it there.
func (w *queueWalk) mayBeTorn(offset int64) bool {
	return w.report.State.Abort && offset >= w.queue.durableBelow
}

// visit counts a non-empty entry, and checks it unless the scan of the log has already matched it
// with a record. It also extends the queue's nextOffset and logRange to include the entry. It must
// be called in queue order, because the checks depend on the kinds of entries seen so far.
func (w *queueWalk) visit(offset int64, e consumequeue.Entry) error {
	q := w.queue
	w.report.Queues.Entries++
	q.nextOffset = offset + 1
	if e.IsMessage() {
		if isFirstMessage := q.logRange.To == 0; isFirstMessage {
			q.logRange.From = e.PhysicalOffset
		}
		q.logRange.To = max(q.logRange.To, e.End())
	}
	switch {
	case q.isMatched(offset):
		w.sawMessage = true
		w.sawMatched = true
	case e.IsPrefill():
		w.report.Queues.Prefill++
		// A pre-fill entry is a placeholder for an offset without a message. It is valid at the
		// start of the queue, after expired messages, or in place of a record in a corrupt range
		// of the log that the store skips.
		afterUnexpired := w.sawMessage && q.logRange.To >= w.report.CommitLog.Min
		mayReplaceSkipped := len(w.report.State.Skipped) > 0
		if afterUnexpired && !mayReplaceSkipped {
			w.addFault(offset, e, Rebuildable, "is a pre-fill entry but follows the entry of a message")
		}
	default:
		w.sawMessage = true
		return w.checkUnmatched(offset, e)
	}
	return nil
}

// checkUnmatched checks an entry that matched no record in the log. It is valid in two cases:
//
//   - Its record has expired, and no earlier entry of the queue has a record in the log.
//   - It points into a corrupt range of the log that the store skips.
//
// Any other entry is a fault, whose severity depends on whether engine.Open would repair it.
func (w *queueWalk) checkUnmatched(offset int64, e consumequeue.Entry) error {
	logMin, logEnd := w.report.CommitLog.Min, w.report.CommitLog.End
	torn := w.mayBeTorn(offset) // not durable at a crash, so engine.Open repairs it
	_, skipped := w.report.skippedRangeAt(e.PhysicalOffset)
	switch {
	case !e.Valid():
		w.addFault(offset, e, queueOrIndexSeverity(torn), "has an invalid offset or size")
	case e.PhysicalOffset < logMin:
		w.report.Queues.Expired++
		if w.sawMatched {
			w.addFault(offset, e, queueOrIndexSeverity(torn),
				"points before the start of the log at %d, although an earlier entry points into the log", logMin)
		}
	case e.End() > logEnd:
		w.reportPastLogEnd(offset, e)
	case !skipped:
		return w.reportWrongTarget(offset, e)
	}
	return nil
}

// reportPastLogEnd adds a fault for a queue entry whose record ends past the end of the log.
func (w *queueWalk) reportPastLogEnd(offset int64, e consumequeue.Entry) {
	logEnd := w.report.CommitLog.End
	if !w.sawPastEnd { // findEnd uses the first such entry as evidence of a lost record
		w.sawPastEnd = true
		w.table.offsetsPastLogEnd[e.PhysicalOffset] = true
	}
	checkedByOpen := offset >= w.queue.durableBelow
	truncatedByOpen := checkedByOpen && e.PhysicalOffset >= logEnd
	w.addFault(offset, e, queueOrIndexSeverity(w.mayBeTorn(offset) || truncatedByOpen),
		"points past the end of the log at %d", logEnd)
}

// reportWrongTarget adds a fault for a queue entry that points into the log, but not at its record.
func (w *queueWalk) reportWrongTarget(offset int64, e consumequeue.Entry) error {
	q := w.queue
	description, err := w.log.describeOffset(e.PhysicalOffset)
	if err != nil {
		return err
	}
	// engine.Open rebuilds a queue that starts with deleted records, and truncates a queue when
	// it truncates the log.
	rebuiltByOpen := q.logRange.From < w.report.State.DeletedTopics[q.topic].BeforeIn(q.id)
	truncatedByOpen := w.mayBeTorn(offset) && e.PhysicalOffset >= w.log.firstFaultOffset
	w.addFault(offset, e, queueOrIndexSeverity(rebuiltByOpen || truncatedByOpen), "points at %s", description)
	return nil
}

// addFault is like queueTable.addEntryFault, but also shows the entry.
func (w *queueWalk) addFault(offset int64, e consumequeue.Entry, s Severity, format string, args ...any) {
	name, position := w.queue.faultLocation(offset)
	w.report.addFault(s, ConsumeQueue, name, position,
		"the entry at queue offset %d, %s, %s", offset, entryText(e), fmt.Sprintf(format, args...))
}

// describeOffset says what the log contains at an offset, for reporting a queue entry or index item
// that matches no record.
func (l *logWalk) describeOffset(offset int64) (string, error) {
	rec, foundInstead, err := l.recordAt(offset)
	if foundInstead != "" || err != nil {
		return foundInstead, err
	}
	return fmt.Sprintf("a record of topic %s, queue %d, queue offset %d", rec.Topic, rec.QueueID, rec.QueueOffset), nil
}
