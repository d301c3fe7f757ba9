package engine

import (
	"time"

	"commitlab/engine/internal/segment"
)

// A DestroyStep describes one step of deleting a file; see Options.OnDestroy.
type DestroyStep struct {
	Path     string // path of the file before it was deleted
	Name     string // one of the Step constants
	Start    time.Time
	Duration time.Duration
	Paused   time.Duration // the part of a StepClose spent in the pauses of a gradual truncation
	Bytes    int64         // size of the file
}

// These are the values of DestroyStep.Name. StepSync occurs only for commit log files, only if
// dispatch is enabled, and again if the deletion has to be retried.
const (
	StepSync    = "sync"              // making the next offsets of the queues durable
	StepWait    = segment.StepWait    // waiting for the last reader to release the file
	StepUnlink  = segment.StepUnlink  // unlinking the file and syncing its directory
	StepReplace = segment.StepReplace // replacing the pages that readers still hold with zeros
	StepUnmap   = segment.StepUnmap   // unmapping the file
	StepClose   = segment.StepClose   // closing the file, which frees its disk blocks
	StepTotal   = segment.StepTotal   // from the first attempt, after StepSync, to the last step
)

// destroyObserver adapts OnDestroy to the internal type. It returns nil if OnDestroy is nil.
func (o Options) destroyObserver() func(segment.DestroyStep) {
	report := o.OnDestroy
	if report == nil {
		return nil
	}
	return func(s segment.DestroyStep) { report(DestroyStep(s)) }
}
