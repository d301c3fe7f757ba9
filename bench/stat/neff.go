package stat

import "math"

// MinBatches is the minimum number of time slices (batches) needed to estimate how strongly slow
// operations cluster in time. With fewer, the variance estimate is too unreliable.
const MinBatches = 5

// SamplesNeeded returns the number of independent samples needed to estimate percentile p (0 to
// 100): 440 for p99, 4,400 for p99.9 and 44,000 for p99.99. With that many samples, 4.4 are
// expected above the percentile, and the probability that none is above it is 1.2 %.
func SamplesNeeded(p float64) float64 {
	// The result is rounded because 100-99.9 is not exactly 0.1 in floating point.
	return math.Round(440 / math.Max(100-p, 0))
}

// EffectiveHits returns the effective sample size for estimating the fraction of values above a
// threshold, when such values may cluster in time. The data is given in consecutive batches:
// sizes[i] is the number of values in batch i, and hits[i] is how many of them exceed the
// threshold.
//
// It uses the method of batch means. The more the fraction varies between batches, the smaller the
// result, which never exceeds the total number of values. ok is false if fewer than MinBatches
// batches contain values.
func EffectiveHits(hits, sizes []int64) (n float64, ok bool) {
	var total, hit float64
	batches := 0
	for i, size := range sizes {
		if size > 0 {
			batches++
		}
		total += float64(size)
		hit += float64(hits[i])
	}
	if batches < MinBatches {
		return 0, false
	}
	p := hit / total
	if p <= 0 || p >= 1 {
		return total, true
	}
	var chi float64
	for i, size := range sizes {
		if size == 0 {
			continue
		}
		d := float64(hits[i]) - p*float64(size)
		chi += d * d / (float64(size) * p * (1 - p))
	}
	return total / math.Max(1, chi/float64(batches-1)), true
}
