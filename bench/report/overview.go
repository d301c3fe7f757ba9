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

// inCostsGrid reports whether a row is shown in the costsGrid, because the overview has no room for it.
func inCostsGrid(row compare.LatencyRow) bool {
	return row.IsCost() || row.IsPart() || row.Metric.Operation() == result.ReadResponse
}

func notInOverview(row compare.LatencyRow) bool {
	return row.IsSubset() || inCostsGrid(row) || isDetail(row)
}

// overviewGrid has a row with the latencies of the baseline, and a row of factors for each other side.
func overviewGrid(c *compare.Comparison) *grid {
	rows := slices.DeleteFunc(slices.Concat(storeAndClientRows(c)), notInOverview)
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
	values := g.addRow(sideName(c.Sides[0]))[1:]
	for i, row := range rows {
		values[i] = narrowLatencyCell(row.Statistic, row.Cells[0])
	}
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

// narrowLatencyCell is like latencyCell, but has the unit on a second line, and no words.
func narrowLatencyCell(s compare.Statistic, v compare.Cell) cell {
	c := latencyCell(s, v)
	if c.Number == nil {
		return cell{Text: chart.NoData}
	}
	c.Number.format = func(ns float64) string { return strings.Replace(chart.Duration(ns), " ", "\n", 1) }
	if c.hasTooFewValues() {
		c.Legend = []fact{tooFewTerm}
	}
	return c
}

// costsGrid has a row for each side, with its reads and costs, its longest append and its counters.
// Like the overview, it has the values of the baseline, and factors for the other sides.
func costsGrid(c *compare.Comparison) *grid {
	rows := slices.DeleteFunc(shownRows(c), func(row compare.LatencyRow) bool { return !inCostsGrid(row) || isDetail(row) })
	counters := counterRows(c, hideIntervals)
	names := []string{unnamedColumn}
	for _, row := range rows {
		names = append(names, rowName(c, row.Statistic))
	}
	names = append(names, "longest append")
	for _, counter := range counters {
		names = append(names, counter.name)
	}
	g := newGrid(names...)
	for i, s := range c.Sides {
		cells := []cell{{Text: sideName(s)}}
		for _, row := range rows {
			shown := latencyCell(row.Statistic, row.Cells[i])
			if v := row.Cells[i]; v.Ratio != nil {
				shown = arrowScale.ratioCell(v.Ratio, v.Verdict, hideIntervals)
			}
			cells = append(cells, shown)
		}
		cells = append(cells, durationIfKnown(s.LongestAppend))
		for _, counter := range counters {
			cells = append(cells, counter.cellOf(s))
		}
		g.Rows = append(g.Rows, cells)
	}
	for i := range g.Columns { // on two lines, to save width
		words := strings.Fields(g.Columns[i].Name)
		half := (len(words) + 1) / 2
		g.Columns[i].Name = strings.Join(words[:half], " ") + "\n" + strings.Join(words[half:], " ")
	}
	return g
}

// addOverview adds the factors of a comparison as one table, and its counters as another. It adds
// nothing and returns false if the terminal is too narrow for that.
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
	a.addProse(latencyTitle(c), "Compared with "+sideName(c.Sides[0])+": ↓ faster, ↑ slower. --intervals shows all values.")
	store, _ := storeAndClientRows(c)
	store = slices.DeleteFunc(store, notInOverview)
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
	a.addTable(costsGrid(c))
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
