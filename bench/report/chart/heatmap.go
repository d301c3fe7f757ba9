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
	Slices []Slice // at least one

	// AlignHeatMaps sets these.
	length    time.Duration
	latencies Decades
	mostOps   float64 // in one cell
}

// A Slice holds the operations that ended in a period. The longest of them ended at about MaxAt.
type Slice struct {
	From, To, MaxAt time.Duration
	Values          *hist.Dist // not empty
}

// A heat map has a fixed number of cells, so its size does not depend on the length of the run.
const (
	heatColumns   = 120
	rowsPerDecade = 5
	heatLevels    = 5 // of color; chart.css has a class for each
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

// SVG returns the heat map as an <svg> element. A ring marks the longest operation.
func (h *HeatMap) SVG() string {
	topY := belowTitleY + 2*labelGap
	if len(h.Steps) > 0 {
		topY = belowLoadY + 2*labelGap
	}
	axis, axisY := timeAxis{h.length}, topY+heatHeight
	c := newCanvas("chart timeline heat "+h.Class, h.Title+" over time", chartWidth, axisY+axisLabelsHeight)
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

	longest := h.Slices[0]
	for _, s := range h.Slices {
		if s.Values.Max() > longest.Values.Max() {
			longest = s
		}
	}
	ns := float64(longest.Values.Max())
	summary := fmt.Sprintf("max %s at %s", Duration(ns), Elapsed(longest.MaxAt))
	c.text(plainText, plotRightX, headingY, anchorEnd, summary)
	c.dot("ring", axis.toX(longest.MaxAt), scale.toPixel(ns), 8, summary)
	c.line("edge", timeAxisX, axisY, plotRightX, axisY)
	axis.drawLabels(c, axisY)
	return c.close()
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
		c.writeMarkup(`<path class="fill level%d" d="%s"/>`, level, paths[level].String())
	}
}
