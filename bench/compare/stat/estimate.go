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

// estimate sorts the candidates, and trims as many from each end as the level allows. distribution
// is the symmetric distribution of the test statistic, from 0 to len(candidates).
func estimate(candidates, distribution []float64, confidence float64) Estimate {
	slices.Sort(candidates)
	e := Estimate{Median(candidates), math.Inf(-1), math.Inf(1)}
	tail := 0.0
	for k, p := range distribution {
		tail += p
		if 1-2*tail < confidence {
			break
		}
		e.Low, e.High = candidates[k], candidates[len(candidates)-1-k]
	}
	return e
}

// Median returns the median of x, which need not be sorted, or NaN if x is empty.
func Median(x []float64) float64 {
	if len(x) == 0 {
		return math.NaN()
	}
	x = slices.Sorted(slices.Values(x))
	return x[(len(x)-1)/2]/2 + x[len(x)/2]/2
}
