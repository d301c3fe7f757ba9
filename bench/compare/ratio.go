package compare

import (
	"encoding/json"
	"math"
	"slices"

	"commitlab/bench/compare/stat"
	"commitlab/bench/result/hist"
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
