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

	scale *extent // set by AlignTimelines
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
	laneHeading   = 28.0
	linearHeight  = 26
	latencyHeight = 72
)

func (l Lane) height() float64 {
	switch {
	case l.scale.empty():
		return laneHeading
	case l.Unit != "":
		return laneHeading + linearHeight
	}
	return laneHeading + latencyHeight
}

// draw draws the lane downwards from the pixel position from.
func (l Lane) draw(c *canvas, axis timeAxis, from float64) {
	ceiling, base := from+laneHeading, from+l.height()
	c.text("name", timeLeft, ceiling-7, start, l.Name)
	c.text("", right, ceiling-7, end, l.summary())
	c.line("edge", timeLeft, base, right, base)
	if l.scale.empty() {
		return
	}
	y, labels := l.layout(ceiling, base)
	for _, tick := range labels {
		c.line("grid", timeLeft, y(tick.value), right, y(tick.value))
		c.text("", timeLeft-8, y(tick.value)+4, end, tick.text)
	}
	if l.Unit != "" {
		axis.drawSkyline(c, "amount", l.Layers[0], base, y)
		return
	}
	for i, layer := range l.Layers {
		axis.drawSkyline(c, fmt.Sprint("layer", i), layer, base, y)
	}
	if l.Peak > 0 {
		c.dot("marker", axis.at(l.PeakAt), y(l.Peak), 2.5, l.Name+": "+l.summary())
	}
	l.drawPins(c, axis, y)
}

func (l Lane) drawPins(c *canvas, axis timeAxis, y func(float64) float64) {
	const room = 2*letterWidth + 2 // for a label, in both directions
	for _, pin := range l.Pins {
		c.dot("marker", axis.at(pin.At), y(pin.Value), 2.5, pin.Tip)
	}
	var placed []point
	for _, pin := range l.Pins {
		at := point{min(axis.at(pin.At)+4, width-room), y(pin.Value) + 12}
		covers := func(p point) bool { return math.Abs(p.x-at.x) < room && math.Abs(p.y-at.y) < room }
		if !slices.ContainsFunc(placed, covers) {
			c.text("strong", at.x, at.y, start, pin.Label)
			placed = append(placed, at)
		}
	}
}

func (l Lane) summary() string {
	switch {
	case len(l.Layers[0]) == 0:
		return cmp.Or(l.WhyEmpty, "no values")
	case l.Peak == 0:
		return "always 0"
	case l.Unit != "":
		return fmt.Sprintf("max %s %s at %s", Significant(l.Peak, 2), l.Unit, Elapsed(l.PeakAt))
	}
	return fmt.Sprintf("max %s at %s", Duration(l.Peak), Elapsed(l.PeakAt))
}

// layout returns the function that maps values to pixels, and the labels of the vertical axis.
func (l Lane) layout(ceiling, base float64) (y func(float64) float64, labels []label) {
	if l.Unit != "" {
		high := roundUp(max(l.scale.max, 1))
		y = func(v float64) float64 { return base - v/high*(base-ceiling) }
		return y, []label{{high, Short(high) + " " + l.Unit}}
	}
	// The scale starts below the lowest value, which would otherwise have no height.
	high := math.Ceil(math.Log10(l.scale.max))
	low := min(math.Log10(l.scale.min/2), high-1)
	const mostGaps = 3.6 // between labels
	decadesPerLabel := math.Ceil((high - low) / mostGaps)
	for power := high; power >= max(low, 0); power -= decadesPerLabel {
		ns := math.Pow(10, power)
		labels = append(labels, label{ns, RoundDuration(ns)})
	}
	return logScale{math.Pow(10, low), math.Pow(10, high), base, ceiling}.at, labels
}
