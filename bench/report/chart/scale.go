package chart

import "math"

// logScale maps values to pixel positions logarithmically. The positions may decrease as the values
// increase, as on a vertical axis.
type logScale struct {
	min, max           float64 // range of values; 0 < min < max
	minPixel, maxPixel float64
}

// toPixel returns the pixel position of v. Values outside the scale are clamped, so that zero lies
// on the axis instead of at minus infinity.
func (s logScale) toPixel(v float64) float64 {
	v = math.Min(math.Max(v, s.min), s.max)
	part := math.Log(v/s.min) / math.Log(s.max/s.min)
	return s.minPixel + part*(s.maxPixel-s.minPixel)
}

// ticks returns the values to label: the powers of ten within the scale, and some of their multiples
// if the scale is narrow.
func (s logScale) ticks() []float64 {
	multiples := []float64{1}
	switch span := s.max / s.min; {
	case span < 10:
		multiples = []float64{1, 1.5, 2, 3, 4, 6, 8}
	case span < 1000:
		multiples = []float64{1, 2, 5}
	case span < 1e5:
		multiples = []float64{1, 3}
	}
	var values []float64
	for exponent := math.Floor(math.Log10(s.min)); exponent <= math.Ceil(math.Log10(s.max)); exponent++ {
		for _, m := range multiples {
			v := m * math.Pow(10, exponent)
			inScale := v >= s.min*0.999 && v <= s.max*1.001 // allows for rounding errors
			if inScale {
				values = append(values, v)
			}
		}
	}
	return values
}

// extent tracks the range of the positive, finite values that are added to it.
type extent struct{ min, max float64 }

// newExtent returns an empty extent, whose limits the first added value replaces.
func newExtent() extent { return extent{math.Inf(1), math.Inf(-1)} }

func (e *extent) add(v float64) {
	if v > 0 && !math.IsInf(v, 0) {
		e.min, e.max = math.Min(e.min, v), math.Max(e.max, v)
	}
}

func (e extent) empty() bool { return e.min > e.max }

// scale returns a scale that covers e with a small margin, and spans at least a factor of two.
func (e extent) scale(minPixel, maxPixel float64) logScale {
	margin := max(1.15, math.Sqrt(2*e.min/e.max))
	return logScale{min: e.min / margin, max: e.max * margin, minPixel: minPixel, maxPixel: maxPixel}
}

// roundUp returns the nearest value at or above v that is 1, 2 or 5 times a power of ten.
func roundUp(v float64) float64 {
	power := math.Pow(10, math.Floor(math.Log10(v)))
	for _, m := range []float64{1, 2, 5} {
		if v <= m*power*1.0001 { // allows for rounding errors
			return m * power
		}
	}
	return 10 * power
}
