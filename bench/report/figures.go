package report

import (
	"fmt"
	"math"
	"slices"

	"commitlab/bench/hist"
	"commitlab/bench/report/chart"
	"commitlab/bench/result"
	"commitlab/bench/stat"
)

// panels are the tags of an operation that its figures show: the times that depend least
// on the machine, without and with waiting, as far as they were recorded.
func (g *Group) panels(op string) []string {
	var tags []string
	for _, kinds := range [][]result.Kind{{result.Own, result.Service}, {result.Sojourn, result.Response}} {
		for _, kind := range kinds {
			if tag := result.Tag(op, kind); g.has(tag) {
				tags = append(tags, tag)
				break
			}
		}
	}
	return tags
}

// has reports whether any cell recorded anything under the tag.
func (g *Group) has(tag string) bool {
	return slices.ContainsFunc(g.Cells, func(c *Cell) bool { return c.Latency[tag].Count() > 0 })
}

// percentileFigures draws the panels of an operation on the same latency axis.
func (g *Group) percentileFigures(op string) []string {
	var figures []chart.Percentiles
	low, high := math.Inf(1), math.Inf(-1)
	for _, tag := range g.panels(op) {
		f := chart.Percentiles{Title: tagText(tag), Curves: g.curves(tag), Floor: g.floorBand(tag)}
		if l, h, ok := f.Extent(); ok {
			low, high = min(low, l), max(high, h)
			figures = append(figures, f)
		}
	}
	var out []string
	for _, f := range figures {
		f.Min, f.Max = low, high
		out = append(out, f.SVG())
	}
	return out
}

// tagText names a distribution: append own time.
func tagText(tag string) string {
	op, kind := splitTag(tag)
	if kind == "" {
		return "hiccup: how late a thread wakes up that only sleeps"
	}
	return fmt.Sprintf("%s %s time", op, kind)
}

func (g *Group) curves(tag string) []chart.Curve {
	var curves []chart.Curve
	for _, c := range g.Cells {
		d := c.Latency[tag]
		if d == nil || d.Count() == 0 {
			continue
		}
		curve := chart.Curve{Name: c.Label, Class: c.class, Points: Points(d)}
		c.band(tag, curve.Points)
		curves = append(curves, curve)
	}
	return curves
}

// Points is the distribution as a curve that ends at its exact maximum.
func Points(d *hist.Dist) []chart.CurvePoint {
	var out []chart.CurvePoint
	for i, ns := range curve(d) {
		out = append(out, chart.CurvePoint{Tail: tailAt(i), Nanos: ns, Low: math.NaN(), High: math.NaN()})
	}
	return append(out, chart.CurvePoint{Tail: float64(d.Count()), Nanos: at(d, 100), Low: math.NaN(), High: math.NaN()})
}

// band notes the smallest and largest value of single runs at each point that
// all shown runs reach, if there are at least two of them.
func (c *Cell) band(tag string, points []chart.CurvePoint) {
	runs := c.shown()
	if len(runs) < 2 {
		return
	}
	for i := range points[:len(points)-1] {
		low, high := math.Inf(1), math.Inf(-1)
		for _, r := range runs {
			l := r.Latency[tag]
			if l == nil || i >= len(l.Curve) {
				return
			}
			low, high = min(low, l.Curve[i]), max(high, l.Curve[i])
		}
		points[i].Low, points[i].High = low, high
	}
}

// floorBand is the noise floor along the curve of the first configuration: at each point
// its latency times the interval by which it differs from itself (A/A). Nil where that was
// not measured in enough blocks.
func (g *Group) floorBand(tag string) []chart.CurvePoint {
	base, m := g.Cells[0], metricOf(tag, "p50")
	floor := g.floor(base, m)
	if floor == nil || floor.To != base {
		return nil
	}
	out := Points(base.Latency[tag])
	for i := range out {
		var a, b []float64
		for _, r := range g.judged(base, m) {
			for _, twin := range g.judged(floor.Of, m) {
				x, y := r.Latency[tag], twin.Latency[tag]
				if r.Block == twin.Block && x != nil && y != nil && i < min(len(x.Curve), len(y.Curve)) {
					a, b = append(a, x.Curve[i]), append(b, y.Curve[i])
				}
			}
		}
		if len(a) < floor.Needed { // the blocks are too short for percentiles this high
			return out[:i]
		}
		ratios, _ := stat.LogRatios(a, b)
		if len(ratios) < floor.Needed { // the shortest own times may be 0, which has no ratio
			continue
		}
		_, low, high, _ := stat.SignedRankInterval(ratios, confidence)
		out[i].Low, out[i].High = out[i].Nanos*math.Exp(min(low, 0)), out[i].Nanos*math.Exp(max(high, 0))
	}
	return out
}

// ratioFigure draws the comparisons of a tag with the first configuration.
func (g *Group) ratioFigure(tag string) string {
	f := chart.Ratios{Title: "ratio of " + tagText(tag), Noise: g.noiseIntervals(tag)}
	for _, statistic := range Statistics {
		for _, c := range g.Cells {
			p := g.comparison(c, metricOf(tag, statistic.Name))
			if p == nil {
				continue
			}
			f.Base = p.To.Label
			if c.Side != "" {
				f.Base = "A"
			}
			low, high := p.bounds()
			f.Rows = append(f.Rows, chart.RatioRow{
				Name: c.Label, Statistic: statistic.Name, Primary: p.Primary, Class: c.class,
				Estimate: p.Ratio, Low: low, High: high, Blocks: p.ratios(),
			})
		}
	}
	return f.SVG()
}

// noiseIntervals returns what the A/A pair, if there is one with enough
// blocks, differed by in each statistic.
func (g *Group) noiseIntervals(tag string) map[string]chart.Interval {
	out := map[string]chart.Interval{}
	for _, c := range g.checks {
		for _, s := range Statistics {
			if p := g.comparison(c.Of, metricOf(tag, s.Name)); p != nil && c.Kind == result.AA && p.Enough {
				out[s.Name] = chart.Interval{Low: p.Low, High: p.High}
			}
		}
	}
	return out
}
