package study

import (
	"slices"
	"time"

	"commitlab/bench/generator"
	"commitlab/bench/internal/human"
	"commitlab/bench/result"
	"commitlab/bench/workload"
)

// LongStudy is the duration from which a study announces its cost.
const LongStudy = 5 * time.Minute

// These assumptions stand in for what only the runs will show.
const (
	assumedFillRate    = 200e6 // bytes per second, unless an emulated disk is slower
	assumedAppendRate  = 250e3 // messages per second, which limits the fill with small ones
	assumedLadderSteps = 6
	assumedOverhead    = 2 * time.Second // to start, warm up and stop a store
)

// A cost estimates what runs need. They follow each other, so only their durations add up.
type cost struct {
	duration               time.Duration
	diskBytes, memoryBytes int64
}

// announceCost tells the user how much time, disk space and memory the remaining runs need, if they
// will take at least LongStudy. A sweep multiplies the time, so it does that for any of some minutes.
func (r *runner) announceCost(finished []*result.Run) {
	c := r.remainingCost(finished)
	isSweep := r.plan.Disks[0].Varied != nil
	if c.duration < LongStudy && !(isSweep && c.duration >= 2*time.Minute) {
		return
	}
	space := "almost no" // if all disks are emulated, and so in memory
	if c.diskBytes > 0 {
		space = human.Size(c.diskBytes) + " of"
	}
	r.tellUser("needs about %.0f minutes, %s disk space and %s of memory",
		c.duration.Minutes(), space, human.Size(c.memoryBytes))
}

// remainingCost estimates the total duration, and the peak disk space and memory, of the runs that
// are not yet finished.
func (r *runner) remainingCost(finished []*result.Run) (total cost) {
	for _, scheduled := range r.schedule() {
		s := r.stores[scheduled.config]
		_, done := slices.BinarySearchFunc(finished, scheduled, r.compareToScheduled)
		if done || s.unavailableErr != nil {
			continue
		}
		runCost := r.runCost(s, r.plan.Disks[scheduled.disk])
		total.duration += runCost.duration
		total.diskBytes = max(total.diskBytes, runCost.diskBytes)
		total.memoryBytes = max(total.memoryBytes, runCost.memoryBytes)
	}
	for _, scheduled := range r.profiledSchedule() {
		d := r.plan.Disks[0]
		if steps := r.workloads[d.Key()].StepLoads(nil); len(steps) > 0 { // otherwise a pilot will choose them
			d.Steps = []result.Load{r.Profiling.stretch(steps[0])}
			total.duration += r.runCost(r.stores[scheduled.config], d).duration
		}
	}
	return total
}

// runCost estimates the duration, disk space and memory of one run.
func (r *runner) runCost(s store, d result.Disk) cost {
	w := s.workloads[d.Key()]
	c := cost{memoryBytes: max(int64(w.Memory), workload.MinMemoryBytes) + s.program.ExtraMemoryBytes}
	fillRate := min(assumedFillRate, assumedAppendRate*w.RecordBytes())
	switch {
	case isRealDisk(d):
		c.diskBytes = int64(w.DiskBytes())
	case d.Model.Emulated():
		c.memoryBytes += r.diskOptions(d, w).CapacityBytes // the emulator keeps its data in memory
		fillRate = min(fillRate, d.Model.BytesPerSecond)
	default:
		c.diskBytes = r.diskOptions(d, w).CapacityBytes
	}
	fillTime := time.Duration(float64(w.LogSize) / fillRate * float64(time.Second))
	c.duration = assumedOverhead + fillTime + s.program.WarmUp
	if r.plan.HoldDuration > 0 { // the run searches for the highest rate
		c.duration += assumedLadderSteps*time.Duration(w.Duration) + generator.SearchTime(r.plan.HoldDuration)
		return c
	}
	steps := d.Steps
	if len(steps) == 0 { // the steps have not been chosen yet
		steps = w.StepLoads(nil)
	}
	for _, load := range steps {
		c.duration += load.Duration
	}
	return c
}
