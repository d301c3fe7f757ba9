package compare

import (
	"cmp"
	"math"
	"slices"
	"time"

	"commitlab/bench/compare/stat"
	"commitlab/bench/result"
	"commitlab/bench/result/hist"
)

// A Statistic is a percentile of a metric: 50, 99, 99.9, or 100 for the maximum.
type Statistic struct {
	Metric     result.Metric
	Percentile float64
}

// Statistics lists the latencies that every comparison of the lab's runs evaluates. A run has few
// deletions, so destroy has its median.
var Statistics = []Statistic{
	{result.Append, 99},
	{result.AppendService, 99.9},
	{result.Dispatch, 99},
	{result.Lookup, 99},
	{result.Destroy, 50},
}

// Operations lists the four latencies that the lab is about, in the order of display.
var Operations = []result.Metric{result.Append, result.Dispatch, result.Lookup, result.Destroy}

// statisticsWith returns Statistics, followed by the p99 of those metrics that it does not have.
func statisticsWith(metrics ...result.Metric) []Statistic {
	all := slices.Clone(Statistics)
	for _, m := range metrics {
		if !slices.ContainsFunc(all, func(s Statistic) bool { return s.Metric == m }) {
			all = append(all, Statistic{m, 99})
		}
	}
	return all
}

// MinValues returns how many values an estimate needs. That is enough for about four above the
// percentile: 440 for p99 and 4,400 for p99.9. A median needs six, the fewest that give it a 95 %
// interval, so one deletion in each of six blocks is enough.
func (s Statistic) MinValues() int64 {
	if s.Percentile == 50 {
		return 6
	}
	if s.Percentile >= 100 {
		return 1
	}
	const valuesAbove = 4.3999 // just below 4.4, so that a rounding error does not add a value
	return int64(math.Ceil(100 * valuesAbove / (100 - s.Percentile)))
}

// getsVerdict is false for all but the p99 of a tag in a log. One verdict for each tag keeps the
// false ones rare.
func (s Statistic) getsVerdict() bool { return s.Metric != "" || s.Percentile == 99 }

// A Comparison holds the latencies of one or more sides under one load. It is read-only.
type Comparison struct {
	// Subject is what the comparison is about, such as a technique, if its sides do not say that.
	Subject string
	// Technique, if not nil, is what the second of two sides has and the first has not.
	Technique *result.Technique
	// Load is zero for logs that are compared by their tags.
	Load result.Load
	// Workload, Disk and MemoryBytes describe the runs of a study. MemoryBytes is their lowest
	// memory limit, or 0 if any had none. All three are zero if the sides come from several
	// sources.
	Workload    result.Workload
	Disk        result.Disk
	MemoryBytes int64
	// Paired says that the ratios compare runs of the same block. Otherwise they include the drift
	// of the machine between the sides.
	Paired bool

	Sides []Side // the first is the baseline
	Rows  []LatencyRow
	// Distributions is empty if the runs were read without their logs.
	Distributions []Distribution
}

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

// A LatencyRow has one cell for each side.
type LatencyRow struct {
	Statistic
	Cells []Cell
}

// A Cell is the value of a statistic on one side.
type Cell struct {
	// Count is the number of values in all runs together. If it is 0, only the two reasons may be
	// set.
	Count       int64
	Unmeasured  bool          // the metric cannot be observed from outside this store
	Unsupported bool          // the store does not have the operation
	Value       time.Duration // median of the runs
	// Lateness is the same percentile of the generator's own delay, if that is more than half of a
	// response time, and otherwise 0.
	Lateness time.Duration
	// Ratio divides the value by that of the baseline, so below 1 is faster. Ratio and Verdict are
	// nil and empty for the baseline, and if no runs can be compared.
	Ratio   *Ratio
	Verdict Verdict
}

// unavailable reports whether the store has declared that it cannot provide the value.
func (c Cell) unavailable() bool { return c.Unmeasured || c.Unsupported }

// A Distribution holds all values of a metric, merged over the runs of each side.
type Distribution struct {
	Metric result.Metric
	Sides  []Latency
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

// evaluate is the lab's only comparison of latencies. It adds the sides under c.Load, a row for
// each statistic, and the distributions of the plotted metrics.
func (c *Comparison) evaluate(sides []Side, statistics []Statistic, plotted []result.Metric) {
	for _, s := range sides {
		c.Sides = append(c.Sides, s.under(c.Load))
	}
	for _, statistic := range statistics {
		c.Rows = append(c.Rows, c.newRow(statistic))
	}
	for _, s := range c.Sides {
		if slices.ContainsFunc(s.runs, logMissing) {
			return // distributions from only some of the runs would be misleading
		}
	}
	for _, m := range plotted {
		c.Distributions = append(c.Distributions, c.newDistribution(m))
	}
}

func (c *Comparison) newDistribution(m result.Metric) Distribution {
	d := Distribution{Metric: m}
	for _, s := range c.Sides {
		var runs []*hist.Dist
		for _, run := range s.runs {
			runs = append(runs, run.Merged(stepAt(run, c.Load), m))
		}
		d.Sides = append(d.Sides, newLatency(runs))
	}
	return d
}

func logMissing(run *result.Run) bool { return run.LogMissing }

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

// responseTimes lists the metrics that start at a due time, and so include the generator's
// lateness.
var responseTimes = []result.Metric{
	result.Append, result.AppendDeleting, result.AppendOther, result.EndToEnd, result.Lookup, result.LookupDeleting,
}

func (c *Comparison) newRow(statistic Statistic) LatencyRow {
	row := LatencyRow{Statistic: statistic}
	for i, side := range c.Sides {
		cell := side.newCell(c.Load, statistic)
		if i > 0 {
			cell.Ratio, cell.Verdict = c.compareLatency(side, statistic)
		}
		row.Cells = append(row.Cells, cell)
	}
	return row
}

// newCell returns the value of a statistic under a load, without a ratio or verdict.
func (s Side) newCell(load result.Load, statistic Statistic) Cell {
	samples, count := s.samples(load, statistic)
	if count == 0 {
		return Cell{Unmeasured: s.unmeasured(statistic.Metric), Unsupported: !s.Supports(statistic.Metric)}
	}
	cell := Cell{Count: count, Value: median(samples)}
	lateness, _ := s.samples(load, Statistic{result.Lateness, statistic.Percentile})
	if slices.Contains(responseTimes, statistic.Metric) && 2*median(lateness) > cell.Value {
		cell.Lateness = median(lateness)
	}
	return cell
}

// compareLatency divides a statistic of a side by that of the baseline. The results are nil and
// empty if no runs can be compared.
func (c *Comparison) compareLatency(side Side, statistic Statistic) (*Ratio, Verdict) {
	baseline := c.Sides[0]
	baselineSamples, baselineCount := baseline.samples(c.Load, statistic)
	samples, count := side.samples(c.Load, statistic)
	if count == 0 || baselineCount == 0 {
		return nil, ""
	}
	var ratio *Ratio
	if c.Paired {
		ratio = pairByBlock(baselineSamples, samples)
	} else {
		ratio = unpairedRatio(baselineSamples, samples, baseline.resolution.Coarser(side.resolution))
	}
	switch {
	case ratio == nil:
		return nil, ""
	case side.incomplete || baseline.incomplete:
		return ratio, NoVerdict
	case min(count, baselineCount) < statistic.MinValues():
		return ratio, TooFewValues
	}
	return ratio, ratio.verdict(Worse, Better)
}

// pairByBlock divides b by a. It returns nil if no block has both.
func pairByBlock(a, b []sample) *Ratio {
	var divisors, dividends []span
	for _, s := range b {
		i := slices.IndexFunc(a, func(other sample) bool { return other.block == s.block })
		if i >= 0 {
			divisors = append(divisors, span{a[i].ns, a[i].ns})
			dividends = append(dividends, span{s.ns, s.ns})
		}
	}
	return pairedRatio(divisors, dividends)
}

// unpairedRatio divides b by a, and widens the interval by the resolution of their histograms. The
// ratio is Unknown if any value is 0 or beyond the range of the histograms.
func unpairedRatio(a, b []sample, resolution hist.Resolution) *Ratio {
	n := min(len(a), len(b))
	var logs [2][]float64
	rounding := 1.0
	for side, samples := range [][]sample{a, b} {
		for _, s := range samples {
			if s.ns == 0 || s.ns > hist.HighestNs {
				return &Ratio{Value: 1, Bound: Unknown, High: math.Inf(1), N: n}
			}
			logs[side] = append(logs[side], math.Log(s.ns))
			rounding = max(rounding, 1+resolution.At(s.ns))
		}
	}
	e := stat.RankSum(logs[0], logs[1], Confidence)
	r := newRatio(e, e, n)
	r.Low /= rounding
	r.High *= rounding
	return r
}
