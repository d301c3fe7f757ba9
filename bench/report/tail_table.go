package report

import (
	"fmt"

	"commitlab/bench/compare"
	"commitlab/bench/report/chart"
	"commitlab/bench/result"
)

// tailTable shows where the time beyond p99.9 went, cause by cause.
func (g *group) tailTable() table {
	t := table{
		ID: "tail", Title: "Where the tail comes from",
		Caption: fmt.Sprintf("Operations of %s beyond the p99.9 of their run's service time. Share: part of the time beyond it. Base rate: share of ordinary operations that met the same; a cause that they meet as often is a coincidence.", g.repeated()),
		Columns: []string{"configuration, cause", "operations", "share of time", "base rate", "p99.9, highest"},
	}
	for _, c := range g.Cells {
		tail := c.Tail()
		if tail == nil {
			continue
		}
		t.Rows = append(t.Rows, tailRows(row{Kind: value, Colour: g.styles[c.Label], Label: c.Label}, "", tail)...)
		for _, s := range c.Stages() {
			if tail := s.MergedTail(); tail != nil {
				t.Rows = append(t.Rows, tailRows(row{Kind: spread, Label: stageLabel(s)}, s.Name+": ", tail)...)
			}
		}
		if tail.Lost > 0 {
			t.Notes = append(t.Notes, fmt.Sprintf("%s: %s slow operations left no record, since there were too many at once; the causes are of the others.", c.Label, chart.Count(int64(tail.Lost))))
		}
	}
	return t
}

// repeated is the operation that the workers repeat, whose tails are known: the one with an
// own time. A study may be about another, such as how long its messages take to be found.
func (g *group) repeated() string {
	for _, tag := range g.Tags() {
		if op, kind := compare.SplitTag(tag); kind == result.Own {
			return op
		}
	}
	return g.Primary
}

// tailRows completes head, the row of a tail as a whole, and adds a row for each cause, whose
// label begins with of.
func tailRows(head row, of string, tail *result.Tail) []row {
	head.Cells = []string{chart.Count(tail.Count), percent(1), chart.NoData, chart.Duration(float64(tail.ThresholdNs))}
	rows := []row{head}
	for _, class := range tail.Classes {
		base := chart.NoData
		if class.Base != nil {
			base = percent(*class.Base)
		}
		rows = append(rows, row{Kind: spread, Label: of + class.Cause, Cells: []string{chart.Count(class.Count), percent(class.Share), base, ""}})
	}
	return rows
}
