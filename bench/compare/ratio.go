package compare

import (
	"encoding/json"
	"math"

	"commitlab/bench/compare/stat"
)

// Confidence is the level of every interval.
const Confidence = 0.95

// MinRuns is the number of runs of each side that a verdict needs.
const MinRuns = stat.MinRuns

// A Ratio estimates a value of one configuration divided by that of another.
type Ratio struct {
	// Value is the median of the paired ratios, or the Hodges–Lehmann estimate for unpaired runs.
	// If it rests on rates that are only bounds, it is a bound too: AtLeast, Below (read "at most")
	// or Unknown.
	Value float64
	Bound Bound
	// Low and High are the ends of the confidence interval. Low is 0 and High is +Inf where the
	// interval is open, as both are with fewer than stat.MinRuns runs.
	Low, High float64
	// N is the number of blocks, or for unpaired runs the number on the side that has fewer.
	N int
}

// MarshalJSON writes null for the numbers that are not known, since JSON has no infinity.
func (r Ratio) MarshalJSON() ([]byte, error) {
	type knownRatio struct {
		Value *float64 `json:"value"`
		Bound Bound    `json:"bound"`
		Low   *float64 `json:"low"`
		High  *float64 `json:"high"`
		N     int      `json:"n"`
	}
	known := knownRatio{Bound: r.Bound, N: r.N}
	if r.Bound != Unknown {
		known.Value = &r.Value
	}
	if r.Low > 0 {
		known.Low = &r.Low
	}
	if !math.IsInf(r.High, 1) {
		known.High = &r.High
	}
	return json.Marshal(known)
}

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

// A span is the range in which a measured value lies. Its ends may be 0 and +Inf.
type span struct{ low, high float64 }

// logRatio returns the range of ln(b/a). The lower end is never +Inf, and the upper never -Inf, so
// that medians of either are defined.
func logRatio(a, b span) (low, high float64) {
	low, high = math.Log(b.low/a.high), math.Log(b.high/a.low)
	if math.IsNaN(low) || math.IsInf(low, 1) {
		low = math.Inf(-1)
	}
	if math.IsNaN(high) || math.IsInf(high, -1) {
		high = math.Inf(1)
	}
	return low, high
}

// pairedRatio compares b[i] with a[i], which come from the same block. It returns nil if they are
// empty.
func pairedRatio(a, b []span) *Ratio {
	if len(a) == 0 {
		return nil
	}
	lows, highs := make([]float64, len(a)), make([]float64, len(a))
	for i := range a {
		lows[i], highs[i] = logRatio(a[i], b[i])
	}
	return newRatio(stat.Sign(lows, Confidence), stat.Sign(highs, Confidence), len(a))
}

// newRatio combines the estimates from the lower and from the upper ends of n log ratios. Both
// estimators are monotonic, so the true values would give a result between the two.
func newRatio(lower, upper stat.Estimate, n int) *Ratio {
	r := &Ratio{Value: 1, Bound: Unknown, Low: math.Exp(lower.Low), High: math.Exp(upper.High), N: n}
	hasLower := !math.IsInf(lower.Center, 0)
	hasUpper := !math.IsInf(upper.Center, 0)
	// A ratio that is probably above 1 is best described by its lower bound.
	preferLower := !hasUpper || lower.Center+upper.Center >= 0
	switch {
	case lower.Center == upper.Center:
		r.Value, r.Bound = math.Exp(lower.Center), Exact
	case hasLower && preferLower:
		r.Value, r.Bound = math.Exp(lower.Center), AtLeast
	case hasUpper:
		r.Value, r.Bound = math.Exp(upper.Center), Below
	}
	return r
}
