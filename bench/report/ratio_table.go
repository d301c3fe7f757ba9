package report

import (
	"fmt"
	"slices"

	"commitlab/bench/compare"
	"commitlab/bench/report/chart"
	"commitlab/bench/stat"
)

// wanted states in words what a study wants of a ratio, NoData for nothing.
func targetText(p *compare.Comparison) string {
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
			ratios := p.BlockRatios()
			estimate = chart.Ratio(p.Ratio)
			spread = fmt.Sprintf("%d, %s", len(ratios), ratioRange(slices.Min(ratios), slices.Max(ratios)))
		}
		if p.Enough {
			interval = ratioRange(p.Low, p.High)
		}
		t.Rows = append(t.Rows, row{Kind: value, Label: p.Asked.Name, Cells: []string{
			valueText(p.OfMetric, stat.Median(p.OfValues)), valueText(p.ToMetric, stat.Median(p.ToValues)),
			estimate, interval, spread, targetText(p), targetOutcomes[p.Target()],
		}})
		t.Notes = append(t.Notes, fmt.Sprintf("%s: %s, divided by %s.", p.Asked.Name, p.Asked.Of, p.Asked.Divisor()))
		if p.Asked.Note != "" {
			t.Notes = append(t.Notes, fmt.Sprintf("%s: %s", p.Asked.Name, p.Asked.Note))
		}
		for _, cell := range p.WithoutValidRuns {
			t.Notes = append(t.Notes, fmt.Sprintf("%s: %s has no run that counts: its figures are shown and prove nothing.", p.Asked.Name, cell))
		}
	}
	return t
}

// targetOutcomes holds the texts of the "target met" column.
var targetOutcomes = map[compare.TargetOutcome]string{
	compare.TargetNotEvaluated: chart.NoData,
	compare.TargetMet:          "yes",
	compare.TargetMissed:       "no",
	compare.TargetInconclusive: string(compare.Inconclusive),
}
