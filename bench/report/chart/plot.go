package chart

import (
	"slices"
	"unicode/utf8"
)

// A Plot is a chart with latency on a logarithmic vertical axis.
type Plot struct {
	Title  string
	Axis   Axis
	XLabel string
	Values []Value // for the axis of that name
	Series []Series
	// OfRates says that the vertical axis has rates in place of latencies.
	OfRates bool
	// Troubled explains the ring around such a point, in the legend.
	Troubled string
	// Objective is the latency limit in nanoseconds, which is drawn as a line unless it is 0.
	Objective float64
	// DiskLimit is a position on the horizontal axis, which is drawn as a line unless it is 0.
	DiskLimit float64

	alignedWith []Plot // whose values the axes also cover
}

// AlignPlots gives the plots the same scales.
func AlignPlots(plots []Plot) {
	for i := range plots {
		plots[i].alignedWith = plots
	}
}

// A Series is the curve of one configuration.
type Series struct {
	Name   string  // for the legend
	Class  string  // see [Class]
	Points []Point // in ascending order of X
	Mark   Mark
}

// A Point is a latency of Y nanoseconds at the position X.
type Point struct {
	X, Y      float64
	Low, High float64 // the edges of a band around the curve, or of a bar on the axis Values; 0 for none
	// Uncertain points are hollow, and the line that leads to them is dotted.
	Uncertain bool
	Troubled  bool   // the marker has a ring
	Tip       string // only a point with a tooltip gets a marker
}

// A Mark highlights the position X on the horizontal axis, unless X is 0.
type Mark struct {
	X       float64
	AtLeast bool // the mark points to the right
	Tip     string
}

// The size of a plot suits half of a page, or a phone's screen with a larger font.
const (
	chartWidth, plotHeight = 560.0, 380.0
	plotLeftX, plotRightX  = 72.0, chartWidth - 14
	plotTopY, plotBottomY  = 44.0, plotHeight - 52
	// letterWidth is the room for one character of a label in the font for phones.
	letterWidth      = 10.5
	smallLetterWidth = 7.8 // in the class "small", whose size is fixed
)

// Draw draws the plot above its legend. A plot without values only says so. Otherwise its axes
// cover its own values and objective, and those of the plots that it is aligned with.
func (p Plot) Draw() Drawing {
	c := newCanvas("chart", p.Title+", by "+p.XLabel, chartWidth, plotHeight)
	c.drawing.height = p.drawLegend(c)
	c.text("heading", 0, headingY, anchorStart, p.Title)
	xRange, yRange := newExtent(), newExtent()
	p.extendRanges(&xRange, &yRange)
	if yRange.empty() {
		c.text(plainText, chartWidth/2, plotHeight/2, anchorMiddle, "not measured")
		return c.close()
	}
	const headroom = 1.5 // above the objective, for its label
	for _, other := range p.alignedWith {
		other.extendRanges(&xRange, &yRange)
		yRange.add(other.Objective * headroom)
	}
	yRange.add(p.Objective * headroom)
	yScale := yRange.scale(plotBottomY, plotTopY)
	toX, labels := p.layout(xRange)

	p.drawAxes(c, toX, labels, yScale)
	p.drawSeries(c, toX, yScale)
	if p.DiskLimit > 0 {
		drawDiskLimit(c, toX(p.DiskLimit))
	}
	return c.close()
}

// drawAxes draws the labeled grid lines of the latencies, and the horizontal axis.
func (p Plot) drawAxes(c *canvas, toX func(float64) float64, xLabels []label, yScale logScale) {
	format := RoundDuration
	if p.OfRates {
		format = ShortNumber
	}
	for _, ns := range yScale.ticks() {
		c.line("grid", plotLeftX, yScale.toPixel(ns), plotRightX, yScale.toPixel(ns))
		c.text(plainText, plotLeftX-labelGap, yScale.toPixel(ns)+halfTextHeight, anchorEnd, format(ns))
	}
	c.line("edge", plotLeftX, plotBottomY, plotRightX, plotBottomY)
	var row labelRow
	for _, l := range xLabels {
		c.line("edge", toX(l.value), plotBottomY, toX(l.value), plotBottomY+tickLength)
		row.place(c, toX(l.value), plotBottomY+tickLabelOffset, l.text)
	}
	c.text(plainText, (plotLeftX+plotRightX)/2, plotHeight-6, anchorMiddle, p.XLabel)
}

// drawSeries draws, from back to front, the bands, the objective, the curves, their markers and
// the objective's label. An objective of 0 means that there is none.
func (p Plot) drawSeries(c *canvas, toX func(float64) float64, yScale logScale) {
	for i, s := range p.Series {
		if p.Axis == Values {
			s.drawBars(c, p.shifted(toX, i), yScale.toPixel)
		} else {
			s.drawBand(c, toX, yScale.toPixel)
		}
	}
	if p.Objective > 0 {
		c.line("objective", plotLeftX, yScale.toPixel(p.Objective), plotRightX, yScale.toPixel(p.Objective))
	}
	var markers []marker
	for i, s := range p.Series {
		markers = append(markers, s.drawCurve(c, p.shifted(toX, i), yScale.toPixel)...)
		s.drawMark(c, toX)
	}
	c.markers(markers, 3.5)
	if p.Objective > 0 {
		labelX, labelY := plotLeftX+4, yScale.toPixel(p.Objective)-6
		c.text("strong", labelX, labelY, anchorStart, "objective "+RoundDuration(p.Objective))
	}
}

// shifted moves the i-th series a little to the side on the axis Values, so that no bar hides another.
func (p Plot) shifted(toX func(float64) float64, i int) func(float64) float64 {
	if p.Axis != Values {
		return toX
	}
	count := float64(len(p.Series))
	shift := min(7, 36/count) * (float64(i) - (count-1)/2)
	return func(x float64) float64 { return toX(x) + shift }
}

// ringRadius is that of the ring around a troubled point.
const ringRadius = 8

// drawLegend draws a sample and the name of each curve below the plot, and returns where they end. A plot
// over Values is shown at a smaller size, and so has larger names.
func (p Plot) drawLegend(c *canvas) (bottomY float64) {
	const sampleWidth = 24
	x, y := 0.0, plotHeight+lineHeight-halfTextHeight
	addEntry := func(text string, large bool, drawSample func(x, y float64)) {
		class, width := "strong small", sampleWidth+labelGap+smallTextWidth(text)
		if large {
			class, width = "strong", sampleWidth+labelGap+letterWidth*float64(utf8.RuneCountInString(text))
		}
		if x > 0 && x+width > chartWidth {
			x, y = 0, y+lineHeight
		}
		drawSample(x, y-halfTextHeight)
		c.text(class, x+sampleWidth+labelGap, y, anchorStart, text)
		x += width + 2*labelGap
	}
	anyTroubled := false
	for _, s := range p.Series {
		addEntry(s.Name, p.Axis == Values, func(x, y float64) { c.line("curve "+s.Class, x, y, x+sampleWidth, y) })
		anyTroubled = anyTroubled || slices.ContainsFunc(s.Points, func(q Point) bool { return q.Troubled })
	}
	if anyTroubled {
		addEntry(p.Troubled, false, func(x, y float64) { c.dot("ring", x+sampleWidth/2, y, ringRadius, p.Troubled) })
	}
	return y + labelGap
}

// smallTextWidth returns the room for a text of the class "small".
func smallTextWidth(text string) float64 {
	return smallLetterWidth * float64(utf8.RuneCountInString(text))
}

// drawDiskLimit draws a vertical line, with its label on the side that has more room.
func drawDiskLimit(c *canvas, x float64) {
	const text = "disk's limit"
	const lineTopY, textY, textGap = plotTopY - 14, plotBottomY - 8, 6
	c.line("objective", x, lineTopY, x, plotBottomY)
	if x > (plotLeftX+plotRightX)/2 {
		c.text("strong", x-textGap, textY, anchorEnd, text)
	} else {
		c.text("strong", x+textGap, textY, anchorStart, text)
	}
}

// extendRanges widens the two ranges to cover the points, bands, marks and disk limit of p.
func (p Plot) extendRanges(xRange, yRange *extent) {
	xRange.add(p.DiskLimit)
	for _, s := range p.Series {
		xRange.add(s.Mark.X)
		for _, q := range s.Points {
			xRange.add(q.X)
			yRange.add(q.Y)
			yRange.add(q.Low)
			yRange.add(q.High)
		}
	}
}

// drawBand shades the area between the Low and High values of the points.
func (s Series) drawBand(c *canvas, toX, toY func(float64) float64) {
	var upper, lower []point
	for _, p := range s.Points {
		if p.High > 0 { // 0 means that the point has no band
			upper = append(upper, point{toX(p.X), toY(p.High)})
			lower = append(lower, point{toX(p.X), toY(p.Low)})
		}
	}
	c.area("band "+s.Class, upper, lower)
}

// drawBars draws a vertical line from the Low to the High value of each point.
func (s Series) drawBars(c *canvas, toX, toY func(float64) float64) {
	for _, p := range s.Points {
		if p.High > p.Low {
			c.line("spread "+s.Class, toX(p.X), toY(p.Low), toX(p.X), toY(p.High))
		}
	}
}

// drawCurve connects the points, and returns a marker for each that has a tooltip. Uncertain points
// have their own style, so the curve is drawn in segments of equal style.
func (s Series) drawCurve(c *canvas, toX, toY func(float64) float64) (markers []marker) {
	classOf := func(kind string, p Point) string {
		if p.Uncertain {
			kind += " uncertain"
		}
		return kind + " " + s.Class
	}
	var segment []point
	for i, p := range s.Points {
		segment = append(segment, point{toX(p.X), toY(p.Y)})
		styleEnds := i+1 == len(s.Points) || s.Points[i+1].Uncertain != p.Uncertain
		if styleEnds {
			c.polyline(classOf("curve", p), segment)
			segment = segment[len(segment)-1:] // the next segment starts where this one ends
		}
	}
	for _, p := range s.Points {
		if p.Troubled {
			c.dot("ring", toX(p.X), toY(p.Y), ringRadius, p.Tip)
		}
		if p.Tip != "" {
			markers = append(markers, marker{point{toX(p.X), toY(p.Y)}, classOf("marker", p), p.Tip})
		}
	}
	return markers
}

// drawMark draws s.Mark as a vertical line with a triangle on top. The triangle points right for a
// lower bound, and otherwise down.
func (s Series) drawMark(c *canvas, toX func(float64) float64) {
	if s.Mark.X == 0 { // the series has no mark
		return
	}
	const size = 11
	markX := toX(s.Mark.X)
	c.line("mark "+s.Class, markX, plotTopY, markX, plotBottomY)
	tooltip := s.Mark.Tip
	if s.Mark.AtLeast {
		const tipToBaseX, tipToBaseY = -size, 0 // points right
		c.triangle("marker "+s.Class, markX+size, plotTopY, tipToBaseX, tipToBaseY, tooltip)
	} else {
		const tipToBaseX, tipToBaseY = 0, -size // points down
		c.triangle("marker "+s.Class, markX, plotTopY+size/2, tipToBaseX, tipToBaseY, tooltip)
	}
}

// A labelRow draws centered labels from left to right, and omits those that have no room.
type labelRow struct{ nextFreeX float64 }

// place draws text centered on x, unless it would overlap the previous label.
func (r *labelRow) place(c *canvas, x, y float64, text string) {
	halfWidth := float64(utf8.RuneCountInString(text)) * letterWidth / 2
	x = min(x, chartWidth-halfWidth) // keeps the label inside the chart
	if x-halfWidth >= r.nextFreeX {
		c.text(plainText, x, y, anchorMiddle, text)
		r.nextFreeX = x + halfWidth + letterWidth/2
	}
}
