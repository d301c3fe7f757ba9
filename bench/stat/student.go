package stat

import "math"

// MeanAbove returns the one-sided p-value of Student's t-test for the hypothesis that the mean of d
// is above zero. Unlike a rank test, it can give a very small p-value for a few values, but it
// assumes that they are roughly normally distributed. d must have at least two values.
func MeanAbove(d []float64) float64 {
	n := float64(len(d))
	var mean, squares float64
	for _, x := range d {
		mean += x / n
	}
	for _, x := range d {
		squares += (x - mean) * (x - mean)
	}
	// With t = sqrt(n-1)*tan(angle), the density of the angle is proportional to cos^(n-2). area is
	// its integral from the observed angle upward, and all is its integral over the whole range.
	angle := math.Atan2(mean, math.Sqrt(squares/n))
	sin, cos := math.Sincos(angle)
	area, all := math.Pi/2-angle, math.Pi
	if len(d)%2 == 1 {
		area, all = 1-sin, 2
	}
	for k := float64(len(d)%2 + 2); k <= n-2; k += 2 {
		area, all = ((k-1)*area-sin*math.Pow(cos, k-1))/k, (k-1)*all/k
	}
	return max(area/all, 0)
}
