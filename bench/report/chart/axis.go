package chart

import (
	"math"
	"strconv"
)

// An Axis says what the horizontal position of a point means.
type Axis int

const (
	// Load is a rate, on a logarithmic scale.
	Load Axis = iota
	// Percentile is the n for which one in n operations took longer, so that 1000 stands for p99.9.
	// As in HdrHistogram's plots, the scale is logarithmic, which expands the tail.
	Percentile
)

// A label is the text for a value of an axis.
type label struct {
	value float64
	text  string
}

// layout returns the function that maps the values in e to pixels, and the labels of the axis.
func (a Axis) layout(e extent) (toPixel func(float64) float64, labels []label) {
	if a == Percentile {
		return percentileLayout(e)
	}
	return loadLayout(e)
}

// percentileLayout lays out a logarithmic axis of percentiles, with labels at 50, 90, 99, 99.9 and
// so on. A value n on that axis means that one in n operations took longer: 2 is the p50, 10 the
// p90, and 100 the p99. The axis covers the values in e, and at least the p90.
func percentileLayout(e extent) (toPixel func(float64) float64, labels []label) {
	const margin = 1.5            // a factor that leaves room after the highest value
	const p0, p50, p90 = 1, 2, 10 // as values on the axis
	scale := logScale{min: p0, max: max(e.max, p90) * margin, minPixel: plotLeftX, maxPixel: plotRightX}
	labels = []label{{p50, "50"}}
	for nines := 1; math.Pow10(nines) <= scale.max; nines++ {
		oneIn := math.Pow10(nines)
		percentile := 100 - 100/oneIn
		decimals := max(nines-2, 0) // two of the nines precede the decimal point
		labels = append(labels, label{oneIn, strconv.FormatFloat(percentile, 'f', decimals, 64)})
	}
	return scale.toPixel, labels
}

// loadLayout returns the pixel mapping of a Load axis, with labels at round rates. The labels are
// denser if the axis spans less than a factor of ten.
func loadLayout(e extent) (toPixel func(float64) float64, labels []label) {
	const margin = 1.15 // a factor that leaves room at both ends
	scale := logScale{min: e.min / margin, max: e.max * margin, minPixel: plotLeftX, maxPixel: plotRightX}
	multiples := []float64{1, 2, 5}
	if scale.max/scale.min < 10 {
		multiples = []float64{1, 1.2, 1.5, 2, 2.5, 3, 4, 5, 6, 8}
	}
	for power := floorPowerOfTen(scale.min); power <= scale.max; power *= 10 {
		for _, m := range multiples {
			if v := m * power; scale.min <= v && v <= scale.max {
				labels = append(labels, label{v, ShortNumber(v)})
			}
		}
	}
	return scale.toPixel, labels
}
