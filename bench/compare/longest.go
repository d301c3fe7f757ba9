package compare

import (
	"cmp"
	"slices"
	"time"

	"commitlab/bench/result"
)

// An operation has stalled if it took longer than minStall, and more than stallFactor times its
// value in the table. RocketMQ rejects a send that has waited for minStall.
const (
	minStall    = 200 * time.Millisecond
	stallFactor = 4
)

// stallThreshold returns the length above which an operation has stalled, given its usual values.
func stallThreshold(usual []sample) time.Duration { return max(minStall, stallFactor*median(usual)) }

// A Stall is the longest operation of one kind in all runs of a side.
type Stall struct {
	Metric    result.Metric
	Length    time.Duration
	RunNumber int // from 1; in a study, the block
	// At is the middle of the interval in which the operation ended, counted from the start of the
	// run's first step. It is 0 if the intervals are not known.
	At time.Duration
}

// longestAt returns the longest operation of one kind under a load. Its Length is 0 if there
// was none.
func (s Side) longestAt(load result.Load, m result.Metric) (longest Stall) {
	for i, run := range s.runs {
		step := stepIndex(run, load)
		length := run.Steps[step].Latency[m].Max
		if length > longest.Length {
			runNumber := cmp.Or(run.Block, i+1) // a run from a bare log has no block
			longest = Stall{Metric: m, Length: length, RunNumber: runNumber, At: TimeOfMax(run, step, m)}
		}
	}
	return longest
}

// WorstRun returns the run of a side that has the longest operation of a metric, in any step. It
// returns nil if no run has values over time. A run from a log has no Block, and its Config is the
// name of its file.
func (c *Comparison) WorstRun(side int, m result.Metric) (worst *result.Run) {
	longestNs := int64(-1)
	for _, run := range c.Sides[side].runs {
		for _, in := range run.Intervals {
			if in.Metric == m && in.End > 0 && in.Values.Count() > 0 && in.Values.Max() > longestNs {
				worst, longestNs = run, in.Values.Max()
			}
		}
	}
	return worst
}

// TimeOfMax returns the middle of the interval that holds a step's longest operation. It returns 0
// if the run has no intervals of that step and metric.
func TimeOfMax(run *result.Run, step int, m result.Metric) (at time.Duration) {
	var longestNs int64
	for _, interval := range run.Intervals {
		if interval.Step != step || interval.Metric != m {
			continue
		}
		if ns, _ := interval.Values.Percentile(100); ns > longestNs {
			longestNs = ns
			at = interval.MaxAt()
		}
	}
	return at
}

// hiddenStalls finds single slow operations that the percentiles would not show. For each of
// append, dispatch, lookup and destroy, it returns the longest operation under the load, if that
// took far longer than the reported percentile (see stallThreshold).
func (s Side) hiddenStalls(load result.Load) (stalls []Stall) {
	for _, statistic := range Statistics {
		if !slices.Contains(Operations, statistic.Metric) {
			continue
		}
		samples, _ := s.samples(load, statistic)
		longest := s.longestAt(load, statistic.Metric)
		if longest.Length > stallThreshold(samples) {
			stalls = append(stalls, longest)
		}
	}
	return stalls
}

// StalledRuns counts the runs of one side in which an operation took far longer than is usual for a run's longest.
type StalledRuns struct {
	Count   int
	Longest time.Duration
}

// minRunStall is the least length of such an operation. It is the default objective for the append p99.
const minRunStall = 50 * time.Millisecond

// UnequalStalls returns a client's operation that stalled in at least two runs more on a side than on the baseline,
// or in at least two fewer. A median of the runs can hide that. m is empty if there is none.
func (c *Comparison) UnequalStalls(side int) (m result.Metric, baseline, own StalledRuns) {
	for _, m := range []result.Metric{result.Append, result.Lookup} {
		a, _ := c.Sides[0].samples(c.Load, Statistic{Metric: m, Percentile: 100})
		b, _ := c.Sides[side].samples(c.Load, Statistic{Metric: m, Percentile: 100})
		if len(a) == 0 || len(b) == 0 {
			continue
		}
		limit := max(minRunStall, stallFactor*min(median(a), median(b)))
		baseline, own = stalledRuns(a, limit), stalledRuns(b, limit)
		if max(baseline.Count-own.Count, own.Count-baseline.Count) >= 2 {
			return m, baseline, own
		}
	}
	return "", StalledRuns{}, StalledRuns{}
}

func stalledRuns(maxima []sample, limit time.Duration) (runs StalledRuns) {
	for _, s := range maxima {
		if longest := time.Duration(s.ns); longest > limit {
			runs = StalledRuns{runs.Count + 1, max(runs.Longest, longest)}
		}
	}
	return runs
}
