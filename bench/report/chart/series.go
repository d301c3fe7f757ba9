package chart

import "fmt"

// Series is a chart of one metric over repeated benchmark results, oldest first. It also shows the
// median of each period between two detected changes.
type Series struct {
	Title   string
	Class   string
	Values  []float64
	Names   []string  // tooltip of each value
	Changes []int     // index of the first value after each change point
	Levels  []float64 // median of each segment; one more entry than Changes
	Wide    bool      // see [Width]
}

const seriesHeight = 170.0

// SVG returns the chart as SVG markup, or "" if it has no values.
func (f Series) SVG() string {
	e := newExtent()
	for _, v := range f.Values {
		e.add(v)
	}
	if e.empty() {
		return ""
	}
	y := logScale{e.min / 1.1, e.max * 1.1, seriesHeight - 10, 30}
	x := func(i float64) float64 { return 20 + (Width(f.Wide)-70)*(i+0.5)/float64(len(f.Values)) }
	c := newCanvas("series "+f.Class, f.Title, fmt.Sprintf("Trend of %d values with %d change points.", len(f.Values), len(f.Changes)), Width(f.Wide), seriesHeight)
	c.text("heading", 0, 14, start, f.Title)
	from := 0
	for i, level := range f.Levels {
		to := len(f.Values)
		if i < len(f.Changes) {
			to = f.Changes[i]
			c.line("one", x(float64(to)-0.5), y.upTo, x(float64(to)-0.5), y.from)
		}
		c.line("interval", x(float64(from)-0.4), y.at(level), x(float64(to)-0.6), y.at(level))
		if i > 0 {
			c.text("value", x(float64(from)-0.4), y.upTo-2, start, Ratio(level/f.Levels[i-1]))
		}
		from = to
	}
	for i, v := range f.Values {
		c.dot("marker", x(float64(i)), y.at(v), 3.5, f.Names[i])
	}
	return c.close()
}
