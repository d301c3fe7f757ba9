package chart

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"
)

// A Lane is one quantity of a [Timeline], with its own vertical axis, which is linear from zero.
type Lane struct {
	Name string
	// Unit is that of an amount. Without it, the values are latencies in nanoseconds.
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
	Class string // selects the color; default: that of the timeline
}

// These are the heights of the parts of a lane, in pixels.
const (
	laneHeadingHeight = 28.0
	amountHeight      = 26
	latencyHeight     = 90
)

// markerRadius is that of a peak or a pin, in pixels.
const markerRadius = 2.5

// isAmount reports whether the lane shows an amount, rather than latencies.
func (l Lane) isAmount() bool { return l.Unit != "" }

// height returns the height of the lane in pixels. With an empty range, there is only the heading.
func (l Lane) height() float64 {
	switch {
	case l.valueRange.empty():
		return laneHeadingHeight
	case l.isAmount():
		return laneHeadingHeight + amountHeight
	}
	return laneHeadingHeight + latencyHeight
}

// draw draws the lane downwards from the pixel position topY, starting with its heading and grid. A
// lane of amounts then shows its single layer. A lane of latencies shows all of its layers, its peak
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
	if l.isAmount() {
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
		c.dot("marker "+pin.Class, axis.toX(pin.At), toY(pin.Value), markerRadius, pin.Tip)
	}
	var drawnLabels []point
	for _, pin := range l.Pins {
		const rightOfDot, belowDot = 4, 12
		const maxX = chartWidth - labelSize // keeps the label inside the chart
		position := point{min(axis.toX(pin.At)+rightOfDot, maxX), min(toY(pin.Value)+belowDot, toY(0))}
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
	case l.isAmount(): // the values are amounts in l.Unit, not latencies
		return fmt.Sprintf("max %s %s at %s", Significant(l.Peak, 2), l.Unit, Elapsed(l.PeakAt))
	}
	return fmt.Sprintf("max %s at %s", Duration(l.Peak), Elapsed(l.PeakAt))
}

// layout returns the function that maps values to pixels, and the labels of the vertical axis,
// which rises from baseY to ceilingY.
func (l Lane) layout(ceilingY, baseY float64) (toY func(float64) float64, labels []label) {
	axisMax := roundUp(max(l.valueRange.max, 1))
	toY = func(v float64) float64 { return baseY - v/axisMax*(baseY-ceilingY) }
	if l.isAmount() {
		return toY, []label{{axisMax, ShortNumber(axisMax) + " " + l.Unit}}
	}
	return toY, []label{{axisMax, RoundDuration(axisMax)}, {axisMax / 2, RoundDuration(axisMax / 2)}}
}
