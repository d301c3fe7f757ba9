package chart

import (
	"fmt"
	"math"
)

// RatioRow compares one configuration with the base configuration at one percentile. A ratio below
// 1 means lower latency.
type RatioRow struct {
	Name      string // label of the configuration
	Statistic string // such as "p50" or "p99"
	Primary   bool   // whether to mark the row as a primary metric
	Class     string
	Estimate  float64
	Low, High float64   // confidence interval, or NaN
	Blocks    []float64 // the ratio of each block
}

// Ratios is a chart of ratios and their confidence intervals on a logarithmic axis.
type Ratios struct {
	Title string
	Base  string // name of the base configuration
	Rows  []RatioRow
	// Noise holds the range of ratios that count as measurement noise, keyed by percentile name.
	// Each range is drawn as a background band in the rows of its percentile.
	Noise map[string]Interval
	Wide  bool // see [Width]
}

// Interval is a range of ratios.
type Interval struct{ Low, High float64 }

const (
	ratiosRow = 38.0 // height of a line of text plus the markers below it
	ratiosGap = 12.0 // space between the rows of different percentiles
)

// SVG returns the chart as SVG markup, or "" if it has no rows.
func (f Ratios) SVG() string {
	e := newExtent()
	e.add(1)
	for _, r := range f.Rows {
		for _, v := range append([]float64{r.Estimate, r.Low, r.High}, r.Blocks...) {
			e.add(v)
		}
	}
	for _, n := range f.Noise {
		e.add(n.Low)
		e.add(n.High)
	}
	if len(f.Rows) == 0 || e.min == e.max {
		return ""
	}
	const top = 62.0
	ys, bottom := f.layout(top)
	low, high := e.rounded()
	x := logScale{low, high, 94, Width(f.Wide) - 20}

	c := newCanvas("ratios", f.Title, f.describe(), Width(f.Wide), bottom+44)
	c.text("heading", 0, 14, start, f.Title)
	for _, t := range x.ticks() {
		at := x.at(t.value)
		if !t.major {
			c.line("grid minor", at, top-8, at, bottom)
			continue
		}
		c.line("grid", at, top-8, at, bottom)
		c.text("tick", at, bottom+16, middle, "×"+Significant(t.value, 1))
	}
	c.line("one", x.at(1), top-8, x.at(1), bottom)
	c.text("axis", 0, 33, start, "left is faster; the vertical line marks "+f.Base)
	c.text("axis", (x.from+x.upTo)/2, bottom+36, middle, "ratio (log scale)")
	for i, r := range f.Rows {
		if n, ok := f.Noise[r.Statistic]; ok {
			c.rect("noise", x.at(n.Low), ys[i], x.at(n.High)-x.at(n.Low), ratiosRow)
		}
		f.drawRow(c, i, r, x, ys[i])
	}
	return c.close()
}

// layout returns the upper edge of each row and the lower edge of the last.
func (f Ratios) layout(top float64) (ys []float64, bottom float64) {
	y := top
	for i, r := range f.Rows {
		if i > 0 && r.Statistic != f.Rows[i-1].Statistic {
			y += ratiosGap
		}
		ys = append(ys, y)
		y += ratiosRow
	}
	return ys, y
}

// drawRow draws a row whose upper edge is at top.
func (f Ratios) drawRow(c *canvas, i int, r RatioRow, x logScale, top float64) {
	text, y := top+14, top+27
	if i == 0 || f.Rows[i-1].Statistic != r.Statistic {
		name := r.Statistic
		if r.Primary {
			name += "*"
		}
		c.text("statistic", 0, text, start, name)
	}
	c.text("end "+r.Class, x.from, text, start, r.Name)
	for _, b := range r.Blocks {
		c.dot("block "+r.Class, x.at(b), y, 3, "")
	}
	label := Ratio(r.Estimate)
	if !math.IsNaN(r.Low) && !math.IsNaN(r.High) {
		c.line("interval "+r.Class, x.at(r.Low), y, x.at(r.High), y)
		label += fmt.Sprintf("  (%s–%s)", Significant(r.Low, 3), Significant(r.High, 3))
	}
	c.diamond("estimate "+r.Class, x.at(r.Estimate), y, 5.5, fmt.Sprintf("%s %s %s", r.Name, r.Statistic, label))
	c.text("value", Width(f.Wide), text, end, label)
}

func (f Ratios) describe() string {
	s := fmt.Sprintf("Latency relative to %s on a logarithmic axis; ratios below 1 mean lower latency.", f.Base)
	for _, r := range f.Rows {
		s += fmt.Sprintf(" %s %s %s.", r.Name, r.Statistic, Ratio(r.Estimate))
	}
	return s
}
