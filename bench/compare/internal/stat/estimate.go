package stat

import (
	"math"
	"slices"

	"gonum.org/v1/gonum/mathext"
)

// MinRuns is the minimum number of runs per configuration for drawing a conclusion. With fewer than
// six pairs, even agreement in all of them happens by chance more than once in twenty times.
const MinRuns = 6

// An Estimate is an estimated difference.
type Estimate struct {
	// Median is the difference to report, and Mean the one to test. Either can be infinite.
	Median, Mean float64
	// Size is the median of the absolute differences. Unlike the others, it does not depend on
	// whether the runs agree on a direction.
	Size float64
	Noise
}

// Noise is the uncertainty of a mean. It is zero if it is not known, because there are fewer than
// MinRuns samples or too many of them are infinite.
type Noise struct {
	Variance float64 // the square of the standard error
	Freedom  float64 // the degrees of freedom with which Variance is known
}

// Known reports whether the samples allow an interval and a test.
func (n Noise) Known() bool { return n.Freedom > 0 }

// Paired estimates the center of the differences d, which must not be empty. It may hold infinities
// of one sign.
func Paired(d []float64) Estimate {
	mean, noise := trimmedMean(d)
	return Estimate{Median(d), mean, medianSize(d), noise}
}

// Unpaired estimates how much the values in b are shifted relative to those in a. Neither may be
// empty, and no difference may be NaN.
func Unpaired(a, b []float64) Estimate {
	var differences []float64
	for _, x := range a {
		for _, y := range b {
			differences = append(differences, y-x)
		}
	}
	meanA, noiseA := trimmedMean(a)
	meanB, noiseB := trimmedMean(b)
	e := Estimate{Median: Median(differences), Mean: meanB - meanA, Size: medianSize(differences)}
	if !noiseA.Known() || !noiseB.Known() {
		return e
	}
	e.Noise = Noise{noiseA.Variance + noiseB.Variance, noiseA.Freedom + noiseB.Freedom}
	if e.Variance > 0 { // Welch's degrees of freedom, since one side may be the noisier
		shareA, shareB := noiseA.Variance/e.Variance, noiseB.Variance/e.Variance
		e.Freedom = 1 / (shareA*shareA/noiseA.Freedom + shareB*shareB/noiseB.Freedom)
	}
	return e
}

// trimmedMean leaves out the lowest and the highest value of nine or more, two at each end of 17 or
// more, and so on. One disturbed run then cannot hide a difference.
func trimmedMean(x []float64) (mean float64, noise Noise) {
	x = slices.Sorted(slices.Values(x))
	trimmed := (len(x) - 1) / 8
	kept := x[trimmed : len(x)-trimmed]
	mean = average(kept)
	if len(x) < MinRuns || math.IsInf(mean, 0) {
		return mean, Noise{}
	}
	// For the variance, the trimmed values count as the nearest kept ones.
	for i := range trimmed {
		x[i], x[len(x)-1-i] = kept[0], kept[len(kept)-1]
	}
	center, squares, n := average(x), 0.0, float64(len(kept))
	for _, v := range x {
		squares += (v - center) * (v - center)
	}
	return mean, Noise{Variance: squares / (n * (n - 1)), Freedom: n - 1}
}

// Interval returns the confidence interval at a level such as 0.95. It is infinite if the noise is
// not known.
func (e Estimate) Interval(confidence float64) (low, high float64) {
	if !e.Known() {
		return math.Inf(-1), math.Inf(1)
	}
	x := mathext.InvRegIncBeta(e.Freedom/2, 0.5, 1-confidence)
	margin := math.Sqrt(e.Freedom * (1/x - 1) * e.Variance)
	return e.Mean - margin, e.Mean + margin
}

// PValue returns the two-sided p-value of a mean that lies this far beyond a limit. It is 1 if the
// distance is not positive or the noise is not known.
func (n Noise) PValue(distance float64) float64 {
	if !n.Known() || distance <= 0 {
		return 1
	}
	tSquared := distance * distance / n.Variance
	return mathext.RegIncBeta(n.Freedom/2, 0.5, n.Freedom/(n.Freedom+tSquared))
}

func average(x []float64) (mean float64) {
	for _, v := range x {
		mean += v
	}
	return mean / float64(len(x))
}

func medianSize(x []float64) float64 {
	sizes := make([]float64, len(x))
	for i, v := range x {
		sizes[i] = math.Abs(v)
	}
	return Median(sizes)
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
