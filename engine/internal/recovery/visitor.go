package recovery

import (
	"math"

	"commitlab/engine/internal/dispatch"
	"commitlab/engine/internal/handover"
	"commitlab/engine/internal/index"
	"commitlab/engine/internal/logscan"
	"commitlab/engine/message"
)

// findings holds what the records in a part of the log reveal.
type findings struct {
	deliveries    Deliveries
	unsupported   handover.Feature // of the first record that has one, or ""
	unsupportedAt int64            // log offset of that record
	// dispatchedBelow is the log offset of the first record that must be dispatched again, or
	// math.MaxInt64 if there is none.
	dispatchedBelow int64
	entriesSum      uint64 // see dispatch.Checker.EntriesSum
	// indexedBelow is the log offset of the first record that the index contradicts, or math.MaxInt64.
	indexedBelow int64
}

// A visitor collects the findings for one part of the log. It implements logscan.Visitor.
type visitor struct {
	findings
	opener  *Opener
	checker *dispatch.Checker // nil if all records are dispatched again
	index   *index.Checker    // nil if the index is trusted or disabled
}

// onlyAdds reports whether dispatch has nothing to do for a record that is in its queue and in the index.
func (o *Opener) onlyAdds() bool {
	checkpointApplies := o.cfg.StartRule == FromDurable && o.loadedCheckpoint.Positions.Known && o.onDisk.QueuesComplete
	return checkpointApplies && !o.cfg.Replicated && !o.cfg.Dispatch.Extended
}

func (o *Opener) newVisitor() logscan.Visitor {
	v := &visitor{opener: o}
	v.indexedBelow = math.MaxInt64
	// RocketMQ keeps its index when it truncates the log, and then skips the keys of the new records.
	// Without exact positions, the whole log is verified and dispatched anyway.
	if o.Index != nil && !o.loadedCheckpoint.Positions.Known {
		v.index = o.Index.NewChecker()
	}
	if o.onlyAdds() {
		v.dispatchedBelow = math.MaxInt64
		v.checker = dispatch.NewChecker(o.dispatchConfig(), o.start.QueuesFrom, o.onDisk.indexedBefore())
	}
	return v
}

func (v *visitor) Visit(rec *message.Record) {
	if feature, found := handover.UnsupportedIn(rec); found && v.unsupported == "" {
		v.unsupported, v.unsupportedAt = feature, rec.PhysicalOffset
	}
	v.deliveries.Visit(rec)
	if v.index != nil && !v.index.Matches(rec) && !v.opener.deletedFile.Topics.Covers(rec) {
		v.indexedBelow, v.index = rec.PhysicalOffset, nil
	}
	if v.checker == nil || rec.PhysicalOffset < v.opener.start.DispatchFrom {
		return
	}
	// The last record in the queues is always dispatched, which tells the dispatcher its store time.
	if !v.checker.IsDispatched(rec) || rec.PhysicalOffset+int64(rec.Size) >= v.opener.queuedEnd {
		v.dispatchedBelow = min(v.dispatchedBelow, rec.PhysicalOffset)
	}
}

// Keep adds the findings to those of the Opener.
func (v *visitor) Keep() {
	v.opener.foundMu.Lock()
	defer v.opener.foundMu.Unlock()
	all := &v.opener.found
	all.deliveries.done = append(all.deliveries.done, v.deliveries.done...)
	all.dispatchedBelow = min(all.dispatchedBelow, v.dispatchedBelow)
	all.indexedBelow = min(all.indexedBelow, v.indexedBelow)
	if v.checker != nil {
		all.entriesSum += v.checker.EntriesSum()
	}
	if v.unsupported != "" && (all.unsupported == "" || v.unsupportedAt < all.unsupportedAt) {
		all.unsupported, all.unsupportedAt = v.unsupported, v.unsupportedAt
	}
}

// skipDispatched moves the start of dispatch to the first record that is missing from the queues or the
// index. It does so only if the existing queue entries have proved to be correct.
func (o *Opener) skipDispatched() {
	o.entriesCorrect = o.onlyAdds() && o.found.entriesSum == o.Queues.LoadedTailSum()
	if o.entriesCorrect && o.found.dispatchedBelow < o.End.Offset {
		o.start.DispatchFrom = max(o.start.DispatchFrom, o.found.dispatchedBelow)
	}
}
