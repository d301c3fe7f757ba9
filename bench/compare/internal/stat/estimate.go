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

// medianWithInterval returns the median of the differences and its confidence interval. It sorts
// them in place. The interval starts as their whole range, and is then trimmed by one value at each
// end for as long as it keeps the confidence level.
//
// distribution[k] is the probability that exactly k differences lie below the true value. It must
// be symmetric.
func medianWithInterval(differences, distribution []float64, confidence float64) Estimate {
	slices.Sort(differences)
	// The interval stays infinite if even the whole range does not reach the confidence level.
	e := Estimate{Center: Median(differences), Low: math.Inf(-1), High: math.Inf(1)}
	tailProbability := 0.0 // the chance that the true value is below differences[trimmed]
	for trimmed, probability := range distribution {
		tailProbability += probability
		coverage := 1 - 2*tailProbability // the interval can miss at either end
		if coverage < confidence {
			break
		}
		e.Low, e.High = differences[trimmed], differences[len(differences)-1-trimmed]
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
