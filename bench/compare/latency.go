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
var Statistics = []Statistic{{result.Append, 99}, {result.AppendService, 99.9}, {result.Dispatch, 99}, {result.Lookup, 99}, {result.Destroy, 50}}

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

// Needs returns how many values an estimate needs. That is enough for about four above the
// percentile: 440 for p99 and 4,400 for p99.9. A median needs six, the fewest that give it a 95 %
// interval, so one deletion in each of six blocks is enough.
func (s Statistic) Needs() int64 {
	if s.Percentile == 50 {
		return 6
	}
	if s.Percentile >= 100 {
		return 1
	}
	return int64(math.Ceil(439.99 / (100 - s.Percentile)))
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
	// Workload, Disk and MemoryBytes describe the runs of a study. MemoryBytes is their lowest memory
	// limit, or 0 if any had none. All three are zero if the sides come from several sources.
	Workload    result.Workload
	Disk        result.Disk
	MemoryBytes int64
	// Paired says that the ratios compare runs of the same block. Otherwise they include the drift of
	// the machine between the sides.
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

// Lacks reports whether the store has declared that it does not have the operation of a metric.
func (s Side) Lacks(m result.Metric) bool {
	return slices.ContainsFunc(s.runs, func(run *result.Run) bool { return run.Store.Lacks(m) })
}

// A LatencyRow has one cell for each side.
type LatencyRow struct {
	Statistic
	Cells []Cell
}

// A Cell is the value of a statistic on one side.
type Cell struct {
	// Count is the number of values in all runs together. If it is 0, only the two reasons may be set.
	Count       int64
	Unmeasured  bool          // the metric cannot be observed from outside this store
	Unsupported bool          // the store does not have the operation
	Value       time.Duration // median of the runs
	// Lateness is the same percentile of the generator's own delay, if that is more than half of a
	// response time, and otherwise 0.
	Lateness time.Duration
	// Ratio divides the value by that of the baseline, so below 1 is faster. Ratio and Verdict are nil
	// and empty for the baseline, and if no runs can be compared.
	Ratio   *Ratio
	Verdict Verdict
}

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
	sides = slices.DeleteFunc(slices.Clone(sides), func(s Side) bool { return len(s.runs) == 0 })
	var loads []result.Load
	for _, side := range sides[:min(len(sides), 1)] {
		for _, run := range side.runs {
			for _, s := range run.Steps {
				loads = append(loads, s.Load)
			}
		}
	}
	slices.SortStableFunc(loads, func(a, b result.Load) int {
		return cmp.Or(cmp.Compare(a.Offered, b.Offered), cmp.Compare(a.CatchUpOffered, b.CatchUpOffered))
	})
	for _, l := range slices.Compact(loads) {
		reached, sustained := true, true
		for _, side := range sides {
			reached = reached && slices.ContainsFunc(side.runs, func(run *result.Run) bool { return stepAt(run, l) >= 0 })
			sustained = sustained && side.sustained(l)
		}
		if sustained || reached && !ok {
			load, ok = l, true
		}
	}
	return load, ok
}

// sustained reports whether most runs met the objective under a load, and failed no hold at or
// below its rate.
func (s Side) sustained(load result.Load) bool {
	n := 0
	for _, run := range s.runs {
		refutes := func(s result.Step) bool { return s.Hold && !s.Met && s.Offered <= load.Offered }
		if i := stepAt(run, load); i >= 0 && run.Steps[i].Met && !slices.ContainsFunc(run.Steps, refutes) {
			n++
		}
	}
	return 2*n > len(s.runs)
}

// compareLatencies is the lab's only comparison of latencies. It evaluates statistics under a load,
// and merges the distributions of the plotted metrics.
func compareLatencies(sides []Side, load result.Load, paired bool, statistics []Statistic, plotted []result.Metric) *Comparison {
	c := &Comparison{Load: load, Paired: paired}
	for _, s := range sides {
		s.runs = slices.DeleteFunc(slices.Clone(s.runs), func(run *result.Run) bool { return stepAt(run, load) < 0 })
		var achieved []float64
		for _, run := range s.runs {
			step := &run.Steps[stepAt(run, load)]
			if step.Met {
				s.Met++
			}
			s.Missed, achieved = append(s.Missed, step.Missed...), append(achieved, step.Achieved)
		}
		if s.Runs = len(s.runs); s.Runs > 0 {
			s.Missed, s.Achieved = byFrequency(s.Missed), stat.Median(achieved)
		}
		s.LongestAppend = s.longest(load, result.Append).Length
		s.Stalls = s.hiddenStalls(load)
		s.Counters = s.counters(load)
		c.Sides = append(c.Sides, s)
	}
	for _, statistic := range statistics {
		c.Rows = append(c.Rows, c.newRow(statistic))
	}
	// Distributions that were merged from only some of the runs would be misleading.
	if slices.ContainsFunc(c.Sides, func(s Side) bool { return slices.ContainsFunc(s.runs, logMissing) }) {
		return c
	}
	for _, m := range plotted {
		d := Distribution{Metric: m}
		for _, s := range c.Sides {
			var runs []*hist.Dist
			for _, run := range s.runs {
				runs = append(runs, run.Merged(stepAt(run, load), m))
			}
			d.Sides = append(d.Sides, newLatency(runs))
		}
		c.Distributions = append(c.Distributions, d)
	}
	return c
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
		if l := run.Steps[stepAt(run, load)].Latency[statistic.Metric]; l.Count > 0 {
			samples, count = append(samples, sample{run.Block, float64(l.At(statistic.Percentile))}), count+l.Count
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

// responseTimes lists the metrics that start at a due time, and so include the generator's lateness.
var responseTimes = []result.Metric{
	result.Append, result.AppendDeleting, result.AppendOther, result.EndToEnd, result.Lookup, result.LookupDeleting,
}

func (c *Comparison) newRow(statistic Statistic) LatencyRow {
	row := LatencyRow{Statistic: statistic}
	baseline, baselineCount := c.Sides[0].samples(c.Load, statistic)
	for i, side := range c.Sides {
		samples, count := side.samples(c.Load, statistic)
		cell := Cell{Count: count, Value: median(samples), Unmeasured: count == 0 && slices.ContainsFunc(side.runs, func(run *result.Run) bool {
			return slices.Contains(run.Store.Unmeasured, statistic.Metric)
		})}
		cell.Unsupported = count == 0 && side.Lacks(statistic.Metric)
		late, _ := side.samples(c.Load, Statistic{result.Lateness, statistic.Percentile})
		if count > 0 && slices.Contains(responseTimes, statistic.Metric) && 2*median(late) > cell.Value {
			cell.Lateness = median(late)
		}
		switch {
		case i == 0 || count == 0 || baselineCount == 0:
		case c.Paired:
			cell.Ratio = pairByBlock(baseline, samples)
		default:
			cell.Ratio = unpairedRatio(baseline, samples, c.Sides[0].resolution.Coarser(side.resolution))
		}
		if cell.Ratio != nil {
			if cell.Verdict = cell.Ratio.verdict(Worse, Better); min(count, baselineCount) < statistic.Needs() {
				cell.Verdict = TooFewValues
			}
			if side.incomplete || c.Sides[0].incomplete {
				cell.Verdict = NoVerdict
			}
		}
		row.Cells = append(row.Cells, cell)
	}
	return row
}

// pairByBlock divides b by a. It returns nil if no block has both.
func pairByBlock(a, b []sample) *Ratio {
	var as, bs []span
	for _, y := range b {
		if i := slices.IndexFunc(a, func(x sample) bool { return x.block == y.block }); i >= 0 {
			as, bs = append(as, span{a[i].ns, a[i].ns}), append(bs, span{y.ns, y.ns})
		}
	}
	return pairedRatio(as, bs)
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
	r.Low, r.High = r.Low/rounding, r.High*rounding
	return r
}
