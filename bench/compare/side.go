package compare

import (
	"cmp"
	"slices"
	"time"

	"commitlab/bench/compare/stat"
	"commitlab/bench/result"
	"commitlab/bench/result/hist"
)

// A Side is a configuration, or a set of logs.
type Side struct {
	Name string
	// Runs counts the valid runs that reached the load, and Met those that met the objective there.
	Runs, Met int
	Missed    []result.Criterion // by any run, the most frequent first
	Achieved  float64            // median of the runs, in messages per second
	Objective result.Objective   // zero for logs

	LongestAppend time.Duration // of all runs
	Stalls        []Stall       // those that the percentiles hide, at most one for each operation
	Counters      Counters

	runs       []*result.Run // valid ones
	resolution hist.Resolution
	incomplete bool // see Table.ranWithout
}

// Supports reports whether the store has all operations that a metric needs.
func (s Side) Supports(m result.Metric) bool {
	for _, run := range s.runs {
		if !run.Store.Supports(m) {
			return false
		}
	}
	return true
}

// unmeasured reports whether a metric cannot be observed from outside the store.
func (s Side) unmeasured(m result.Metric) bool {
	return slices.ContainsFunc(s.runs, func(run *result.Run) bool { return slices.Contains(run.Store.Unmeasured, m) })
}

// stepAt returns the index of the first step of a run that has the rates of a load, or -1.
// It skips the holds, whose rates differ from run to run.
func stepAt(run *result.Run, load result.Load) int {
	return slices.IndexFunc(run.Steps, func(s result.Step) bool {
		return !s.Hold && s.Offered == load.Offered && s.CatchUpOffered == load.CatchUpOffered
	})
}

// commonLoad returns the highest load that all sides with valid runs sustained, or else the lowest
// that they reached. The result is false if they have no load in common.
func commonLoad(sides []Side) (load result.Load, ok bool) {
	sides = filter(sides, func(s Side) bool { return len(s.runs) > 0 })
	if len(sides) == 0 {
		return result.Load{}, false
	}
	reached := sides[0].loads()
	sustained := reached
	for _, side := range sides {
		reached = filter(reached, side.reached)
		sustained = filter(sustained, side.sustained)
	}
	switch {
	case len(sustained) > 0:
		return sustained[len(sustained)-1], true
	case len(reached) > 0:
		return reached[0], true
	}
	return result.Load{}, false
}

// loads returns the loads of all steps of s, in ascending order.
func (s Side) loads() (loads []result.Load) {
	for _, run := range s.runs {
		for _, step := range run.Steps {
			loads = append(loads, step.Load)
		}
	}
	slices.SortStableFunc(loads, func(a, b result.Load) int {
		return cmp.Or(cmp.Compare(a.Offered, b.Offered), cmp.Compare(a.CatchUpOffered, b.CatchUpOffered))
	})
	return slices.Compact(loads)
}

// runsAt returns the runs that have a step with a load.
func (s Side) runsAt(load result.Load) []*result.Run {
	return filter(s.runs, func(run *result.Run) bool { return stepAt(run, load) >= 0 })
}

func (s Side) reached(load result.Load) bool { return len(s.runsAt(load)) > 0 }

// sustained reports whether most runs met the objective under a load, and failed no hold at or
// below its rate.
func (s Side) sustained(load result.Load) bool {
	failedHold := func(step result.Step) bool { return step.Hold && !step.Met && step.Offered <= load.Offered }
	good := 0
	for _, run := range s.runsAt(load) {
		met := run.Steps[stepAt(run, load)].Met
		if met && !slices.ContainsFunc(run.Steps, failedHold) {
			good++
		}
	}
	return 2*good > len(s.runs)
}

// under returns s with only the runs that reached a load, and with their outcome there.
func (s Side) under(load result.Load) Side {
	s.runs = s.runsAt(load)
	s.Runs = len(s.runs)
	var achieved []float64
	for _, run := range s.runs {
		step := &run.Steps[stepAt(run, load)]
		if step.Met {
			s.Met++
		}
		s.Missed = append(s.Missed, step.Missed...)
		achieved = append(achieved, step.Achieved)
	}
	if s.Runs > 0 {
		s.Missed = byFrequency(s.Missed)
		s.Achieved = stat.Median(achieved)
	}
	s.LongestAppend = s.longest(load, result.Append).Length
	s.Stalls = s.hiddenStalls(load)
	s.Counters = s.counters(load)
	return s
}

// A sample is the value of a statistic in one run, in nanoseconds.
type sample struct {
	block int
	ns    float64
}

// samples returns a sample for each run that has values, and the number of those values.
func (s Side) samples(load result.Load, statistic Statistic) (samples []sample, count int64) {
	for _, run := range s.runs {
		summary := run.Steps[stepAt(run, load)].Latency[statistic.Metric]
		if summary.Count > 0 {
			samples = append(samples, sample{run.Block, float64(summary.At(statistic.Percentile))})
			count += summary.Count
		}
	}
	return samples, count
}

// median returns 0 if there are no samples.
func median(samples []sample) time.Duration {
	if len(samples) == 0 {
		return 0
	}
	var values []float64
	for _, s := range samples {
		values = append(values, s.ns)
	}
	return time.Duration(stat.Median(values))
}
