package engine

import (
	"time"

	"commitlab/engine/internal/segment"
	"commitlab/engine/internal/service"
)

// A StepReport describes one iteration of a background service; see Options.OnStep.
type StepReport struct {
	Service string
	Start   time.Time
	Took    time.Duration
	CPU     time.Duration // CPU time of the thread; 0 if the system does not report it
	Worked  int           // amount of work done, in the service's own unit
	// Overtaken is the amount of work that the service was too late for since its previous
	// iteration, such as pages that the writer reached before they were prefaulted. It is 0 for
	// services that do not work ahead of the writer.
	Overtaken int64
}

// A DestroyStep describes one step of deleting a file; see Options.OnDestroy.
type DestroyStep struct {
	Path     string // path of the file before it was deleted
	Name     string // one of the Step constants
	Start    time.Time
	Duration time.Duration
	Bytes    int64 // number of bytes that the step affected or waited for
}

// These are the values of DestroyStep.Name.
const (
	StepWait    = segment.StepWait    // waiting for the last reader to release the file
	StepUnlink  = segment.StepUnlink  // unlinking the file and syncing its directory
	StepReplace = segment.StepReplace // replacing the pages that readers still hold with zeros
	StepUnmap   = segment.StepUnmap   // unmapping the file
	StepClose   = segment.StepClose   // closing the file, which frees its disk blocks
	StepTotal   = segment.StepTotal   // the whole deletion, from the first attempt to the last step
)

// stepObserver adapts OnStep to the internal type. It returns nil if OnStep is nil.
func (o Options) stepObserver() func(service.StepReport) {
	report := o.OnStep
	if report == nil {
		return nil
	}
	return func(r service.StepReport) { report(StepReport(r)) }
}

// destroyObserver adapts OnDestroy to the internal type. It returns nil if OnDestroy is nil.
func (o Options) destroyObserver() func(segment.DestroyStep) {
	report := o.OnDestroy
	if report == nil {
		return nil
	}
	return func(s segment.DestroyStep) { report(DestroyStep(s)) }
}
