package compare

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"commitlab/bench/result"
	"commitlab/bench/result/hist"
)

// A percentile near the boundary of two humps jumps from one to the other when a few operations more
// are slow. This file compares such a latency by its parts: how many were slow, and how long each kind took.

// A Part restricts a [Statistic] to some humps of its metric. The zero value is the whole metric.
type Part struct {
	// Name is "fast" or "slow" for the first two humps, and "slowest" for the last of more.
	Name string
	// Over is the latency above which the part begins. It is 0 for the first part, and if the sides are split
	// at different latencies.
	Over time.Duration
	// Share says that the statistic is the share of the operations in this part and all slower ones.
	// Otherwise it is the part's median.
	Share bool
	// Tail says that the part is compared only because a high percentile lies in it for some sides.
	Tail bool
}

// IsPart reports whether s is the share or the median of a Part.
func (s Statistic) IsPart() bool { return s.Part != Part{} }

// IsMinor reports whether p lies beyond the first two humps, which are usually the hits and the misses.
func (p Part) IsMinor() bool { return p.Name != "" && p.Name != "fast" && p.Name != "slow" }

// wholeShare is the Value of a share of 100 %.
const wholeShare = 1e9

// Share returns the value of a cell in a row of shares, from 0 to 1.
func (c Cell) Share() float64 { return float64(c.Value) / wholeShare }

// A measurement holds the samples of a Part on one side, and the number of values behind them.
type measurement struct {
	samples []sample
	count   int64
	split   time.Duration // of a share
}

// SplitOf returns the latency above which a share counts the operations of a side.
func (c *Comparison) SplitOf(side int, share Statistic) time.Duration {
	return c.Sides[side].parts[share].split
}

// IsReplacedByParts reports whether no side is compared in this row, because rows for its parts follow.
func (r LatencyRow) IsReplacedByParts() bool { return r.replaced }

// A hump must have mainShare of a side's operations to be compared for its own sake. If there is no such
// second hump, leastShare is enough.
const (
	mainShare  = 0.05
	leastShare = 0.01
)

// A partition adds the parts of one metric to a comparison.
type partition struct {
	*Comparison
	metric result.Metric
	shapes []shape
	splits []split // all that were found
	used   []split // those that have a row
}

// compareParts adds rows for the parts of each latency that needs them.
func (c *Comparison) compareParts() {
	var metrics []result.Metric
	for _, row := range c.Rows {
		if !row.IsCost() {
			metrics = result.AppendNew(metrics, row.Metric)
		}
	}
	for _, m := range metrics {
		p := partition{Comparison: c, metric: m, shapes: c.shapes(m)}
		p.splits = findSplits(p.shapes)
		p.replaceMedian()
		p.guardPercentiles()
	}
}

// replaceMedian compares the main humps in place of the p50, if there are several.
func (p *partition) replaceMedian() {
	p50 := Statistic{Metric: p.metric, Percentile: 50}
	i := slices.IndexFunc(p.Rows, func(row LatencyRow) bool { return row.Statistic == p50 })
	if i < 0 {
		return
	}
	splits := p.mainSplits(p.Rows[i])
	if len(splits) == 0 {
		return
	}
	p.Rows[i].replaced = true
	for side := range p.Rows[i].Cells {
		p.Rows[i].Cells[side].deferToParts()
	}
	limits := slices.Concat([]split{p.everywhere(firstPoint)}, splits, []split{p.everywhere(lastPoint)})
	var shares, medians []LatencyRow
	for n, from := range limits[:len(limits)-1] {
		part := Part{Name: partName(n, len(splits)+1), Over: from.common()}
		if n > 0 {
			shares = append(shares, p.shareRow(part, from))
		}
		medians = append(medians, p.medianRow(part, from, limits[n+1]))
	}
	p.Rows = slices.Insert(p.Rows, i+1, slices.Concat(shares, medians)...)
}

// mainSplits returns the splits that the medians of the sides straddle. Lookups and the files of other tools
// are also split between large humps, since their share of misses can change much while no percentile moves.
func (p *partition) mainSplits(medians LatencyRow) []split {
	always := p.metric == result.LookupService || p.metric == tagMetric
	main := filter(p.splits, func(s split) bool {
		return always && p.smallerShare(s) >= mainShare || len(p.straddling(medians, s)) > 0
	})
	if len(main) > 0 || !always || len(p.splits) == 0 {
		return main
	}
	largest := slices.MaxFunc(p.splits, func(a, b split) int { return cmp.Compare(p.smallerShare(a), p.smallerShare(b)) })
	return filter([]split{largest}, func(s split) bool { return p.smallerShare(s) >= leastShare })
}

// smallerShare returns the share of the operations below or above a split, whichever is less. It is the
// largest such share of the sides that have a valley there.
func (p *partition) smallerShare(s split) (largest float64) {
	for side, shape := range p.shapes {
		if slices.ContainsFunc(shape.valleys, func(v hist.Valley) bool { return v.Contains(s[side]) }) {
			share := shape.shareOver(s[side])
			largest = max(largest, min(share, 1-share))
		}
	}
	return largest
}

// guardPercentiles withdraws each verdict whose two values lie in different humps. It compares the share
// above their split instead, and the median of those operations.
func (p *partition) guardPercentiles() {
	for i := 0; i < len(p.Rows); i++ {
		row := p.Rows[i]
		if row.Metric != p.metric || row.Share || row.IsMax() || row.replaced {
			continue
		}
		for _, s := range slices.Backward(p.splits) {
			sides := p.straddling(row, s)
			for _, side := range sides {
				row.Cells[side].deferToParts()
			}
			if len(sides) > 0 && !slices.ContainsFunc(p.used, s.crosses) { // only an equal split crosses s
				part := Part{Name: "tail", Over: s.common(), Tail: true}
				p.Rows = slices.Insert(p.Rows, i+1, p.shareRow(part, s), p.medianRow(part, s, p.everywhere(lastPoint)))
			}
		}
	}
}

// straddling returns the sides whose value in a row lies in a hump on one side of a split, while that of
// the baseline lies in a hump on the other.
func (p *partition) straddling(row LatencyRow, s split) (sides []int) {
	isSlow := func(side int) bool { return int64(row.Cells[side].Value) > limitNs(s[side]) }
	isInHump := func(side int) bool {
		if isSlow(side) {
			return p.shapes[side].hasPeakIn(s[side], lastPoint)
		}
		return p.shapes[side].hasPeakIn(firstPoint, s[side])
	}
	for side, cell := range row.Cells {
		if cell.Ratio != nil && isSlow(side) != isSlow(0) && isInHump(side) && isInHump(0) {
			sides = append(sides, side)
		}
	}
	return sides
}

func (c *Cell) deferToParts() {
	if c.Ratio != nil && c.Verdict != NoVerdict {
		c.Verdict = ByParts
	}
}

// shareRow compares the share of the operations above a split.
func (p *partition) shareRow(part Part, s split) LatencyRow {
	p.used = append(p.used, s)
	part.Share = true
	return p.newPartRow(Statistic{Metric: p.metric, Part: part}, func(side int) (m measurement) {
		m.split = time.Duration(limitNs(s[side]))
		for i, share := range p.shapes[side].sharesOver(s[side]) {
			run := p.shapes[side].runs[i]
			m.samples, m.count = append(m.samples, sample{run.block, share * wholeShare}), m.count+run.Count()
		}
		return m
	})
}

// medianRow compares the median of the operations between two splits. A side has no value if it has only
// a few stragglers of another hump there.
func (p *partition) medianRow(part Part, from, to split) LatencyRow {
	return p.newPartRow(Statistic{Metric: p.metric, Percentile: 50, Part: part}, func(side int) (m measurement) {
		var all int64
		for _, run := range p.shapes[side].runs {
			all += run.Count()
			if count, ns := run.Between(limitNs(from[side]), limitNs(to[side])); count > 0 {
				m.samples, m.count = append(m.samples, sample{run.block, float64(ns)}), m.count+count
			}
		}
		if float64(m.count) < mainShare*float64(all) && !p.shapes[side].hasPeakIn(from[side], to[side]) {
			return measurement{}
		}
		return m
	})
}

func (p *partition) newPartRow(statistic Statistic, measure func(side int) measurement) LatencyRow {
	for side := range p.Sides {
		p.Sides[side].parts[statistic] = measure(side)
	}
	return p.newRow(statistic)
}

func (p *partition) everywhere(point int) split { return slices.Repeat(split{point}, len(p.Sides)) }

// common returns the latency at which all sides are split, or 0 if there is none.
func (s split) common() time.Duration {
	if slices.Min(s) != slices.Max(s) {
		return 0
	}
	return time.Duration(max(limitNs(s[0]), 0))
}

func partName(index, parts int) string {
	switch {
	case index == 0:
		return "fast"
	case index == 1:
		return "slow"
	case index == parts-1:
		return "slowest"
	case index == 2:
		return "slower"
	}
	return fmt.Sprint("slower-", index-1)
}

// comparableSamples is like Side.samples, but no share is 0, which would give no ratio. It counts as half an
// operation of the side that has the fewest, so that two sides without slow operations are equal.
func (c *Comparison) comparableSamples(side Side, statistic Statistic) (samples []sample, operations int64) {
	samples, operations = side.samples(c.Load, statistic)
	if !statistic.Share {
		return samples, operations
	}
	least := 0.0
	for _, s := range c.Sides {
		if m := s.parts[statistic]; m.count > 0 {
			least = max(least, wholeShare/2*float64(len(m.samples))/float64(m.count))
		}
	}
	samples = slices.Clone(samples)
	for i := range samples {
		samples[i].ns = max(samples[i].ns, least)
	}
	return samples, operations
}

// resolutionOf returns how finely a statistic is known on a side and on the baseline.
func (c *Comparison) resolutionOf(side Side, statistic Statistic) hist.Resolution {
	baseline := c.Sides[0]
	switch {
	case !statistic.Share:
		return baseline.resolution.Coarser(side.resolution)
	case baseline.interpolated || side.interpolated:
		return hist.Resolution{Relative: 0.2} // HdrHistogram's tables have five lines for each halving of the share
	}
	return hist.Resolution{}
}

// RunCell returns the value of a statistic in one run of a study's configuration.
func (c *Comparison) RunCell(run *result.Run, statistic Statistic) Cell {
	if !statistic.IsPart() {
		return statistic.CellOf(&run.Steps[0])
	}
	for _, side := range c.Sides {
		m := side.parts[statistic]
		i := slices.IndexFunc(m.samples, func(s sample) bool { return s.block == run.Block })
		if i >= 0 && slices.Contains(side.runs, run) {
			return Cell{Count: m.count, Value: time.Duration(m.samples[i].ns)}
		}
	}
	return Cell{}
}

// hasSplitBetween reports whether a share is compared at a split that divides two latencies of a side.
func (c *Comparison) hasSplitBetween(side int, m result.Metric, a, b float64) bool {
	return slices.ContainsFunc(c.Rows, func(row LatencyRow) bool {
		split := float64(c.SplitOf(side, row.Statistic))
		return row.Metric == m && row.Share && min(a, b) <= split && split < max(a, b)
	})
}
