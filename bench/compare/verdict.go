package compare

import (
	"slices"
	"time"

	"commitlab/bench/compare/internal/stat"
	"commitlab/bench/result/hist"
)

// A Verdict says how a configuration compares with the baseline.
type Verdict string

const (
	Better       Verdict = "better"
	Worse        Verdict = "worse"
	Same         Verdict = "the same"
	Unconfirmed  Verdict = "unconfirmed" // there seems to be a difference, but it may be chance
	Inconclusive Verdict = "inconclusive"
	TooFewRuns   Verdict = "too few runs"   // fewer than stat.MinRuns, so there is no verdict
	TooFewValues Verdict = "too few values" // fewer than Statistic.MinValues, so there is none either
	NoVerdict    Verdict = "no verdict"     // a side ran without the technique that defines it
	UnequalSpeed Verdict = "unequal speed"  // of the machine in separate studies, so there is none
	LessWork     Verdict = "less work"      // the side looks faster, but has a Deficit
	MoreWork     Verdict = "more work"      // the side used more CPU time, but reached a higher rate
	ByParts      Verdict = "by parts"       // the latency has several humps, which other rows compare
	NotCompared  Verdict = "not compared"   // the values are 0, out of range, too coarse or of unlike reads
)

// Decided reports whether v is a conclusion, and not a reason why there is none.
func (v Verdict) Decided() bool {
	return v.Clear() || v == Unconfirmed || v == Same || v == Inconclusive
}

// Clear reports whether v is an established difference.
func (v Verdict) Clear() bool { return v == Better || v == Worse }

const (
	leastDifference = 0.05 // a smaller difference is neither better nor worse
	sameTolerance   = 0.10
	largeFactor     = 1.5 // an estimate of this size is worth a mention, however noisy it is
)

// verdict draws the conclusion from a ratio. The caller says what a ratio above or below 1 means:
// above 1 is Better for a rate, but Worse for a latency.
//
// Either verdict needs a confidence interval that lies beyond leastDifference, and is provisional
// until confirm has seen the whole answer. Same needs the whole interval to be close to 1.
func (r Ratio) verdict(ifAbove, ifBelow Verdict) Verdict {
	// A bound proves only one direction: "at least 1.2" is above 1, but "at most 1.2" may not be.
	above := r.Value > 1+leastDifference && (r.Bound == Exact || r.Bound == AtLeast)
	below := r.Value < 1/(1+leastDifference) && (r.Bound == Exact || r.Bound == Below)
	switch {
	case r.SampleCount < stat.MinRuns:
		return TooFewRuns
	case above && r.Low > 1+leastDifference:
		return ifAbove
	case below && r.High < 1/(1+leastDifference):
		return ifBelow
	case r.Low >= 1-sameTolerance && r.High <= 1+sameTolerance:
		return Same
	case above && r.Low > 1, below && r.High < 1, (above || below) && r.isLarge():
		return Unconfirmed
	}
	return Inconclusive
}

// isLarge reports whether the estimate differs from 1 by largeFactor or more.
func (r Ratio) isLarge() bool { return max(r.Value, 1/r.Value) >= largeFactor }

// useQuotient replaces the estimate from the single runs with the quotient of the two medians that
// a report shows, and returns the verdict that both support. If the runs differ clearly but the
// medians do not, it keeps the estimate of the runs, which is then Unconfirmed.
func (r *Ratio) useQuotient(quotient float64, ofRuns Verdict) Verdict {
	agrees := r.Value > 1 && quotient > 1+leastDifference || r.Value < 1 && quotient < 1/(1+leastDifference)
	if ofRuns.Clear() && !agrees {
		return Unconfirmed
	}
	r.Value, r.Bound = quotient, Exact
	switch {
	case ofRuns == Unconfirmed && !agrees:
		return Inconclusive
	case ofRuns == Inconclusive && agrees && r.isLarge():
		return Unconfirmed
	}
	return ofRuns
}

// compareLatency divides a statistic of a side by that of the baseline. The results are nil and
// empty if no runs can be compared.
func (c *Comparison) compareLatency(side Side, statistic Statistic) (*Ratio, Verdict) {
	baseline := c.Sides[0]
	baselineSamples, baselineCount := c.comparableSamples(baseline, statistic)
	samples, count := c.comparableSamples(side, statistic)
	if count == 0 || baselineCount == 0 {
		return nil, ""
	}
	var ratio *Ratio
	if c.Paired {
		ratio = ratioByBlock(baselineSamples, samples)
	} else {
		ratio = unpairedRatio(baselineSamples, samples, c.resolutionOf(side, statistic))
	}
	if ratio == nil { // the sides share no block
		return nil, ""
	}
	verdict := ratio.verdict(Worse, Better) // a ratio above 1 is worse
	a, b := median(baselineSamples), median(samples)
	if a > 0 && b > 0 && ratio.Bound != Unknown && (c.Paired || max(a, b) <= hist.HighestNs) {
		verdict = ratio.useQuotient(float64(b)/float64(a), verdict)
	}
	switch {
	case side.missingTechnique || baseline.missingTechnique:
		return ratio, NoVerdict
	case c.ByTag() && ratio.Bound == Unknown:
		return ratio, NotCompared
	case min(count, baselineCount) < statistic.MinValues():
		verdict = TooFewValues
	}
	if !statistic.Share && c.OneStepApart(side, a, b) {
		ratio.Value, ratio.Bound = 1, Unknown // the interval still holds
		if verdict != TooFewValues {
			verdict = NotCompared
		}
	}
	return ratio, verdict
}

// OneStepApart reports whether rounding alone can explain the difference between a value of the baseline
// and one of a side. In whole milliseconds, 1.48 and 1.52 become 1 and 2.
func (c *Comparison) OneStepApart(side Side, a, b time.Duration) bool {
	step := c.Sides[0].resolution.Coarser(side.resolution).SmallestNs
	low, high := float64(min(a, b)), float64(max(a, b))
	return c.ByTag() && high > low*(1+leastDifference) && high-low <= step+2*hist.Rounding*high
}

// compareRates divides the highest rate of r by that of another row, block by block, and stores the
// outcome in shown and verdict. It leaves them alone if the rows share no block.
//
// If either configuration missed the objective even at its lowest rate, there is a verdict but no
// ratio. The ratio would only show at which rate the search gave up.
func (t *Table) compareRates(r, other *Row, shown **Ratio, verdict *Verdict) {
	var otherRates, ownRates []span
	for _, run := range r.Runs {
		i := slices.IndexFunc(other.Runs, func(o RunRate) bool { return o.Block == run.Block })
		if i >= 0 {
			otherRates = append(otherRates, other.Runs[i].rateRange)
			ownRates = append(ownRates, run.rateRange)
		}
	}
	ratio := pairedRatio(otherRates, ownRates)
	if ratio == nil {
		return
	}
	*verdict = ratio.verdict(Better, Worse) // a ratio above 1 is better
	if a, b := other.HighestRate, r.HighestRate; a.Bound == Exact && b.Bound == Exact && ratio.Bound == Exact {
		*verdict = ratio.useQuotient(b.Value/a.Value, *verdict)
	}
	if r.missingTechnique || other.missingTechnique {
		*verdict = NoVerdict
	}
	if r.HighestRate.Bound != Below && other.HighestRate.Bound != Below {
		*shown = ratio
	}
	t.rateClaims = append(t.rateClaims, claim{ratio, verdict})
}
