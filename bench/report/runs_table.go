package report

import (
	"fmt"
	"slices"
	"strings"

	"commitlab/bench/compare"
	"commitlab/bench/report/chart"
	"commitlab/bench/result"
)

// runsTable lists every benchmark run and its warnings if the parameter "all" is true. Otherwise
// the table only explains which runs were excluded.
func (g *group) runsTable(all bool) table {
	tag := result.Tag(g.Primary, result.Response)
	if g.Closed {
		tag = result.Tag(g.Primary, result.Service)
	}
	_, kind := compare.SplitTag(tag)
	t := table{ID: "runs", Title: "Runs", Columns: []string{"run", "order", "started", "achieved/s", "p50", "p99.9", "max", "hiccup p99.9", "steadiness", "state"}}
	if all {
		t.Caption = fmt.Sprintf("Percentiles refer to the %s time of %s.", kind, g.Primary)
	}
	var reasons, warnings []string
	runs := map[string][]string{} // names of excluded runs, keyed by reason
	for _, c := range g.Cells {
		for _, r := range c.Runs {
			name := c.Label + " " + r.Name()
			if all {
				t.Rows = append(t.Rows, g.runRow(r, c, tag))
			}
			if r.Excluded != "" {
				if runs[r.Excluded] == nil {
					reasons = append(reasons, r.Excluded)
				}
				runs[r.Excluded] = append(runs[r.Excluded], name)
			}
			if end := r.Manifest.End; end != nil {
				for _, w := range end.Warnings {
					warnings = append(warnings, fmt.Sprintf("%s: %s.", name, strings.TrimSuffix(w, ".")))
				}
			}
		}
	}
	for _, reason := range reasons {
		t.Notes = append(t.Notes, fmt.Sprintf("Excluded: %s: %s.", strings.Join(runs[reason], ", "), reason))
	}
	if all {
		t.Notes = append(t.Notes, warnings...)
	}
	return t
}

func (g *group) runRow(r *compare.Run, c *compare.Cell, tag string) row {
	cells := []string{chart.NoData, r.Manifest.Start.Format("15:04:05"), chart.NoData}
	if p := r.Manifest.Position; p > 0 {
		cells[0] = fmt.Sprint(p)
	}
	steadiness := chart.NoData
	if end := r.Manifest.End; end != nil {
		if end.AchievedPerSecond != nil {
			cells[2] = chart.PerSecond(*end.AchievedPerSecond)
		}
		if end.Steadiness != "" {
			steadiness = end.Steadiness
		}
	}
	cells = append(cells, percentileText(r, tag, "p50"), percentileText(r, tag, "p99.9"), percentileText(r, tag, "max"), percentileText(r, result.HiccupTag, "p99.9"), steadiness)
	return row{Kind: value, Colour: g.styles[c.Label], Label: c.Label + " " + r.Name(), Cells: append(cells, r.State())}
}

func percentileText(r *compare.Run, tag, statistic string) string {
	l := r.Latency[tag]
	if l == nil || l.Count == 0 {
		return chart.NoData
	}
	i := slices.IndexFunc(compare.Statistics, func(s compare.Statistic) bool { return s.Name == statistic })
	return chart.Duration(l.Values[i])
}
