package compare

import (
	"math"
	"slices"

	"commitlab/bench/compare/internal/stat"
	"commitlab/bench/result"
	"commitlab/bench/result/hist"
)

// A CurvePoint is one percentile of a metric in the runs of a side.
type CurvePoint struct {
	Percentile float64 // 100 for the maximum
	// OneIn is the n for which one in n operations took longer, so 100 for the p99. For the maximum,
	// it is the number of operations in all runs.
	OneIn           float64
	Value           float64 // in nanoseconds
	Lowest, Highest float64 // of the runs
	TooFewValues    bool
}

// Curve returns the latency of a side by percentile, from the p50 to the maximum of all runs. Like
// a [Cell], each percentile is the median of the runs. If a run has no latency log, the curve has
// only the percentiles of a [result.Summary]. It is empty if the metric has no values.
func (c *Comparison) Curve(side int, m result.Metric) (curve []CurvePoint) {
	s := c.Sides[side]
	hasLogs := true
	var runs []func(percentile float64) (ns int64)
	var count int64
	for _, run := range s.runs {
		step := stepIndex(run, c.Load)
		summary := run.Steps[step].Latency[m]
		count += summary.Count
		if values := run.MergedDist(step, m); values.Count() > 0 {
			runs = append(runs, values.AscendingPercentiles())
		} else if summary.Count > 0 {
			hasLogs = false
			runs = append(runs, func(p float64) int64 { return int64(summary.Percentile(p)) })
		}
	}
	if len(runs) == 0 {
		return nil
	}
	add := func(percentile, oneIn float64) {
		if s.Lacks(percentile) {
			return
		}
		var ns []float64
		for _, latencyAt := range runs {
			ns = append(ns, float64(latencyAt(percentile)))
		}
		curve = append(curve, CurvePoint{
			Percentile: percentile, OneIn: oneIn,
			Value: stat.Median(ns), Lowest: slices.Min(ns), Highest: slices.Max(ns),
			TooFewValues: count < Statistic{Percentile: percentile}.MinValues(),
		})
	}
	add(50, 2)
	perRun := float64(count) / float64(len(runs))
	for tenths := 4.0; math.Pow(10, tenths/10) < perRun; tenths++ { // ten points per decade
		oneIn := math.Pow(10, tenths/10)
		if p := 100 - 100/oneIn; hasLogs || p == 99 || p == 99.9 {
			add(p, oneIn)
		}
	}
	add(100, max(float64(count), 2))
	last := &curve[len(curve)-1]
	last.Value = last.Highest
	return curve
}

// Distribution returns the values of a metric in all runs of a side together. It is empty if the
// runs have no latency logs.
func (c *Comparison) Distribution(side int, m result.Metric) *hist.Dist {
	sum := new(hist.Dist)
	for _, run := range c.Sides[side].runs {
		sum.Add(run.MergedDist(stepIndex(run, c.Load), m))
	}
	return sum
}

// Values returns every value of a metric in the runs of a side, in nanoseconds. ok is false if there
// are more than limit, or if a run does not have the single values.
func (c *Comparison) Values(side int, m result.Metric, limit int64) (values []float64, ok bool) {
	if c.Sides[side].interpolated {
		return nil, false
	}
	for _, run := range c.Sides[side].runs {
		step := stepIndex(run, c.Load)
		summary := run.Steps[step].Latency[m]
		if int64(len(values))+summary.Count > limit {
			return nil, false
		}
		switch dist := run.MergedDist(step, m); summary.Count {
		case 1:
			values = append(values, float64(summary.Max))
		case dist.Count():
			for rank := range summary.Count {
				ns, _ := dist.Percentile(100 * float64(rank+1) / float64(summary.Count))
				values = append(values, float64(ns))
			}
		default:
			return nil, false
		}
	}
	return values, true
}
