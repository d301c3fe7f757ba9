package compare

import (
	"slices"
	"time"

	"commitlab/bench/compare/internal/stat"
	"commitlab/bench/result"
	"commitlab/bench/result/hist"
)

// A Row holds the results of one configuration.
type Row struct {
	Config string       `json:"config"`
	Store  result.Store `json:"store"`
	// Runs holds the valid runs, by block. If it is empty, so are all the following fields except
	// Steps, and Table.Failures says why.
	Runs []RunRate `json:"runs"`

	// HighestRate is the median of the highest rates that the runs held.
	HighestRate Rate `json:"highest_rate,omitzero"`
	// Ratio is the highest rate divided by that of the baseline, and Verdict its meaning. They are
	// nil and empty for the baseline, for a configuration that declares a technique, and
	// if no block has a valid run of both. Ratio is also nil if either held no rate.
	Ratio      *Ratio     `json:"ratio,omitempty"`
	Verdict    Verdict    `json:"verdict,omitempty"`
	Bottleneck Bottleneck `json:"limit,omitzero"`
	// DiskRateLimit is like that of the Table, for the workload of this configuration.
	DiskRateLimit float64 `json:"-"`
	// DiskRatio and DiskVerdict compare the highest rate with that of the same configuration on the
	// study's first disk.
	DiskRatio   *Ratio  `json:"disk_ratio,omitempty"`
	DiskVerdict Verdict `json:"disk_verdict,omitempty"`

	// Steps has one element for each of Disk.Steps, even if no run reached it.
	Steps []Step `json:"steps"`

	objective        result.Objective
	missingTechnique bool // see Table.missedRequiredFeature
}

// StepAt returns the first step with the rates of load, or an empty step if there is none.
func (r *Row) StepAt(load result.Load) Step {
	for _, s := range r.Steps {
		if s.Offered == load.Offered && s.CatchUpOffered == load.CatchUpOffered {
			return s
		}
	}
	return Step{}
}

// side returns the valid runs of r, for comparing latencies.
func (r *Row) side() Side {
	s := Side{Name: r.Config, Objective: r.objective, missingTechnique: r.missingTechnique}
	for _, run := range r.Runs {
		s.runs = append(s.runs, run.Run)
	}
	return s
}

// A RunRate is one valid run together with its highest rate.
type RunRate struct {
	Block       int         `json:"block"`
	HighestRate Rate        `json:"highest_rate,omitzero"`
	Run         *result.Run `json:"-"` // its Intervals give latency over time

	rateRange span // in which the true rate lies
}

// reached reports whether the run began the planned step Disk.Steps[step]. The index alone does not
// show that: a run can leave the plan early and continue with holds, the long steps that search for
// its highest rate.
func (r RunRate) reached(step int) bool { return step < len(r.Run.Steps) && !r.Run.Steps[step].IsHold }

// A Step holds the results of all valid runs of one configuration under one load.
type Step struct {
	result.Load
	// RunsReached counts the runs that began the step, and RunsMet those in which it met the
	// objective. If RunsReached is 0, the following fields are empty.
	RunsReached int `json:"reached"`
	RunsMet     int `json:"met"`
	// MissedCriteria lists the criteria that any run missed, the most frequent first.
	MissedCriteria []result.Criterion `json:"missed,omitempty"`
	// These rates are medians of the runs, in the units of result.Step.
	Achieved        float64           `json:"achieved"`
	CatchUpAchieved float64           `json:"catch_up_achieved"`
	FailedPuts      int64             `json:"failed_puts"`          // in all runs together
	Rejections      result.Rejections `json:"rejections,omitempty"` // the same by reason

	// Latency omits the metrics that have no values. result.Lateness is the generator's own delay.
	Latency map[result.Metric]Latency `json:"latency"`
	Cost    Cost                      `json:"cost"`
}

// A Latency is the distribution of one metric, merged over runs. The zero value, which a map
// returns for a missing metric, has a Count of 0.
type Latency struct {
	result.Summary
	// MedianP99 is the median of the runs, as in a comparison. LowestP99 and HighestP99 give their spread.
	MedianP99  time.Duration `json:"median_p99_ns"`
	LowestP99  time.Duration `json:"lowest_p99_ns"`
	HighestP99 time.Duration `json:"highest_p99_ns"`
	Values     *hist.Dist    `json:"-"`
}

// TooFewValuesFor reports whether there are too few values to estimate a percentile (0 to 100),
// which must then be marked.
func (l Latency) TooFewValuesFor(percent float64) bool {
	return l.Count < Statistic{Percentile: percent}.MinValues()
}

// newRow evaluates the valid runs of one configuration, without comparing them with others.
func (t *Table) newRow(config string, allRuns []*result.Run) Row {
	row := Row{Config: config, objective: t.Study.Objective, missingTechnique: t.missedRequiredFeature(config)}
	row.DiskRateLimit = diskRateLimit(t.Disk, t.Study.WorkloadOf(config))
	var rates []Rate
	var knees []knee
	for _, run := range allRuns {
		if run.Config != config || !run.Valid() {
			continue
		}
		row.Store = run.Store
		// The knee is the run's highest rate and its bottleneck. It stays zero if the study did not
		// search for that rate.
		var k knee
		if t.HasRateSearch() {
			k = findKnee(t.Disk.Model, run)
		}
		row.Runs = append(row.Runs, RunRate{Block: run.Block, HighestRate: k.rate, Run: run, rateRange: k.rateRange})
		rates = append(rates, k.rate)
		knees = append(knees, k)
	}
	for i, load := range t.Disk.Steps {
		row.Steps = append(row.Steps, row.mergeStep(i, load))
	}
	if len(row.Runs) > 0 && t.HasRateSearch() {
		row.HighestRate = medianRate(rates)
		row.Bottleneck = majorityBottleneck(knees)
	}
	return row
}

// mergeLatencies returns the distribution of each metric in a step, merged over all runs. Metrics
// without values are left out.
func (r *Row) mergeLatencies(step int) map[result.Metric]Latency {
	merged := map[result.Metric]Latency{}
	for _, m := range result.Metrics {
		var runDists []*hist.Dist
		for _, run := range r.Runs {
			if run.reached(step) {
				runDists = append(runDists, run.Run.MergedDist(step, m))
			}
		}
		if l := newLatency(runDists); l.Count > 0 {
			merged[m] = l
		}
	}
	return merged
}

// newLatency merges the distributions of several runs, and summarizes their p99s. Empty distributions
// are skipped.
func newLatency(runDists []*hist.Dist) (l Latency) {
	var merged hist.Dist
	var p99s []float64
	for _, d := range runDists {
		if d.Count() > 0 {
			p99s = append(p99s, float64(result.Summarize(d).P99))
			merged.Add(d)
		}
	}
	if len(p99s) == 0 {
		return l
	}
	l.MedianP99 = time.Duration(stat.Median(p99s))
	l.LowestP99, l.HighestP99 = time.Duration(slices.Min(p99s)), time.Duration(slices.Max(p99s))
	l.Values = merged.Clone() // a clone uses less memory
	l.Summary = result.Summarize(l.Values)
	return l
}

// mergeStep combines the runs that reached the step with the given index. Rates become medians,
// counts are summed, and latencies are merged.
func (r *Row) mergeStep(index int, load result.Load) Step {
	merged := Step{Load: load}
	var steps []*result.Step
	var achieved, catchUp []float64
	var cpu []sample
	for _, run := range r.Runs {
		if !run.reached(index) {
			continue
		}
		s := &run.Run.Steps[index]
		steps = append(steps, s)
		achieved = append(achieved, s.Achieved)
		catchUp = append(catchUp, s.CatchUpAchieved)
		merged.MissedCriteria = append(merged.MissedCriteria, s.MissedCriteria...)
		if cell := (Statistic{Metric: CPU}).CellOf(s); cell.Count > 0 {
			cpu = append(cpu, sample{run.Block, float64(cell.Value)})
		}
		merged.FailedPuts += s.FailedPuts
		merged.Rejections.Merge(s.Rejections)
		if s.MetObjective {
			merged.RunsMet++
		}
	}
	merged.RunsReached = len(steps)
	if merged.RunsReached == 0 {
		return merged
	}
	merged.MissedCriteria = distinctByFrequency(merged.MissedCriteria)
	merged.Achieved = stat.Median(achieved)
	merged.CatchUpAchieved = stat.Median(catchUp)
	merged.Latency = r.mergeLatencies(index)
	merged.Cost = costOf(steps...)
	merged.Cost.StoreCPU = median(cpu) // as in the comparison
	return merged
}
