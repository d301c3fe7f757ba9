package chart

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"
)

// A Lane is one quantity of a [Timeline], with its own vertical axis.
type Lane struct {
	Name string
	// Unit is that of a linear scale from zero. Without it, the values are latencies in
	// nanoseconds, on a logarithmic scale.
	Unit string
	// Layers holds up to three series, from the highest values to the lowest. Each is drawn darker
	// than the one before.
	Layers [][]Span
	// Peak is the highest value, which is marked and named with its time.
	Peak   float64
	PeakAt time.Duration
	// WhyEmpty, if set, is shown for a lane without values.
	WhyEmpty string
	// Pins mark single latencies of the layers, the most important first.
	Pins []Pin

	valueRange *extent // set by AlignTimelines
}

// A Pin is a marker with a tooltip.
type Pin struct {
	At    time.Duration
	Value float64
	Label string // up to two characters; omitted where it would cover an earlier one
	Tip   string
}

// These are the heights of the parts of a lane, in pixels.
const (
	laneHeadingHeight = 28.0
	linearHeight      = 26
	latencyHeight     = 72
)

// markerRadius is that of a peak or a pin, in pixels.
const markerRadius = 2.5

// isLinear reports whether the lane shows an amount on a linear scale, rather than latencies.
func (l Lane) isLinear() bool { return l.Unit != "" }

// height returns the height of the lane in pixels. With an empty range, there is only the heading.
func (l Lane) height() float64 {
	switch {
	case l.valueRange.empty():
		return laneHeadingHeight
	case l.isLinear():
		return laneHeadingHeight + linearHeight
	}
	return laneHeadingHeight + latencyHeight
}

// draw draws the lane downwards from the pixel position topY, starting with its heading and grid. A
// linear lane then shows its single layer. A lane of latencies shows all of its layers, its peak
// and its pins.
func (l Lane) draw(c *canvas, axis timeAxis, topY float64) {
	ceilingY, baseY := topY+laneHeadingHeight, topY+l.height()
	nameY := ceilingY - 7
	c.text("name", timeAxisX, nameY, anchorStart, l.Name)
	c.text(plainText, plotRightX, nameY, anchorEnd, l.summary())
	c.line("edge", timeAxisX, baseY, plotRightX, baseY)
	if l.valueRange.empty() {
		return
	}
	toY, labels := l.layout(ceilingY, baseY)
	for _, tick := range labels {
		c.line("grid", timeAxisX, toY(tick.value), plotRightX, toY(tick.value))
		c.text(plainText, timeAxisX-labelGap, toY(tick.value)+halfTextHeight, anchorEnd, tick.text)
	}
	if l.isLinear() {
		axis.drawBars(c, "amount", l.Layers[0], baseY, toY)
		return
	}
	for i, layer := range l.Layers {
		axis.drawBars(c, fmt.Sprint("layer", i), layer, baseY, toY)
	}
	if l.Peak > 0 {
		c.dot("marker", axis.toX(l.PeakAt), toY(l.Peak), markerRadius, l.Name+": "+l.summary())
	}
	l.drawPins(c, axis, toY)
}

// drawPins draws a dot for each pin, and then each label that does not overlap an earlier label.
func (l Lane) drawPins(c *canvas, axis timeAxis, toY func(float64) float64) {
	const labelSize = 2*letterWidth + 2 // both width and height
	for _, pin := range l.Pins {
		c.dot("marker", axis.toX(pin.At), toY(pin.Value), markerRadius, pin.Tip)
	}
	var drawnLabels []point
	for _, pin := range l.Pins {
		const rightOfDot, belowDot = 4, 12
		const maxX = chartWidth - labelSize // keeps the label inside the chart
		position := point{min(axis.toX(pin.At)+rightOfDot, maxX), toY(pin.Value) + belowDot}
		overlaps := func(p point) bool {
			return math.Abs(p.x-position.x) < labelSize && math.Abs(p.y-position.y) < labelSize
		}
		if !slices.ContainsFunc(drawnLabels, overlaps) {
			c.text("strong", position.x, position.y, anchorStart, pin.Label)
			drawnLabels = append(drawnLabels, position)
		}
	}
}

// summary returns the text for the lane's heading: the peak with its time, or why there is none.
func (l Lane) summary() string {
	switch {
	case len(l.Layers[0]) == 0:
		return cmp.Or(l.WhyEmpty, "no values")
	case l.Peak == 0:
		return "always 0"
	case l.isLinear(): // the values are amounts in l.Unit, not latencies
		return fmt.Sprintf("max %s %s at %s", Significant(l.Peak, 2), l.Unit, Elapsed(l.PeakAt))
	}
	return fmt.Sprintf("max %s at %s", Duration(l.Peak), Elapsed(l.PeakAt))
}

// layout returns the function that maps values to pixels, and the labels of the vertical axis,
// which rises from baseY to ceilingY.
func (l Lane) layout(ceilingY, baseY float64) (toY func(float64) float64, labels []label) {
	if !l.isLinear() {
		return l.latencyLayout(ceilingY, baseY)
	}
	axisMax := roundUp(max(l.valueRange.max, 1))
	toY = func(v float64) float64 { return baseY - v/axisMax*(baseY-ceilingY) }
	return toY, []label{{axisMax, ShortNumber(axisMax) + " " + l.Unit}}
}

// latencyLayout lays out a logarithmic axis that rises from baseY to ceilingY. toY converts
// nanoseconds to a pixel position. Up to four powers of ten get labels, counted from the top. For
// example, values from 1 µs to 80 ms get the labels 100 ms, 1 ms and 10 µs.
func (l Lane) latencyLayout(ceilingY, baseY float64) (toY func(float64) float64, labels []label) {
	// The axis runs from 10^lowExponent to 10^highExponent nanoseconds.
	highExponent := math.Ceil(math.Log10(l.valueRange.max))
	// The scale starts below the lowest value, which would otherwise have no height.
	lowExponent := math.Log10(l.valueRange.min / 2)
	lowExponent = min(lowExponent, highExponent-1) // spans at least one decade

	const maxGaps = 3.6 // between labels; below 4, so that a fifth label never fits
	decadesPerLabel := math.Ceil((highExponent - lowExponent) / maxGaps)
	lowestLabeled := max(lowExponent, 0) // no label is below 1 ns
	for exponent := highExponent; exponent >= lowestLabeled; exponent -= decadesPerLabel {
		ns := math.Pow(10, exponent)
		labels = append(labels, label{ns, RoundDuration(ns)})
	}
	lowNs, highNs := math.Pow(10, lowExponent), math.Pow(10, highExponent)
	scale := logScale{min: lowNs, max: highNs, minPixel: baseY, maxPixel: ceilingY}
	return scale.toPixel, labels
}
