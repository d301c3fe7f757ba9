package chart

import (
	"fmt"
	"math"
	"sort"
)

// CurvePoint is one point of a percentile curve. One in Tail operations took longer than Nanos
// nanoseconds, so a Tail of 1000 is p99.9. Low and High give the range of this percentile across
// the individual runs. They are NaN if the runs have too few operations.
type CurvePoint struct {
	Tail, Nanos, Low, High float64
}

// Curve is the latency distribution of one configuration. Its points are in ascending order of
// Tail, and the last point is the maximum.
type Curve struct {
	Name   string
	Class  string // color and line style; see [Class]
	Points []CurvePoint
}

// Percentiles is a chart of latency by percentile. As in HdrHistogram plots, the horizontal axis is
// logarithmic so that the tail is expanded.
type Percentiles struct {
	Title  string
	Curves []Curve
	// Floor is the noise floor: the difference between two measurements of one configuration. It is
	// drawn in the background as a band from Low to High.
	Floor []CurvePoint
	// Min and Max set the range of the latency axis in nanoseconds, so that adjacent charts can
	// share it. If they are zero, the axis fits the curves.
	Min, Max float64
	Wide     bool // see [Width]
}

// Extent returns the smallest and largest latency of the curves. It returns false if no latency is
// greater than zero.
func (f Percentiles) Extent() (low, high float64, ok bool) {
	e := newExtent()
	for _, c := range f.Curves {
		for _, p := range c.Points {
			e.add(p.Nanos)
			e.add(p.Low)
			e.add(p.High)
		}
	}
	return e.min, e.max, !e.empty()
}

const (
	percentilesHeight = 320.0
	labelGap          = 17.0 // line spacing, allowing for the larger font on narrow screens
)

// marked lists the percentiles that get a marker and an axis label.
var marked = []struct {
	tail  float64
	label string
}{{2, "50"}, {10, "90"}, {100, "99"}, {1e3, "99.9"}, {1e4, "99.99"}, {1e5, "99.999"}, {1e6, "99.9999"}, {1e7, "99.99999"}}

// SVG returns the chart as SVG markup, or "" if it has no values.
func (f Percentiles) SVG() string {
	low, high, ok := f.Extent()
	if !ok {
		return ""
	}
	if f.Min > 0 && f.Max > f.Min {
		low, high = f.Min, f.Max
	}
	low, high = extent{low, high}.rounded()
	tail := 10.0
	for _, c := range f.Curves {
		if n := len(c.Points); n > 0 {
			tail = math.Max(tail, c.Points[n-1].Tail)
		}
	}
	x := logScale{1, tail, 64, Width(f.Wide) - 78}
	y := logScale{low, high, percentilesHeight - 44, 48}

	c := newCanvas("percentiles", f.Title, f.describe(), Width(f.Wide), percentilesHeight)
	c.text("heading", 0, 14, start, f.Title)
	c.text("axis", 0, 33, start, "latency (log scale)")
	latencyAxis(c, y, x.from, x.upTo)
	for _, m := range marked {
		if m.tail > tail {
			break
		}
		at := x.at(m.tail)
		c.line("grid minor", at, y.from, at, y.upTo)
		c.text("tick", at, y.from+16, middle, m.label)
	}
	c.text("axis", (x.from+x.upTo)/2, percentilesHeight-8, middle, "percentile")
	drawBand(c, "noise", f.Floor, x, y)
	for _, curve := range f.Curves {
		drawBand(c, "band "+curve.Class, curve.Points, x, y)
	}
	for _, curve := range f.Curves {
		drawCurve(c, curve, x, y)
	}
	f.labelEnds(c, x, y)
	return c.close()
}

// latencyAxis draws the horizontal grid lines and their labels.
func latencyAxis(c *canvas, y logScale, left, right float64) {
	for _, t := range y.ticks() {
		at := y.at(t.value)
		if !t.major {
			c.line("grid minor", left, at, right, at)
			continue
		}
		c.line("grid", left, at, right, at)
		c.text("tick", left-8, at+4, end, axisLabel(t.value))
	}
}

// axisLabel formats a round duration without the trailing zeros that Duration would print.
func axisLabel(ns float64) string {
	u := unitFor(ns)
	return Significant(ns/u.nanos, 1) + " " + u.name
}

func drawBand(c *canvas, class string, points []CurvePoint, x, y logScale) {
	var upper, lower []point
	for _, p := range points {
		if math.IsNaN(p.Low) || math.IsNaN(p.High) || p.Tail > x.max {
			continue
		}
		upper = append(upper, point{x.at(p.Tail), y.at(p.High)})
		lower = append(lower, point{x.at(p.Tail), y.at(p.Low)})
	}
	c.area(class, upper, lower)
}

func drawCurve(c *canvas, curve Curve, x, y logScale) {
	var line []point
	for _, p := range curve.Points {
		if p.Tail <= x.max {
			line = append(line, point{x.at(p.Tail), y.at(p.Nanos)})
		}
	}
	c.polyline("curve "+curve.Class, line)
	for _, m := range marked {
		if v, ok := curve.at(m.tail); ok {
			c.dot("marker "+curve.Class, x.at(m.tail), y.at(v), 2.6, fmt.Sprintf("%s p%s %s", curve.Name, m.label, Duration(v)))
		}
	}
}

// at interpolates the latency at the given x coordinate, where 1000 stands for p99.9. It returns
// false past the end of the curve.
func (c Curve) at(tail float64) (ns float64, ok bool) {
	i := sort.Search(len(c.Points), func(i int) bool { return c.Points[i].Tail >= tail*0.9999 })
	if i == len(c.Points) {
		return 0, false
	}
	q := c.Points[i]
	if i == 0 || q.Tail <= tail*1.0001 {
		return q.Nanos, true
	}
	p := c.Points[i-1]
	part := math.Log(tail/p.Tail) / math.Log(q.Tail/p.Tail)
	return p.Nanos + part*(q.Nanos-p.Nanos), true
}

// labelEnds labels the end of each curve with its maximum.
func (f Percentiles) labelEnds(c *canvas, x, y logScale) {
	type label struct {
		curve Curve
		last  CurvePoint
	}
	var labels []label
	for _, curve := range f.Curves {
		if n := len(curve.Points); n > 0 {
			labels = append(labels, label{curve, curve.Points[n-1]})
		}
	}
	sort.SliceStable(labels, func(i, j int) bool { return labels[i].last.Nanos > labels[j].last.Nanos })
	preferred := make([]float64, len(labels))
	for i, l := range labels {
		preferred[i] = y.at(l.last.Nanos)
	}
	for i, at := range spreadLabels(preferred, labelGap, y.from-6) {
		l := labels[i]
		c.dot("marker "+l.curve.Class, x.at(l.last.Tail), preferred[i], 3.4, l.curve.Name+" max "+Duration(l.last.Nanos))
		c.text("end "+l.curve.Class, x.upTo+8, at+4, start, Duration(l.last.Nanos))
	}
}

func (f Percentiles) describe() string {
	s := "Latency by percentile, both axes logarithmic."
	for _, c := range f.Curves {
		if n := len(c.Points); n > 0 {
			s += fmt.Sprintf(" The maximum of %s is %s.", c.Name, Duration(c.Points[n-1].Nanos))
		}
	}
	return s
}
