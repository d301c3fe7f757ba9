package report

import (
	"fmt"
	"slices"
	"strings"

	"commitlab/bench/compare"
	"commitlab/bench/report/chart"
	"commitlab/bench/result"
)

// maxSideBySide is the most configurations whose values fit next to each other in 80 columns. More
// than that get an overview.
const maxSideBySide = 3

// endToEndTerm shortens the name of a column.
var endToEndTerm = fact{"e2e", "end-to-end, from producer to consumer"}

// overviewGrid has a row for each side except the baseline, with its factor for each latency.
func overviewGrid(c *compare.Comparison) *grid {
	rows := slices.DeleteFunc(slices.Concat(storeAndClientRows(c)), compare.LatencyRow.IsSubset)
	names := []string{unnamedColumn}
	for i, row := range rows {
		operation := metricName(row.Metric.Operation())
		if row.Metric == result.EndToEnd {
			operation = endToEndTerm.Name
		} else if i > 0 && rows[i-1].Metric == row.Metric {
			operation = "" // the previous column names it
		}
		names = append(names, leftAligned+fmt.Sprintf("%s\np%v", operation, row.Percentile))
	}
	g := newGrid(names...)
	for side := 1; side < len(c.Sides); side++ {
		cells := g.addRow(sideName(c.Sides[side]))[1:]
		for i, row := range rows {
			cells[i] = cell{Text: chart.NoData}
			if v := row.Cells[side]; v.Ratio != nil {
				cells[i] = arrowScale.ratioCell(v.Ratio, v.Verdict, hideIntervals)
			}
		}
	}
	return g
}

// addOverview adds the factors of a comparison as one table. It adds nothing and returns false if the
// terminal is too narrow for that.
func (a *answer) addOverview(c *compare.Comparison) bool {
	g := overviewGrid(c)
	if g.width() > a.Columns {
		g.gap = 1
	}
	if g.width() > a.Columns {
		g.moveNamesToHeadings()
	}
	if g.width() > a.Columns {
		return false
	}
	a.addProse(latencyTitle(c), "Compared with "+sideName(c.Sides[0])+": ↓ faster, ↑ slower. --intervals shows the values.")
	store, _ := storeAndClientRows(c)
	parts := strings.Repeat(" ", g.columnStart(1))
	if len(parts+storeHeading) < g.columnStart(1+len(store)) {
		parts += storeHeading
	}
	parts = pad(parts, g.columnStart(1+len(store)), alignLeft) + "for a client"
	a.sections = append(a.sections, append([]string{parts}, a.alignedLines(g)...))
	a.legend = result.AppendNew(a.legend, g.Legend()...)
	if c.Row(result.EndToEnd).Cells != nil {
		a.legend = result.AppendNew(a.legend, endToEndTerm)
	}
	return true
}

// moveNamesToHeadings gives the first cell of each row a line of its own.
func (g *grid) moveNamesToHeadings() {
	rows := g.Rows
	g.Rows = nil
	for _, row := range rows {
		g.addHeading(row[0].Text)
		copy(g.addRow()[1:], row[1:])
	}
}
