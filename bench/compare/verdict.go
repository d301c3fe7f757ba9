package compare

import (
	"slices"

	"commitlab/bench/compare/stat"
)

// A Verdict says how a configuration compares with the baseline.
type Verdict string

const (
	Better       Verdict = "better"
	Worse        Verdict = "worse"
	Same         Verdict = "the same"
	Inconclusive Verdict = "inconclusive"
	TooFewRuns   Verdict = "too few runs"   // fewer than stat.MinRuns, so there is no verdict
	TooFewValues Verdict = "too few values" // fewer than Statistic.MinValues, so there is none either
	NoVerdict    Verdict = "no verdict"     // a side ran without the technique that defines it
)

const (
	leastDifference = 0.05 // a smaller difference is neither better nor worse
	sameWithin      = 0.10
)

// verdict is the lab's only rule for conclusions. above is the verdict for a ratio above 1, and
// below that for a ratio below 1.
func (r Ratio) verdict(above, below Verdict) Verdict {
	atLeastValue := r.Bound == Exact || r.Bound == AtLeast
	atMostValue := r.Bound == Exact || r.Bound == Below
	switch {
	case r.N < stat.MinRuns:
		return TooFewRuns
	case r.Low > 1 && r.Value > 1+leastDifference && atLeastValue:
		return above
	case r.High < 1 && r.Value < 1-leastDifference && atMostValue:
		return below
	case r.Low >= 1-sameWithin && r.High <= 1+sameWithin:
		return Same
	}
	return Inconclusive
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

// compareRates divides the highest rate of r by that of another row. The results are nil and empty
// if no block has both. If either held no rate there is only a verdict, because the ratio would
// just tell how far that search had descended.
func (r *Row) compareRates(other *Row) (*Ratio, Verdict) {
	var others, own []span
	for _, run := range r.Runs {
		i := slices.IndexFunc(other.Runs, func(o RunRate) bool { return o.Block == run.Block })
		if i >= 0 {
			others = append(others, other.Runs[i].span)
			own = append(own, run.span)
		}
	}
	ratio := pairedRatio(others, own)
	if ratio == nil {
		return nil, ""
	}
	verdict := ratio.verdict(Better, Worse)
	if r.incomplete || other.incomplete {
		verdict = NoVerdict
	}
	if r.Highest.Bound == Below || other.Highest.Bound == Below {
		return nil, verdict
	}
	return ratio, verdict
}
