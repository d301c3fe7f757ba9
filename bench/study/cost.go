package study

import (
	"slices"
	"time"

	"commitlab/bench/generator"
	"commitlab/bench/internal/human"
	"commitlab/bench/result"
	"commitlab/bench/workload"
)

// longStudy is the duration from which a study announces its cost.
const longStudy = 5 * time.Minute

// These assumptions stand in for what only the runs will show.
const (
	assumedFillRate    = 200e6 // bytes per second, unless an emulated disk is slower
	assumedLadderSteps = 6
	assumedOverhead    = 2 * time.Second // to start, warm up and stop a store
)

// A cost estimates what runs need. They follow each other, so only their durations add up.
type cost struct {
	duration               time.Duration
	diskBytes, memoryBytes int64
}

// announceCost says what the runs that are not yet finished need, if they will take long.
func (r *runner) announceCost(finished []*result.Run) {
	c := r.remainingCost(finished)
	if c.duration < longStudy {
		return
	}
	space := "almost no"
	if c.diskBytes > 0 {
		space = human.Size(c.diskBytes) + " of"
	}
	r.note("needs about %.0f minutes, %s disk space and %s of memory",
		c.duration.Minutes(), space, human.Size(c.memoryBytes))
}

func (r *runner) remainingCost(finished []*result.Run) (total cost) {
	for _, at := range r.slots() {
		s := r.stores[at.config]
		_, done := slices.BinarySearchFunc(finished, at, r.compareSlot)
		if done || s.unavailable != nil {
			continue
		}
		run := r.runCost(s, r.setups[at.disk])
		total.duration += run.duration
		total.diskBytes = max(total.diskBytes, run.diskBytes)
		total.memoryBytes = max(total.memoryBytes, run.memoryBytes)
	}
	return total
}

func (r *runner) runCost(s store, d setup) cost {
	w := d.workload
	c := cost{memoryBytes: max(int64(w.Memory), workload.MinMemoryBytes) + s.program.StartupBytes}
	fillRate := assumedFillRate
	if isReal(*d.Disk) {
		c.diskBytes = int64(w.DiskBytes())
	} else {
		c.memoryBytes += d.capacity()
		fillRate = min(fillRate, d.Model.BytesPerSecond)
	}
	fill := time.Duration(float64(w.Log) / fillRate * float64(time.Second))
	c.duration = assumedOverhead + fill + s.program.WarmUp
	if r.plan.Hold > 0 {
		c.duration += assumedLadderSteps*time.Duration(w.Duration) + generator.SearchTime(r.plan.Hold)
		return c
	}
	steps := d.Steps
	if len(steps) == 0 {
		steps = w.Loads([]float64{d.tryRate})
	}
	for _, load := range steps {
		c.duration += load.Duration
	}
	return c
}
