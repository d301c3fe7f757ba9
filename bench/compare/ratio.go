package compare

import (
	"encoding/json"
	"math"
	"slices"

	"commitlab/bench/compare/internal/stat"
	"commitlab/bench/result/hist"
)

// Confidence is the level of every interval, and that of all verdicts of an answer together.
const Confidence = 0.95

// MinRuns is the number of runs of each side that a verdict needs.
const MinRuns = stat.MinRuns

// A Ratio estimates a value of one configuration divided by that of another.
type Ratio struct {
	// Value is the quotient of the two medians. If it hides a difference of the single runs, it is the
	// median of their ratios. So it is if it rests on rates that are only bounds, and it is then a bound
	// too: AtLeast, Below (read "at most") or Unknown.
	Value float64
	Bound Bound
	// Low and High are the ends of the confidence interval. Low is 0 and High is +Inf where the
	// interval is open, as both are with fewer than stat.MinRuns pairs of runs.
	Low, High float64
	// SampleCount is the number of blocks, or for unpaired runs the number on the side that has
	// fewer.
	SampleCount int
	// OfZero says that one of two shares is 0. The Value then gives only the direction.
	OfZero bool

	runsValue float64 // the median of the ratios of the single runs
	// lower and upper estimate ln(ratio). There are two because a sample may be known only as a range,
	// such as "at least 100". lower assumes the lowest possible ratios, and upper the highest.
	lower, upper stat.Estimate
	rounding     float64 // the largest error of ln(ratio) that comes from rounded samples
	discount     float64 // the part of its weight that the ratio gives up, from 0 to 1
	confirmed    bool    // the runs differ by the rule for verdicts; see confirm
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
	known := knownRatio{Bound: r.Bound, N: r.SampleCount}
	if r.Bound != Unknown {
		known.Value = &r.Value
	}
	if r.Low > 0 { // 0 marks an open lower end
		known.Low = &r.Low
	}
	if !math.IsInf(r.High, 1) {
		known.High = &r.High
	}
	return json.Marshal(known)
}

// A span is the range in which a measured value lies. Its ends may be 0 and +Inf.
type span struct{ low, high float64 }

// logRatio returns the lowest and the highest possible value of ln(b/a), where a and b are known
// only as ranges.
//
// low is always finite or -Inf, and high is finite or +Inf, even for a division such as 0/0.
// Callers take the median of many lows or highs, which could be NaN if the infinities had both
// signs.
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

// pairedRatio estimates the ratio b/a from the pairs a[i] and b[i], each of which comes from one
// block. It returns nil if there are no pairs.
func pairedRatio(a, b []span) *Ratio {
	if len(a) == 0 {
		return nil
	}
	// Each value is a range, so estimate twice: from the lowest and the highest possible ratios.
	lows, highs := logRatios(a, b)
	return newRatio(stat.Paired(lows), stat.Paired(highs), len(a))
}

// logRatios applies logRatio to each pair.
func logRatios(a, b []span) (lows, highs []float64) {
	lows, highs = make([]float64, len(a)), make([]float64, len(a))
	for i := range a {
		lows[i], highs[i] = logRatio(a[i], b[i])
	}
	return lows, highs
}

// newRatio converts two estimates of ln(ratio), from n samples, to a Ratio.
//
// If the estimates agree, the Ratio is exact. Otherwise it reports a finite one as a bound, or is
// Unknown if neither is finite.
func newRatio(lower, upper stat.Estimate, n int) *Ratio {
	// The Value of an Unknown ratio is only a placeholder.
	r := &Ratio{Value: 1, Bound: Unknown, SampleCount: n, lower: lower, upper: upper}
	r.setInterval()
	hasLower := !math.IsInf(lower.Median, 0)
	hasUpper := !math.IsInf(upper.Median, 0)
	// A ratio that is probably above 1 is best described by its lower bound. The medians are
	// logarithms, so a positive sum means that their midpoint is a ratio above 1.
	preferLower := !hasUpper || lower.Median+upper.Median >= 0
	switch {
	case lower.Median == upper.Median:
		r.Value, r.Bound = math.Exp(lower.Median), Exact
	case hasLower && preferLower:
		r.Value, r.Bound = math.Exp(lower.Median), AtLeast
	case hasUpper:
		r.Value, r.Bound = math.Exp(upper.Median), Below
	}
	r.runsValue = r.Value
	return r
}

func (r *Ratio) setInterval() {
	low, high := r.lower.Interval(Confidence)
	if r.upper != r.lower {
		_, high = r.upper.Interval(Confidence)
	}
	r.Low, r.High = math.Exp(low-r.rounding), math.Exp(high+r.rounding)
}

// ratioByBlock estimates the ratio b/a from the samples that share a block. It returns nil if none
// do.
func ratioByBlock(a, b []sample) *Ratio { return pairedRatio(pairByBlock(a, b)) }

func pairByBlock(a, b []sample) (divisors, dividends []span) {
	for _, s := range b {
		i := slices.IndexFunc(a, func(other sample) bool { return other.block == s.block })
		if i >= 0 {
			divisors = append(divisors, span{a[i].ns, a[i].ns})
			dividends = append(dividends, span{s.ns, s.ns})
		}
	}
	return divisors, dividends
}

// unpairedRatio estimates the ratio b/a from runs that were not made in common blocks. The samples
// come from histograms, which round their values, so the confidence interval is widened by the
// largest rounding error. A sample of 0 or beyond the histograms' range gives at most a bound.
func unpairedRatio(a, b []sample, resolution hist.Resolution) *Ratio {
	var lows, highs [2][]float64 // logarithms
	roundingFactor := 1.0        // 1.01 for an error of 1 %
	for side, samples := range [][]sample{a, b} {
		for _, s := range samples {
			known := span{s.ns, s.ns}
			switch {
			case s.ns == 0 && resolution.SmallestNs == 0: // in a run of the lab
				known.high = math.Inf(1)
			case s.ns == 0:
				known.high = resolution.SmallestNs
			case s.ns > hist.HighestNs:
				known = span{hist.HighestNs, math.Inf(1)}
			default:
				roundingFactor = max(roundingFactor, 1+resolution.RelativeErrorAt(s.ns))
			}
			lows[side] = append(lows[side], math.Log(known.low))
			highs[side] = append(highs[side], math.Log(known.high))
		}
	}
	n := min(len(a), len(b))
	r := newRatio(stat.Unpaired(highs[0], lows[1]), stat.Unpaired(lows[0], highs[1]), n)
	if r.Bound == AtLeast && r.Value <= 1+sameTolerance || r.Bound == Below && r.Value >= 1-sameTolerance {
		return &Ratio{Value: 1, Bound: Unknown, High: math.Inf(1), SampleCount: n} // such a bound says nothing
	}
	r.rounding = math.Log(roundingFactor)
	r.setInterval()
	return r
}
