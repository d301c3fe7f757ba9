package stat

import "slices"

// Sign estimates the median of the paired differences d, with the exact interval of the sign test
// at a confidence level such as 0.95. d must not be empty. It may hold infinities of one sign.
//
// At 0.95 and with six to eight differences, the interval runs from the lowest to the highest. With
// nine or more, it leaves out at least one at each end, so that one outlier cannot widen it.
func Sign(d []float64, confidence float64) Estimate {
	// binomial[k] becomes the probability of k positive differences, if both signs are equally
	// likely. Each round adds one difference, as in Pascal's triangle.
	binomial := make([]float64, len(d)+1)
	binomial[0] = 1
	for n := range d {
		for k := n; k >= 0; k-- {
			binomial[k] /= 2
			binomial[k+1] += binomial[k]
		}
	}
	return medianWithInterval(slices.Clone(d), binomial, confidence)
}
