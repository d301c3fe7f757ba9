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
	// Include lists latencies that the vertical axis must cover, so that plots can share a scale.
	Include []float64
	Periods []Period
	// Events lists ascending positions on the horizontal axis, which are marked with ticks at the top.
	Events []float64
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

// A Period is a labeled range of the horizontal axis.
type Period struct {
	From, To float64
	Label    string
	Backlog  []Point // whose Y is in bytes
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
	xs, ys := p.extents()
	if ys.empty() {
		c.text("", width/2, height/2, middle, "not measured")
		return c.close()
	}
	for _, ns := range p.Include {
		ys.add(ns)
	}
	ys.add(p.Objective * 1.5) // leaves room for the label
	low, high := ys.rounded()
	y := logScale{low, high, bottom, top}
	x, labels := p.Axis.layout(xs)

	p.drawPeriods(c, x)
	p.drawBacklog(c, x)
	p.drawEvents(c, x)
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
	if p.DiskLimit > 0 {
		c.line("objective", x(p.DiskLimit), top-14, x(p.DiskLimit), bottom)
		if label := "disk's limit"; x(p.DiskLimit) > (left+right)/2 {
			c.text("strong", x(p.DiskLimit)-6, bottom-8, end, label)
		} else {
			c.text("strong", x(p.DiskLimit)+6, bottom-8, start, label)
		}
	}
	return c.close()
}

// extents returns the ranges of the positions and of the latencies.
func (p Plot) extents() (xs, ys extent) {
	xs, ys = newExtent(), newExtent()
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
	for _, period := range p.Periods {
		xs.add(period.To)
	}
	return xs, ys
}

func (p Plot) drawPeriods(c *canvas, x func(float64) float64) {
	var row labelRow
	for i, period := range p.Periods {
		from, to := x(period.From), x(period.To)
		if i%2 == 1 {
			c.rect("period", from, top, to-from, bottom-top)
		}
		row.place(c, (from+to)/2, top-4, period.Label)
	}
}

// drawBacklog draws an area whose maximum is at half of the height, and labels that maximum.
func (p Plot) drawBacklog(c *canvas, x func(float64) float64) {
	bytes := newExtent()
	for _, period := range p.Periods {
		for _, q := range period.Backlog {
			bytes.add(q.Y)
		}
	}
	if bytes.empty() {
		return
	}
	for _, period := range p.Periods {
		var upper, lower []point
		for _, q := range period.Backlog {
			upper, lower = append(upper, point{x(q.X), bottom - (bottom-top)/2*q.Y/bytes.max}), append(lower, point{x(q.X), bottom})
		}
		c.area("backlog", upper, lower)
	}
	c.text("", right, height-6, end, "backlog ≤ "+Significant(bytes.max/1e6, 2)+" MB")
}

// drawEvents omits the ticks that would overlap.
func (p Plot) drawEvents(c *canvas, x func(float64) float64) {
	last := 0.0
	for _, event := range p.Events {
		if at := x(event); at >= last+1 && at <= right {
			c.line("edge", at, top, at, top+6)
			last = at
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
		if i+1 == len(s.Points) || s.Points[i+1].Uncertain != p.Uncertain {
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
	if x = min(x, width-half); x-half >= r.used {
		c.text("", x, y, middle, text)
		r.used = x + half + letterWidth/2
	}
}
