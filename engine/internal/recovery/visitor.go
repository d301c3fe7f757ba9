package recovery

import (
	"math"

	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/dispatch"
	"commitlab/engine/internal/handover"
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
}

// A visitor collects the findings for one part of the log. It implements commitlog.Visitor.
type visitor struct {
	findings
	opener  *Opener
	checker *dispatch.Checker
}

func (o *Opener) newVisitor() commitlog.Visitor {
	v := &visitor{opener: o}
	// In the other cases, dispatch has more to do than to add what is missing.
	onlyAdds := o.cfg.StartRule == FromDurable && o.loadedCheckpoint.Positions.Known && o.onDisk.QueuesComplete &&
		!o.cfg.Replicated && !o.cfg.Dispatch.Extended
	if onlyAdds {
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
	if offset := rec.PhysicalOffset; offset < v.dispatchedBelow && offset >= v.opener.start.DispatchFrom {
		// The last record in the queues is always dispatched, which tells the dispatcher its store time.
		if offset+int64(rec.Size) >= v.opener.queuedEnd || !v.checker.IsDispatched(rec) {
			v.dispatchedBelow = offset
		}
	}
}

// Keep adds the findings to those of the Opener.
func (v *visitor) Keep() {
	v.opener.foundMu.Lock()
	defer v.opener.foundMu.Unlock()
	all := &v.opener.found
	all.deliveries.done = append(all.deliveries.done, v.deliveries.done...)
	all.dispatchedBelow = min(all.dispatchedBelow, v.dispatchedBelow)
	if v.unsupported != "" && (all.unsupported == "" || v.unsupportedAt < all.unsupportedAt) {
		all.unsupported, all.unsupportedAt = v.unsupported, v.unsupportedAt
	}
}
