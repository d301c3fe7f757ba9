package stat

import (
	"math"
	"slices"
)

// MinRuns is the minimum number of runs per configuration for drawing a conclusion. With fewer than
// six pairs, even the whole range of the differences is not a 95 % confidence interval.
const MinRuns = 6

// An Estimate is an estimated difference with its confidence interval. If the samples are too few
// for the requested level, Low and High are infinite.
type Estimate struct{ Center, Low, High float64 }

// estimate returns the median of the candidates with its confidence interval. For the interval, it
// sorts them in place, and trims as many from each end as the confidence level allows.
//
// distribution[k] is the probability that exactly k candidates lie below the true value. It is
// symmetric, so the interval is equally likely to miss the true value at either end.
func estimate(candidates, distribution []float64, confidence float64) Estimate {
	slices.Sort(candidates)
	// The interval stays infinite if even the whole range does not reach the confidence level.
	e := Estimate{Center: Median(candidates), Low: math.Inf(-1), High: math.Inf(1)}
	tailProbability := 0.0
	for trimmed, probability := range distribution {
		tailProbability += probability
		coverage := 1 - 2*tailProbability
		if coverage < confidence {
			break
		}
		e.Low, e.High = candidates[trimmed], candidates[len(candidates)-1-trimmed]
	}
	return e
}

// Median returns the median of x, which need not be sorted, or NaN if x is empty.
func Median(x []float64) float64 {
	if len(x) == 0 {
		return math.NaN()
	}
	x = slices.Sorted(slices.Values(x))
	lowerMiddle, upperMiddle := x[(len(x)-1)/2], x[len(x)/2] // the same for an odd length
	return lowerMiddle/2 + upperMiddle/2
}
