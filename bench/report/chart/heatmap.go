package chart

import (
	"fmt"
	"math"
	"strings"
	"time"

	"commitlab/bench/result/hist"
)

// A HeatMap shows how many operations had each latency at each time of one run.
type HeatMap struct {
	Title string
	Class string // see [Class]
	Events
	Slices  []Slice // at least one
	Longest Longest

	// AlignHeatMaps sets these.
	length    time.Duration
	latencies Decades
	mostOps   float64 // in one cell
}

// A Slice holds the operations that ended in a period.
type Slice struct {
	From, To time.Duration
	Values   *hist.Dist // not empty
}

// Longest is the longest operation of a run. Its Value is in nanoseconds, and it ended at some time in
// its period.
type Longest struct {
	Span
	Remark string // may be empty
}

// String returns words such as "max 1.23 ms, between 0.2 s and 0.4 s, during a deletion".
func (l Longest) String() string {
	from, to := Elapsed(l.From), Elapsed(l.To)
	if l.To < time.Minute { // periods can be short, and need not start at a round time
		from, to = fmt.Sprintf("%.2f s", l.From.Seconds()), fmt.Sprintf("%.2f s", l.To.Seconds())
	}
	when := "between " + from + " and " + to
	if from == to {
		when = "at about " + from
	}
	return strings.TrimSuffix(fmt.Sprintf("max %s, %s, %s", Duration(l.Value), when, l.Remark), ", ")
}

// A heat map has a fixed number of cells, so its size does not depend on the length of the run.
const (
	heatColumns   = 120
	rowsPerDecade = 5
	heatLevels    = 5 // of color; each has a class
	heatHeight    = 170.0
)

// AlignHeatMaps gives the maps the same axes and colors. It must be called before drawing, even for a
// single map.
func AlignHeatMaps(maps ...*HeatMap) {
	length := time.Millisecond // never 0, because positions are divided by it
	var dists []*hist.Dist
	for _, h := range maps {
		for _, s := range h.Slices {
			length = max(length, s.To)
			dists = append(dists, s.Values)
		}
	}
	latencies, mostOps := DecadesOf(dists...), 0.0
	for _, h := range maps {
		h.length, h.latencies = length, latencies
		for _, row := range h.cells() {
			for _, ops := range row {
				mostOps = max(mostOps, ops)
			}
		}
	}
	for _, h := range maps {
		h.mostOps = mostOps
	}
}

// cells returns the number of operations in each row and column. A slice that spans several columns
// is divided evenly among them.
func (h *HeatMap) cells() [][heatColumns]float64 {
	columnAt := func(t time.Duration) int { return int(math.Round(heatColumns * float64(t) / float64(h.length))) }
	cells := make([][heatColumns]float64, h.latencies.Len()*rowsPerDecade)
	for _, s := range h.Slices {
		first := min(max(columnAt(s.From), 0), heatColumns-1)
		end := max(columnAt(s.To), first+1)
		for row, count := range h.latencies.Counts(s.Values, rowsPerDecade) {
			for column := first; column < end; column++ {
				cells[row][column] += count / float64(end-first)
			}
		}
	}
	return cells
}

// level returns the color of a cell, from 1 to heatLevels, or 0 if it is empty. The scale is
// logarithmic, so that one operation is visible next to millions.
func (h *HeatMap) level(ops float64) int {
	if ops == 0 {
		return 0
	}
	return min(1+int(heatLevels*math.Log1p(ops)/math.Log1p(h.mostOps)), heatLevels)
}

// Draw draws the heat map above its color scale. A ring marks the period of the longest operation.
func (h *HeatMap) Draw() Drawing {
	topY := belowTitleY + 2*labelGap
	if len(h.Steps) > 0 {
		topY = belowLoadY + 2*labelGap
	}
	axis, axisY := timeAxis{h.length}, topY+heatHeight
	c := newCanvas("chart timeline heat "+h.Class, h.Title+" over time", chartWidth, axisY+axisLabelsHeight+2.5*lineHeight)
	c.text("heading", 0, headingY, anchorStart, h.Title)
	if len(h.Steps) > 0 {
		h.Events.draw(c, axis, axisY)
	}
	scale := logScale{math.Pow10(h.latencies.Low), math.Pow10(h.latencies.High), axisY, topY}
	for i := range h.latencies.Len() + 1 {
		y := scale.toPixel(math.Pow10(h.latencies.Low + i))
		c.line("grid", timeAxisX, y, plotRightX, y)
		if i%2 == 0 || h.latencies.Len() < 8 { // more labels would overlap
			c.text(plainText, timeAxisX-labelGap, y+halfTextHeight, anchorEnd, h.latencies.Label(i))
		}
	}
	h.drawCells(c, axisY)

	const radius = 7.0
	fromX, toX := axis.toX(h.Longest.From), axis.toX(h.Longest.To)
	width := max(toX-fromX, 2*radius)
	c.writeMarkup(`<rect %s x="%s" y="%s" width="%s" height="%s" rx="%s"><title>%s</title></rect>`,
		c.style("ring"), px((fromX+toX-width)/2), px(scale.toPixel(h.Longest.Value)-radius),
		px(width), px(2*radius), px(radius), escape(h.Longest.String()))
	h.drawColorScale(c, axisY+axisLabelsHeight+lineHeight)
	c.text("strong small", 0, axisY+axisLabelsHeight+2*lineHeight, anchorStart, h.Longest.String())
	c.line("edge", timeAxisX, axisY, plotRightX, axisY)
	axis.drawLabels(c, axisY)
	return c.close()
}

// drawColorScale draws a line of text at y, with each color and the highest rate that it stands for.
func (h *HeatMap) drawColorScale(c *canvas, y float64) {
	const firstX, size = 205.0, 13.0
	c.text("small", 0, y, anchorStart, "operations per second, up to")
	columnSeconds := h.length.Seconds() / heatColumns
	for level := 1; level <= heatLevels; level++ {
		x := firstX + (chartWidth-firstX)*float64(level-1)/heatLevels
		ops := math.Expm1(math.Log1p(h.mostOps) * float64(level) / heatLevels) // the inverse of h.level
		c.rect(fmt.Sprint("fill level", level), x, y-size+2, size, size)
		c.text("small", x+size+tickLength, y, anchorStart, ShortNumber(ops/columnSeconds))
	}
}

// drawCells draws one path for each color, with a rectangle for each series of equal cells in a row.
func (h *HeatMap) drawCells(c *canvas, axisY float64) {
	cells := h.cells()
	toX := func(column int) string { return px(timeAxisX + (plotRightX-timeAxisX)*float64(column)/heatColumns) }
	toY := func(row int) string { return px(axisY - heatHeight*float64(row)/float64(len(cells))) }
	var paths [heatLevels + 1]strings.Builder
	for row, ops := range cells {
		first := 0
		for end := 1; end <= heatColumns; end++ {
			if level := h.level(ops[first]); end == heatColumns || h.level(ops[end]) != level {
				fmt.Fprintf(&paths[level], "M%s %sH%sV%sH%[1]sz", toX(first), toY(row), toX(end), toY(row+1))
				first = end
			}
		}
	}
	for level := 1; level <= heatLevels; level++ {
		c.writeMarkup(`<path %s d="%s"/>`, c.style(fmt.Sprint("fill level", level)), paths[level].String())
	}
}
