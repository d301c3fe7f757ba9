package chart

import (
	"unicode/utf8"
)

// A Plot is a chart with latency on a logarithmic vertical axis.
type Plot struct {
	Title  string
	Axis   Axis
	XLabel string
	Series []Series
	// Objective is the latency limit in nanoseconds, which is drawn as a line unless it is 0.
	Objective float64
	// DiskLimit is a position on the horizontal axis, which is drawn as a line unless it is 0.
	DiskLimit float64

	peers []Plot // whose values the axes also cover
}

// AlignPlots gives plots the same scales, and returns them.
func AlignPlots(plots ...Plot) []Plot {
	for i := range plots {
		plots[i].peers = plots
	}
	return plots
}

// A Series is the curve of one configuration.
type Series struct {
	Class  string  // see [Class]
	Points []Point // in ascending order of X
	Mark   Mark
}

// A Point is a latency of Y nanoseconds at the position X.
type Point struct {
	X, Y      float64
	Low, High float64 // the edges of a band around the curve; 0 for none
	// Uncertain points are hollow, and the line that leads to them is dotted.
	Uncertain bool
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
	width, height = 560.0, 340.0
	left, right   = 72.0, width - 14
	top, bottom   = 44.0, height - 52
	// letterWidth is the room for one character of a label in the font for phones.
	letterWidth = 10.5
)

// SVG returns the plot as an <svg> element.
func (p Plot) SVG() string {
	c := newCanvas("chart", p.Title+" against "+p.XLabel, width, height)
	c.text("heading", 0, 17, start, p.Title)
	xs, ys := newExtent(), newExtent()
	p.extend(&xs, &ys)
	if ys.empty() {
		c.text("", width/2, height/2, middle, "not measured")
		return c.close()
	}
	const headroom = 1.5 // above the objective, for its label
	for _, peer := range p.peers {
		peer.extend(&xs, &ys)
		ys.add(peer.Objective * headroom)
	}
	ys.add(p.Objective * headroom)
	low, high := ys.rounded()
	y := logScale{low, high, bottom, top}
	x, labels := p.Axis.layout(xs)

	p.drawAxes(c, x, labels, y)
	p.drawSeries(c, x, y)
	if p.DiskLimit > 0 {
		drawDiskLimit(c, x(p.DiskLimit))
	}
	return c.close()
}

func (p Plot) drawAxes(c *canvas, x func(float64) float64, labels []label, y logScale) {
	for _, ns := range y.ticks() {
		c.line("grid", left, y.at(ns), right, y.at(ns))
		c.text("", left-8, y.at(ns)+4, end, RoundDuration(ns))
	}
	c.line("edge", left, bottom, right, bottom)
	var row labelRow
	for _, l := range labels {
		c.line("edge", x(l.value), bottom, x(l.value), bottom+5)
		row.place(c, x(l.value), bottom+22, l.text)
	}
	c.text("", (left+right)/2, height-6, middle, p.XLabel)
}

// drawSeries draws, from back to front, the bands, the objective, the curves and the objective's
// label.
func (p Plot) drawSeries(c *canvas, x func(float64) float64, y logScale) {
	for _, s := range p.Series {
		s.drawBand(c, x, y.at)
	}
	if p.Objective > 0 {
		c.line("objective", left, y.at(p.Objective), right, y.at(p.Objective))
	}
	for _, s := range p.Series {
		s.drawCurve(c, x, y.at)
		s.drawMark(c, x)
	}
	if p.Objective > 0 {
		c.text("strong", left+4, y.at(p.Objective)-6, start, "objective "+RoundDuration(p.Objective))
	}
}

// drawDiskLimit draws a vertical line, with its label on the side that has more room.
func drawDiskLimit(c *canvas, x float64) {
	const text = "disk's limit"
	c.line("objective", x, top-14, x, bottom)
	if x > (left+right)/2 {
		c.text("strong", x-6, bottom-8, end, text)
	} else {
		c.text("strong", x+6, bottom-8, start, text)
	}
}

// extend adds the positions to xs and the latencies to ys.
func (p Plot) extend(xs, ys *extent) {
	xs.add(p.DiskLimit)
	for _, s := range p.Series {
		xs.add(s.Mark.X)
		for _, q := range s.Points {
			xs.add(q.X)
			ys.add(q.Y)
			ys.add(q.Low)
			ys.add(q.High)
		}
	}
}

func (s Series) drawBand(c *canvas, x, y func(float64) float64) {
	var upper, lower []point
	for _, p := range s.Points {
		if p.High > 0 {
			upper = append(upper, point{x(p.X), y(p.High)})
			lower = append(lower, point{x(p.X), y(p.Low)})
		}
	}
	c.area("band "+s.Class, upper, lower)
}

func (s Series) drawCurve(c *canvas, x, y func(float64) float64) {
	class := func(kind string, p Point) string {
		if p.Uncertain {
			kind += " uncertain"
		}
		return kind + " " + s.Class
	}
	var line []point
	for i, p := range s.Points {
		line = append(line, point{x(p.X), y(p.Y)})
		styleEnds := i+1 == len(s.Points) || s.Points[i+1].Uncertain != p.Uncertain
		if styleEnds {
			c.polyline(class("curve", p), line)
			line = line[len(line)-1:]
		}
	}
	for _, p := range s.Points {
		if p.Tip != "" {
			c.dot(class("marker", p), x(p.X), y(p.Y), 3.5, p.Tip)
		}
	}
}

func (s Series) drawMark(c *canvas, x func(float64) float64) {
	if s.Mark.X == 0 {
		return
	}
	const size = 11
	at := x(s.Mark.X)
	c.line("mark "+s.Class, at, top, at, bottom)
	if s.Mark.AtLeast {
		c.triangle("marker "+s.Class, at+size, top, -size, 0, s.Mark.Tip)
	} else {
		c.triangle("marker "+s.Class, at, top+size/2, 0, -size, s.Mark.Tip)
	}
}

// A labelRow draws centered labels from left to right, and omits those that have no room.
type labelRow struct{ used float64 }

func (r *labelRow) place(c *canvas, x, y float64, text string) {
	half := float64(utf8.RuneCountInString(text)) * letterWidth / 2
	x = min(x, width-half)
	if x-half >= r.used {
		c.text("", x, y, middle, text)
		r.used = x + half + letterWidth/2
	}
}
