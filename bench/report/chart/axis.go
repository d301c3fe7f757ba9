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

// layout returns the function that maps the values in e to pixels, and the labels of the horizontal
// axis.
func (p Plot) layout(e extent) (toPixel func(float64) float64, labels []label) {
	if p.Axis == Percentile {
		return percentileLayout(e)
	}
	scale := e.scale(plotLeftX, plotRightX)
	for _, rate := range scale.ticks() {
		labels = append(labels, label{rate, ShortNumber(rate)})
	}
	return scale.toPixel, labels
}

// percentileLayout lays out a logarithmic axis of percentiles, with labels at 50, 90, 99, 99.9 and
// so on. A value n on that axis means that one in n operations took longer: 2 is the p50, 10 the
// p90, and 100 the p99. The axis covers the values in e, and at least the p90.
func percentileLayout(e extent) (toPixel func(float64) float64, labels []label) {
	const p50, p90 = 2, 10 // as values on the axis
	scale := extent{p50, max(e.max, p90)}.scale(plotLeftX, plotRightX)
	labels = []label{{p50, "50"}}
	for nines := 1; math.Pow10(nines) <= scale.max; nines++ {
		oneIn := math.Pow10(nines)
		percentile := 100 - 100/oneIn
		decimals := max(nines-2, 0) // two of the nines precede the decimal point
		labels = append(labels, label{oneIn, strconv.FormatFloat(percentile, 'f', decimals, 64)})
	}
	return scale.toPixel, labels
}
