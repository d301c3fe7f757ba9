package report

import (
	"slices"
	"testing"
	"time"

	"commitlab/bench/compare"
	"commitlab/bench/report/chart"
	"commitlab/bench/result"
)

func TestPlots_MarkTheValuesOfTheTable(t *testing.T) {
	r := oneLoad(3, threeStores[:2]...)
	addOperations(r.Runs[0], result.Lookup, time.Second, 1000) // would decide the p99 of the merged runs
	for _, logs := range []string{"with logs", "without logs"} {
		c := analyze(t, r)[0].Comparison
		for _, row := range slices.DeleteFunc(c.Rows, compare.LatencyRow.IsPart) {
			for side, series := range percentilePlot(c, row.Metric, nil).Series {
				isDot := func(p chart.Point) bool { return p.Tip != "" && time.Duration(p.Y) == row.Cells[side].Value }
				if !slices.ContainsFunc(series.Points, isDot) {
					t.Errorf("%s: side %d has no dot at its %v", logs, side, row.Statistic)
				}
			}
		}
		r.Runs[0].DropLog()
	}
}

func TestPlots_DrawFewValuesAsOneDotEach(t *testing.T) {
	r := oneLoad(3, threeStores[0])
	c := analyze(t, r)[0].Comparison
	if len(dotPlot(c, result.Append, nil).Rows) > 0 {
		t.Error("thousands of appends are drawn as dots")
	}
	var got, want []time.Duration
	for _, ns := range dotPlot(c, result.Destroy, nil).Rows[0].Values {
		got = append(got, time.Duration(ns))
	}
	for _, run := range r.Runs {
		both := run.Steps[0].Latency[result.Destroy]
		want = append(want, both.P50, both.Max)
	}
	if !slices.Equal(got, want) {
		t.Errorf("got dots at %v, want %v", got, want)
	}
}
