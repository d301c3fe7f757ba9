package report

import (
	"slices"
	"strings"
	"testing"
	"time"

	"commitlab/bench/report/chart"
	"commitlab/bench/result"
)

func TestPlots_MarkTheValuesOfTheTable(t *testing.T) {
	r := oneLoad(3, threeStores[:2]...)
	addOperations(r.Runs[0], result.Lookup, time.Second, 1000) // would decide the p99 of the merged runs
	for _, logs := range []string{"with logs", "without logs"} {
		c := analyze(t, r)[0].Comparisons[0]
		for _, row := range c.Rows {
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

func TestPlots_ShowBothPartsFromOneMicrosecondEvenWithoutLogs(t *testing.T) {
	r := oneLoad(1, threeStores[0])
	r.Runs[0].DropLog()
	tables := analyze(t, r)
	label := ">" + chart.RoundDuration(float64(time.Microsecond)) + "<"
	for name, text := range map[string]string{"page": html(t, tables), "svg": export(t, "svg", tables)} {
		if got := strings.Count(text, label); got != 6 {
			t.Errorf("the %s has %d plots with the label %s, want 4 of the store and 2 of the client", name, got, label)
		}
	}
}
