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
	// Values is the index of one of [Plot.Values].
	Values
)

// A Value is a labeled position on the horizontal axis.
type Value struct {
	Number float64
	Text   string
}

// A label is the text for a value of an axis.
type label struct {
	value float64
	text  string
}

// layout returns the function that maps the values in e to pixels, and the labels of the horizontal
// axis.
func (p Plot) layout(e extent) (toPixel func(float64) float64, labels []label) {
	switch p.Axis {
	case Percentile:
		return percentileLayout(e)
	case Values:
		return valuesLayout(p.Values)
	}
	scale := e.scale(plotLeftX, plotRightX)
	for _, rate := range scale.ticks() {
		labels = append(labels, label{rate, ShortNumber(rate)})
	}
	return scale.toPixel, labels
}

// valuesLayout lays out an axis with two or more values. It is logarithmic if they rise and all labels then
// have room. Otherwise, as with a value of 0, they are evenly spaced.
func valuesLayout(values []Value) (toPixel func(float64) float64, labels []label) {
	const inset, leastGap = 40, 6 * letterWidth
	const leftX, width = plotLeftX + inset, plotRightX - plotLeftX - 2*inset
	last := len(values) - 1
	logRange := math.Log(values[last].Number / values[0].Number)
	var even, logarithmic []float64
	fits := true
	for i, v := range values {
		labels = append(labels, label{float64(i), v.Text})
		even = append(even, leftX+width*float64(i)/float64(last))
		logarithmic = append(logarithmic, leftX+width*math.Log(v.Number/values[0].Number)/logRange)
		fits = fits && v.Number > 0 && (i == 0 || v.Number > values[i-1].Number && logarithmic[i]-logarithmic[i-1] >= leastGap)
	}
	positions := even
	if fits {
		positions = logarithmic
	}
	return func(index float64) float64 { return positions[int(index)] }, labels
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
