package stat

import (
	"math"
)

// MinRuns is the minimum number of benchmark runs per configuration for drawing a conclusion. With
// 6 pairs of runs, the smallest possible p-value is 2/2^6 = 0.031.
const MinRuns = 6

// Comparison describes how configuration B differs from configuration A. If there was nothing to
// compare, Ratio is 1, Low is 0 and High is +Inf.
type Comparison struct {
	// Paired reports whether each run of configuration A was matched with a run of B from the same
	// repetition.
	Paired bool
	// N is the number of pairs of runs in a paired comparison. NA and NB are the numbers of runs of
	// configurations A and B, in both paired and unpaired comparisons.
	N, NA, NB int
	// Dropped is the number of benchmark runs, or pairs of runs, that were omitted because a value
	// was missing, zero or negative.
	Dropped int

	// Ratio estimates B divided by A, so 1.10 means that B is 10 % higher. Low and High bound its
	// confidence interval, and Confidence is the level achieved. With too few runs, that level can
	// be lower than requested.
	Ratio, Low, High float64
	Confidence       float64

	// P is the two-sided p-value. PExact reports whether it was computed exactly rather than by
	// sampling.
	P      float64
	PExact bool

	// Enough reports whether there are enough benchmark runs to detect a difference. If it is
	// false, no conclusion may be drawn from the other fields. Needed is the required number of
	// runs per configuration.
	Enough bool
	Needed int
}

// Significant reports whether there are enough runs and p is at most alpha. The caller passes
// either c.P or a p-value that was adjusted for multiple comparisons.
func (c Comparison) Significant(p, alpha float64) bool { return c.Enough && p <= alpha }

// nothing returns the comparison for input without any usable runs.
func nothing(paired bool, dropped, needed int) Comparison {
	return Comparison{Paired: paired, Dropped: dropped, Ratio: 1, Low: 0, High: math.Inf(1), P: 1, PExact: true, Needed: needed}
}

// LogRatios returns ln(b[i]/a[i]) for every i at which both values are positive and finite, and the
// number of pairs that it omitted. It panics if the slices differ in length.
func LogRatios(a, b []float64) (d []float64, dropped int) {
	if len(a) != len(b) {
		panic("stat: LogRatios requires slices of equal length")
	}
	for i := range a {
		if positive(a[i]) && positive(b[i]) {
			d = append(d, math.Log(b[i])-math.Log(a[i]))
		} else {
			dropped++
		}
	}
	return d, dropped
}

func positive(x float64) bool { return x > 0 && !math.IsInf(x, 1) }

// Paired compares two configurations from paired measurements: a[i] and b[i] come from the same
// repetition of a study. The confidence level is a fraction, such as 0.95.
func Paired(a, b []float64, confidence float64) Comparison {
	d, dropped := LogRatios(a, b)
	needed := max(MinRuns, BlocksNeeded(1-confidence, 1))
	if len(d) == 0 {
		return nothing(true, dropped, needed)
	}
	c := Comparison{Paired: true, N: len(d), NA: len(d), NB: len(d), Dropped: dropped, Needed: needed}
	estimate, low, high, got := SignedRankInterval(d, confidence)
	c.Ratio, c.Low, c.High, c.Confidence = math.Exp(estimate), math.Exp(low), math.Exp(high), got
	c.P, c.PExact = SignFlip(d)
	c.Enough = len(d) >= needed
	return c
}

// Unpaired compares two independent sets of benchmark runs. Because the runs were not interleaved,
// the result includes the effect of anything else that changed between the two sets.
func Unpaired(a, b []float64, confidence float64) Comparison {
	la, droppedA := logs(a)
	lb, droppedB := logs(b)
	needed := max(MinRuns, RunsNeeded(1-confidence))
	if len(la) == 0 || len(lb) == 0 {
		c := nothing(false, droppedA+droppedB, needed)
		c.NA, c.NB = len(la), len(lb)
		return c
	}
	c := Comparison{NA: len(la), NB: len(lb), Dropped: droppedA + droppedB, Needed: needed}
	shift, low, high, got := RankSumInterval(la, lb, confidence)
	c.Ratio, c.Low, c.High, c.Confidence = math.Exp(shift), math.Exp(low), math.Exp(high), got
	c.P, c.PExact = RankSum(la, lb), true
	c.Enough = min(len(la), len(lb)) >= needed
	return c
}

func logs(x []float64) (l []float64, dropped int) {
	for _, v := range x {
		if positive(v) {
			l = append(l, math.Log(v))
		} else {
			dropped++
		}
	}
	return l, dropped
}

// BlocksNeeded returns how many pairs of benchmark runs are needed before a paired comparison can
// be significant at level alpha. It allows for Holm's correction over m comparisons.
func BlocksNeeded(alpha float64, m int) int {
	n := 1
	for math.Ldexp(2, -n) > alpha/float64(max(m, 1)) && n < 1000 {
		n++
	}
	return n
}

// RunsNeeded returns the minimum number of runs on each side with which an unpaired comparison can
// be significant at level alpha. This is the smallest n with 2/C(2n,n) <= alpha.
func RunsNeeded(alpha float64) int {
	n, p := 1, 1.0
	for p > alpha && n < 1000 {
		n++
		p *= float64(n) / float64(4*n-2) // C(2n,n) = C(2n-2,n-1) * (4n-2)/n
	}
	return n
}
