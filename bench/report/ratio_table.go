package report

import (
	"fmt"
	"math"
	"slices"

	"commitlab/bench/report/chart"
	"commitlab/bench/result"
	"commitlab/bench/stat"
)

// wanted states in words what a study wants of a ratio, NoData for nothing.
func (p *Comparison) wanted() string {
	least := "at least " + chart.Significant(p.Asked.AtLeast, 3)
	most := "at most " + chart.Significant(p.Asked.AtMost, 3)
	switch {
	case p.Asked.AtLeast > 0 && p.Asked.AtMost > 0:
		return least + ", " + most
	case p.Asked.AtLeast > 0:
		return least
	case p.Asked.AtMost > 0:
		return most
	}
	return chart.NoData
}

// What can be shown of a ratio that is wanted.
const (
	shownYes = "yes"
	shownNo  = "no"
)

// shown reports whether what is wanted was shown: yes or no if all of the interval is
// on one side of each bound, NoData if nothing is wanted or there is no conclusion.
func (p *Comparison) shown() string {
	low, high := p.Asked.AtLeast, p.Asked.AtMost
	if low == 0 && high == 0 || !p.Enough || len(p.Uncounted) > 0 {
		return chart.NoData
	}
	switch {
	case p.Low >= low && (high == 0 || p.High <= high):
		return shownYes
	case p.High < low || high > 0 && p.Low > high:
		return shownNo
	}
	return string(NotTold)
}

// ratioTable shows the ratios that the studies ask for.
func (r *Report) ratioTable() table {
	t := table{
		ID: "ratios", Title: "Ratios",
		Caption: "What the study sets out to show: a figure divided by another of the same block, or by a time that is wanted. Both figures are medians of the blocks; the ratio is estimated block by block, and may differ from theirs. Shown: yes or no if all of the interval is on one side.",
		Columns: []string{"ratio", "figure", "divided by", "ratio", "95 % interval", "blocks, min–max", "wanted", "shown"},
	}
	for _, p := range r.Ratios {
		estimate, interval, spread := chart.NoData, chart.NoData, "none"
		if p.N > 0 {
			ratios := p.ratios()
			estimate = chart.Ratio(p.Ratio)
			spread = fmt.Sprintf("%d, %s", len(ratios), ratioRange(slices.Min(ratios), slices.Max(ratios)))
		}
		if p.Enough {
			interval = ratioRange(p.Low, p.High)
		}
		t.Rows = append(t.Rows, row{Kind: value, Label: p.Asked.Name, Cells: []string{
			figureText(p.OfMetric, stat.Median(p.OfValues)), figureText(p.ToMetric, stat.Median(p.ToValues)),
			estimate, interval, spread, p.wanted(), p.shown(),
		}})
		t.Notes = append(t.Notes, fmt.Sprintf("%s: %s, divided by %s.", p.Asked.Name, p.Asked.Of, p.Asked.Divisor()))
		if p.Asked.Note != "" {
			t.Notes = append(t.Notes, fmt.Sprintf("%s: %s", p.Asked.Name, p.Asked.Note))
		}
		for _, cell := range p.Uncounted {
			t.Notes = append(t.Notes, fmt.Sprintf("%s: %s has no run that counts: its figures are shown and prove nothing.", p.Asked.Name, cell))
		}
	}
	return t
}

// figureText writes a figure in the unit of its metric.
func figureText(m result.Metric, v float64) string {
	if m.Kind == result.Rate && !math.IsNaN(v) {
		return chart.PerSecond(v) + "/s"
	}
	if m.IsSize() && !math.IsNaN(v) {
		return bytesOf(v)
	}
	return chart.Duration(v)
}

func ratioRange(low, high float64) string {
	if math.IsNaN(low) || math.IsNaN(high) {
		return chart.NoData
	}
	return chart.Significant(low, 3) + "–" + chart.Significant(high, 3)
}
