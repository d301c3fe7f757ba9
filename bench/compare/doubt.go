package compare

import (
	"slices"
	"time"

	"commitlab/bench/compare/internal/stat"
	"commitlab/bench/result"
	"commitlab/bench/result/hist"
)

// A Doubt is evidence that the verdicts of a side do not tell the whole story. A conclusion must
// then not say that there is no difference.
type Doubt struct {
	Kind DoubtKind
	Side int // index in Comparison.Sides
	Statistic
	// From and To are the values of the baseline and of the side. For RunsDisagree, they are those of
	// the side's fastest and slowest run.
	From, To time.Duration

	stopsGate bool // otherwise a gate passes with a caveat
}

// A DoubtKind says what is in doubt.
type DoubtKind int

const (
	RunsDisagree DoubtKind = iota // the median of the runs describes only some of them
	MaxDiffers                    // by far more than any percentile
	BetweenRows                   // a percentile without a row is far slower or faster
	NoRatio                       // the values are 0, out of range, or not in the file
)

// These are the factors from which there is a doubt. Equal systems rarely reach them. The far tail
// varies more than the rest, and so does a store under the lab's loads.
const (
	disagreeFactor     = 3
	tailDisagreeFactor = 10
	maxFactor          = 5
	betweenRowsFactor  = 2
)

// DoubtsAbout returns the doubts about the comparison of a side with the baseline.
func (c *Comparison) DoubtsAbout(side int) []Doubt {
	return filter(c.doubts, func(d Doubt) bool { return d.Side == side || d.Side == 0 })
}

// findDoubts fills in c.doubts.
func (c *Comparison) findDoubts() {
	for side := range c.Sides {
		c.checkAgreement(side)
		if side == 0 || c.Sides[0].RunCount == 0 || c.Sides[side].RunCount == 0 {
			continue
		}
		c.checkRatios(side)
		if c.ByTag() {
			c.checkMax(side, tagMetric)
			c.checkBetweenRows(side)
		}
		for _, stall := range c.Sides[side].Stalls {
			c.checkMax(side, stall.Metric)
		}
	}
}

// atLeastResolution returns ns, or the smallest value other than 0 that the side can record.
func (s Side) atLeastResolution(ns float64) float64 { return max(ns, s.resolution.SmallestNs, 1) }

// checkAgreement adds a doubt for the first row in which the runs of a side differ widely. It stops a
// gate if a log is that much slower than the baseline. In a result of the lab, such a run is known to
// have had the same load as the others, so it counts as a disturbed run.
func (c *Comparison) checkAgreement(side int) {
	s := c.Sides[side]
	for _, row := range c.Rows {
		ns := s.reliableValues(c.Load, row.Statistic)
		if len(ns) == 0 || row.IsMax() || row.replaced || row.Cells[side].unavailable() {
			continue
		}
		factor := float64(disagreeFactor)
		if row.Percentile > 99 || !c.ByTag() {
			factor = tailDisagreeFactor
		}
		fastest, slowest := slices.Min(ns), slices.Max(ns)
		if slowest < factor*s.atLeastResolution(fastest) {
			continue
		}
		slower := slowest >= factor*c.Sides[0].atLeastResolution(float64(row.Cells[0].Value))
		c.doubts = append(c.doubts, Doubt{
			Kind: RunsDisagree, Side: side, Statistic: row.Statistic,
			From: time.Duration(fastest), To: time.Duration(slowest), stopsGate: side > 0 && slower && c.ByTag(),
		})
		return
	}
}

// reliableValues returns a latency in each run that has enough values for it.
func (s Side) reliableValues(load result.Load, statistic Statistic) (ns []float64) {
	if statistic.Share || statistic.Tail {
		return nil
	}
	if statistic.IsPart() {
		return valuesOf(s.parts[statistic].samples)
	}
	for _, run := range s.runs {
		if summary := run.Steps[stepIndex(run, load)].Latency[statistic.Metric]; summary.Count >= statistic.MinValues() {
			ns = append(ns, float64(summary.Percentile(statistic.Percentile)))
		}
	}
	return ns
}

// checkRatios adds a doubt for each percentile that has values, but no ratio.
func (c *Comparison) checkRatios(side int) {
	for _, row := range c.Rows {
		baseline, cell := row.Cells[0], row.Cells[side]
		notInFile := c.ByTag() && (baseline.Unmeasured || cell.Unmeasured)
		bothAtOnce := !c.ByTag() && baseline.Value == 0 && cell.Value == 0
		if cell.Verdict == ByParts {
			continue
		}
		if notInFile || cell.Ratio != nil && cell.Ratio.Bound == Unknown && !bothAtOnce {
			c.doubts = append(c.doubts,
				Doubt{Kind: NoRatio, Side: side, Statistic: row.Statistic, From: baseline.Value, To: cell.Value})
		}
	}
}

// ratioRange returns the lowest and the highest ratio of a side in the rows of a metric. The range
// includes 1.
func (c *Comparison) ratioRange(side int, m result.Metric) (lowest, highest float64) {
	lowest, highest = 1, 1
	for _, row := range c.Rows {
		if r := row.Cells[side].Ratio; row.Metric == m && r != nil && !row.Share {
			lowest, highest = min(lowest, r.Value), max(highest, r.Value)
		}
	}
	return lowest, highest
}

// checkMax adds a doubt if the longest operations differ far more than the percentiles. Any machine
// has a hiccup now and then, so that stops a gate only if it is a stall, or if most runs have one.
func (c *Comparison) checkMax(side int, m result.Metric) {
	baseline, s := c.Sides[0], c.Sides[side]
	from, to := baseline.longestAt(c.Load, m).Length, s.longestAt(c.Load, m).Length
	usual := baseline.atLeastResolution(float64(from))
	ratio := s.atLeastResolution(float64(to)) / usual
	lowest, highest := c.ratioRange(side, m)
	larger := ratio >= maxFactor*highest && to > from
	if !larger && (ratio > lowest/maxFactor || to >= from) {
		return
	}
	maxima, _ := s.samples(c.Load, Statistic{Metric: m, Percentile: 100})
	inMostRuns := float64(median(maxima)) >= maxFactor*usual
	c.doubts = append(c.doubts, Doubt{
		Kind: MaxDiffers, Side: side, Statistic: Statistic{Metric: m, Percentile: 100}, From: from, To: to,
		stopsGate: larger && (inMostRuns || to >= minStall && c.ByTag()),
	})
}

// checkBetweenRows adds a doubt if a percentile between the p50 and the p99 differs far more than
// any row, in every run. That happens when more or fewer operations take a slow path that forms no hump.
func (c *Comparison) checkBetweenRows(side int) {
	lowest, highest := c.ratioRange(side, tagMetric)
	hasGain := false
	for _, percentile := range []float64{75, 90, 95} {
		baseline, other := c.percentileOfRuns(0, percentile), c.percentileOfRuns(side, percentile)
		if len(baseline) == 0 || len(other) == 0 ||
			c.hasSplitBetween(side, tagMetric, stat.Median(baseline), stat.Median(other)) {
			continue
		}
		add := func(from, to float64) {
			c.doubts = append(c.doubts, Doubt{
				Kind: BetweenRows, Side: side, Statistic: Statistic{Metric: tagMetric, Percentile: percentile},
				From: time.Duration(from), To: time.Duration(to), stopsGate: to > from,
			})
		}
		from, to := slices.Max(baseline), slices.Min(other)
		if to <= hist.HighestNs && to > betweenRowsFactor*highest*c.Sides[0].atLeastResolution(from) {
			add(from, to)
			return
		}
		from, to = slices.Min(baseline), slices.Max(other)
		if !hasGain && from <= hist.HighestNs && from*lowest > betweenRowsFactor*c.Sides[side].atLeastResolution(to) {
			add(from, to)
			hasGain = true // a loss may still follow
		}
	}
}

// percentileOfRuns returns a percentile of each log of a side that has enough values for it.
func (c *Comparison) percentileOfRuns(side int, percentile float64) (ns []float64) {
	for _, run := range c.Sides[side].runs {
		values := run.MergedDist(0, tagMetric)
		if values.Count() >= hist.MinValues(percentile) {
			value, _ := values.Percentile(percentile)
			ns = append(ns, float64(value))
		}
	}
	return ns
}
