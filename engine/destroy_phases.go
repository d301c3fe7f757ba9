package engine

import (
	"time"

	"commitlab/engine/internal/retention"
	"commitlab/engine/internal/segment"
)

// A DestroyPhase describes one phase of deleting a file; see Options.OnDestroy.
type DestroyPhase struct {
	Path     string // path of the file before it was deleted
	Name     string // one of the Phase constants
	Start    time.Time
	Duration time.Duration
	Paused   time.Duration // the part of a PhaseClose spent in the pauses of a gradual truncation
	Bytes    int64         // size of the file
}

// These are the values of DestroyPhase.Name. PhaseSync occurs only for commit log files, only if
// dispatch is enabled, and again if the deletion has to be retried.
const (
	PhaseSync    = retention.PhaseSync  // making the next offsets of the queues durable
	PhaseWait    = segment.PhaseWait    // waiting for the last reader to release the file
	PhaseUnlink  = segment.PhaseUnlink  // unlinking the file
	PhaseReplace = segment.PhaseReplace // replacing the pages that readers still hold with zeros
	PhaseUnmap   = segment.PhaseUnmap   // unmapping the file
	PhaseClose   = segment.PhaseClose   // closing the file, which frees its disk blocks
	PhaseTotal   = segment.PhaseTotal   // from the first attempt, after PhaseSync, to the last phase
)

// destroyObserver adapts OnDestroy to the internal type. It returns nil if OnDestroy is nil.
func (o Options) destroyObserver() func(segment.DestroyPhase) {
	report := o.OnDestroy
	if report == nil {
		return nil
	}
	return func(s segment.DestroyPhase) { report(DestroyPhase(s)) }
}
