package hist

import "math"

// MinValues returns how many values the estimate of a percentile (0 to 100) needs. A median needs
// six, the fewest that give it a 95 % interval. The maximum needs one. Any other percentile needs
// enough for about four values above it: 440 for p99 and 4,400 for p99.9.
func MinValues(percentile float64) int64 {
	if percentile == 50 {
		return 6
	}
	if percentile >= 100 {
		return 1
	}
	const valuesAbove = 4.3999 // just below 4.4, so that a rounding error does not add a value
	return int64(math.Ceil(100 * valuesAbove / (100 - percentile)))
}
