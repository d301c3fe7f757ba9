package audit

import (
	"fmt"

	"commitlab/engine/internal/consumequeue"
)

// A queueWalk reads one queue after the scan of the log. It counts the entries, and checks those
// that no record has claimed.
type queueWalk struct {
	table  *queueTable
	queue  *queue
	log    *logWalk
	report *Report

	// These fields describe the entries before the current one.
	sawMessage bool // one is not a placeholder
	sawLive    bool // one belongs to a record in the log
	sawPastEnd bool // one points past the end of the log
}

func (w *queueWalk) run() error {
	q := w.queue
	firstEmpty := int64(-1) // queue offset at which the current gap begins
	for offset := range q.offsets() {
		e, err := q.read(offset)
		if err != nil {
			return err
		}
		if isEmpty(e) {
			if firstEmpty < 0 {
				firstEmpty = offset
			}
			continue
		}
		if firstEmpty >= 0 {
			severity := derivedSeverity(w.mayBeTorn(firstEmpty))
			w.table.entryFault(q, offset, severity, "is in use, but the earlier entry at %d is empty", firstEmpty)
			firstEmpty = -1
		}
		if err := w.visit(offset, e); err != nil {
			return err
		}
	}
	return nil
}

// mayBeTorn reports whether the entry at a queue offset was not durable when the store crashed.
// engine.Open truncates the queue at the first such entry that is invalid.
func (w *queueWalk) mayBeTorn(offset int64) bool {
	return w.report.State.Abort && offset >= w.queue.trusted
}

// visit counts and checks an entry that is not empty.
func (w *queueWalk) visit(offset int64, e consumequeue.Entry) error {
	q := w.queue
	w.report.Queues.Entries++
	q.end = offset + 1
	if e.IsMessage() {
		if q.covers.To == 0 {
			q.covers.From = e.PhysicalOffset
		}
		q.covers.To = max(q.covers.To, e.End())
	}
	switch {
	case q.marked(offset):
		w.sawMessage = true
		w.sawLive = true
	case e.IsPrefill():
		w.report.Queues.Prefill++
		// After an expired message, it stands for one that was deleted before its entry was
		// durable.
		afterUnexpired := w.sawMessage && q.covers.To >= w.report.CommitLog.Min
		if afterUnexpired && len(w.report.State.Skipped) == 0 {
			w.fault(offset, e, Rebuildable, "is a pre-fill entry but follows the entry of a message")
		}
	default:
		w.sawMessage = true
		return w.checkUnclaimed(offset, e)
	}
	return nil
}

// checkUnclaimed reports a fault unless the record of an entry has expired or is skipped.
func (w *queueWalk) checkUnclaimed(offset int64, e consumequeue.Entry) error {
	q := w.queue
	logMin, logEnd := w.report.CommitLog.Min, w.report.CommitLog.End
	torn := w.mayBeTorn(offset)
	_, skipped := w.report.skipped(e.PhysicalOffset)
	switch {
	case !e.Valid():
		w.fault(offset, e, derivedSeverity(torn), "has an invalid offset or size")
	case e.PhysicalOffset < logMin:
		w.report.Queues.Expired++
		if w.sawLive {
			w.fault(offset, e, derivedSeverity(torn),
				"points before the start of the log at %d, although an earlier entry points into the log", logMin)
		}
	case e.End() > logEnd:
		if !w.sawPastEnd {
			w.sawPastEnd = true
			w.table.pointsAt[e.PhysicalOffset] = true
		}
		truncatedByOpen := offset >= q.trusted && e.PhysicalOffset >= logEnd
		w.fault(offset, e, derivedSeverity(torn || truncatedByOpen), "points past the end of the log at %d", logEnd)
	case !skipped:
		what, err := w.log.describe(e.PhysicalOffset)
		if err != nil {
			return err
		}
		// engine.Open rebuilds a queue that starts with deleted records, and truncates a queue when
		// it truncates the log.
		rebuiltByOpen := q.covers.From < w.report.State.DeletedTopics[q.topic].BeforeIn(q.id)
		truncatedByOpen := torn && e.PhysicalOffset >= w.log.firstFault
		w.fault(offset, e, derivedSeverity(rebuiltByOpen || truncatedByOpen), "points at %s", what)
	}
	return nil
}

// fault is like queueTable.entryFault, but also shows the entry.
func (w *queueWalk) fault(offset int64, e consumequeue.Entry, s Severity, format string, args ...any) {
	name, position := w.queue.place(offset)
	w.report.fault(s, ConsumeQueue, name, position,
		"the entry at queue offset %d, %s, %s", offset, entryText(e), fmt.Sprintf(format, args...))
}

// describe says what the log contains at an offset, for reporting a queue entry or index item that
// matches no record.
func (l *logWalk) describe(offset int64) (string, error) {
	rec, missing, err := l.at(offset)
	if missing != "" || err != nil {
		return missing, err
	}
	return fmt.Sprintf("a record of topic %s, queue %d, queue offset %d", rec.Topic, rec.QueueID, rec.QueueOffset), nil
}
