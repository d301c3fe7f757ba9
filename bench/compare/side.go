package compare

import (
	"cmp"
	"slices"
	"time"

	"commitlab/bench/compare/internal/stat"
	"commitlab/bench/result"
	"commitlab/bench/result/hist"
)

// A Side is a configuration, a disk, or a set of logs.
type Side struct {
	Name string
	// These count the valid runs that reached the load, and those that met the objective there.
	RunCount, RunsMet int
	MissedCriteria    []result.Criterion // by any run, the most frequent first
	Achieved          float64            // median of the runs, in messages per second
	Objective         result.Objective   // zero for logs
	Durability        string             // as the store states it
	IsBuild           bool               // it is another build of the Go store

	LongestAppend time.Duration // of all runs
	Lateness      time.Duration // p99 of the generator's own delay, median of the runs
	Stalls        []Stall       // those that the percentiles hide, at most one for each operation
	Counters      Counters
	Costs         map[result.Measure]*Amount // those of LoadMeasures that are known
	Deficits      []Deficit
	Outcomes      Outcomes // of a tag

	runs             []*result.Run // valid ones
	work             []work
	resolution       hist.Resolution
	missingTechnique bool // see Table.missedRequiredFeature
	hasDefaults      bool // it is the Go store with nothing changed
	parts            map[Statistic]measurement

	// These are set for files that have only percentiles. With CountUnknown, the counts of the cells are
	// lower bounds, and must not be shown.
	CountUnknown       bool
	interpolated       bool
	shapeUnknown       bool
	missingPercentiles []float64
}

// Lacks reports whether a file of s has a table of percentiles that does not determine this one.
func (s Side) Lacks(percentile float64) bool {
	return slices.Contains(s.missingPercentiles, percentile)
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
	if m == ReadTime {
		m = result.ReadService
	}
	for _, run := range s.runs {
		if slices.Contains(run.Store.Unmeasured, m) || m == CPU && run.Store.Remote {
			return true
		}
	}
	return false
}

// timedByReply reports whether s has a run whose reads depend on the size of the store's replies.
func (s Side) timedByReply() bool {
	return slices.ContainsFunc(s.runs, func(run *result.Run) bool {
		return slices.ContainsFunc(run.Steps, func(step result.Step) bool { return step.Reading.TimedByReply })
	})
}

// stepIndex returns the index of the run's first step with the append and catch-up rates of load,
// or -1 if there is none. It skips holds (the steps that search for the highest rate), because
// their rates differ from run to run.
func stepIndex(run *result.Run, load result.Load) int {
	return slices.IndexFunc(run.Steps, func(s result.Step) bool {
		return !s.IsHold && s.Offered == load.Offered && s.CatchUpOffered == load.CatchUpOffered
	})
}

// commonLoad chooses the load at which the sides are compared. That is the highest load that they
// all sustained within the objective. If there is none, it is the lowest load that they all ran. ok
// is false if they have no load in common. Sides without valid runs are ignored.
func commonLoad(sides []Side) (load result.Load, ok bool) {
	sides = filter(sides, func(s Side) bool { return len(s.runs) > 0 })
	if len(sides) == 0 {
		return result.Load{}, false
	}
	reachedByAll := sides[0].loads() // in ascending order
	sustainedByAll := reachedByAll
	for _, side := range sides {
		reachedByAll = filter(reachedByAll, side.reached)
		sustainedByAll = filter(sustainedByAll, side.sustained)
	}
	switch {
	case len(sustainedByAll) > 0:
		return sustainedByAll[len(sustainedByAll)-1], true
	case len(reachedByAll) > 0:
		return reachedByAll[0], true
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
	slices.SortStableFunc(loads, compareLoads)
	return slices.Compact(loads)
}

func compareLoads(a, b result.Load) int {
	return cmp.Or(cmp.Compare(a.Offered, b.Offered), cmp.Compare(a.CatchUpOffered, b.CatchUpOffered))
}

// runsAt returns the runs that have a step with a load.
func (s Side) runsAt(load result.Load) []*result.Run {
	return filter(s.runs, func(run *result.Run) bool { return stepIndex(run, load) >= 0 })
}

func (s Side) reached(load result.Load) bool { return len(s.runsAt(load)) > 0 }

// sustained reports whether more than half of the runs of s met the objective under a load. A step
// can be too short to reveal an overload. A run is therefore not counted if it failed a hold (a
// long step) at the same or a lower rate.
func (s Side) sustained(load result.Load) bool {
	isFailedHold := func(step result.Step) bool {
		return step.IsHold && !step.MetObjective && step.Offered <= load.Offered
	}
	sustainingRuns := 0
	for _, run := range s.runsAt(load) {
		met := run.Steps[stepIndex(run, load)].MetObjective
		if met && !slices.ContainsFunc(run.Steps, isFailedHold) {
			sustainingRuns++
		}
	}
	return 2*sustainingRuns > len(s.runs)
}

// summarizeAt returns a copy of s that has only the runs that reached a load. It fills in the
// exported results, such as RunsMet and Stalls, from their steps with that load.
func (s Side) summarizeAt(load result.Load) Side {
	s.runs = s.runsAt(load)
	s.RunCount = len(s.runs)
	s.parts = map[Statistic]measurement{}
	var achievedRates []float64
	for _, run := range s.runs {
		step := &run.Steps[stepIndex(run, load)]
		if step.MetObjective {
			s.RunsMet++
		}
		s.MissedCriteria = append(s.MissedCriteria, step.MissedCriteria...)
		achievedRates = append(achievedRates, step.Achieved)
		s.Durability = run.Store.Durability
		if step.Offered > 0 { // otherwise it stands for a file of another tool
			s.work = append(s.work, workOf(step, run.Block)...)
		}
	}
	if s.RunCount > 0 {
		s.MissedCriteria = distinctByFrequency(s.MissedCriteria)
		s.Achieved = stat.Median(achievedRates)
	}
	s.LongestAppend = s.longestAt(load, result.Append).Length
	lateness, _ := s.samples(load, Statistic{Metric: result.Lateness, Percentile: 99})
	s.Lateness = median(lateness)
	s.Stalls = s.hiddenStalls(load)
	s.Counters = s.counters(load)
	return s
}

// A sample is the value of a statistic in one run. A latency is in nanoseconds.
type sample struct {
	block int
	ns    float64
}

// samples returns the value of a statistic in each run that measured it under a load, and the total
// number of operations measured in those runs.
func (s Side) samples(load result.Load, statistic Statistic) (samples []sample, operations int64) {
	if statistic.IsPart() {
		return s.parts[statistic].samples, s.parts[statistic].count
	}
	for _, run := range s.runs {
		cell := statistic.CellOf(&run.Steps[stepIndex(run, load)])
		if cell.Count > 0 && !s.Lacks(statistic.Percentile) {
			samples = append(samples, sample{run.Block, float64(cell.Value)})
			operations += cell.Count
		}
	}
	return samples, operations
}

// median returns the median of the samples, or 0 if there are none.
func median(samples []sample) time.Duration {
	if len(samples) == 0 {
		return 0
	}
	return time.Duration(stat.Median(valuesOf(samples)))
}

func valuesOf(samples []sample) (values []float64) {
	for _, s := range samples {
		values = append(values, s.ns)
	}
	return values
}
