package report

import (
	"slices"

	"commitlab/bench/compare"
	"commitlab/bench/report/chart"
)

// troubledTerm explains the mark of a point that is compare.Point.Troubled.
var troubledTerm = fact{"!", "missed its rate or the objective, or had failures"}

// These explain the cells of a latency that has several humps.
var (
	byPartsTerm = fact{"a time", "no factor, since the baseline's value is in another hump; see the share"}
	tailTerm    = fact{"tail", "the slowest hump of the histogram; --intervals says where it starts"}
)

// grid returns a table with a column for each value. A row has a line with the values of the baseline, and
// one with the factors of each other configuration. Unless all lines are wanted, it omits those inside the
// store that show no difference, and reports whether there are any.
func (s sweep) grid(narrow, all bool) (g *grid, omitted bool) {
	g = newGrid(append([]string{unnamedColumn, unnamedColumn}, s.texts...)...)
	g.Columns[1].Name = " " // a column without a name would be no group of its own
	g.repeatedColumns = 2
	for _, part := range []struct {
		heading    string
		statistics []compare.Statistic
	}{{clientHeading, s.client}, {storeHeading, s.store}} {
		headingAt := len(g.Rows)
		g.addHeading(part.heading)
		for _, statistic := range part.statistics {
			others := s.Lines[1:]
			if !all && !isForClient(statistic) {
				others = slices.DeleteFunc(slices.Clone(others), func(l compare.Line) bool { return !s.differs(l, statistic) })
				omitted = omitted || len(others) < len(s.Lines)-1
			}
			if len(others) == 0 && len(s.Lines) > 1 {
				continue
			}
			g.addLine("  "+s.rowName(statistic), s.Lines[0], statistic, narrow)
			for _, line := range others {
				g.addLine("", line, statistic, narrow)
			}
		}
		if len(g.Rows) == headingAt+1 {
			g.Rows = g.Rows[:headingAt]
		}
	}
	return g, omitted
}

// differs reports whether a line has a difference in a row, or a value where the baseline has none. A mere
// estimate counts only if the conclusion quotes it.
func (s sweep) differs(line compare.Line, statistic compare.Statistic) bool {
	leads, _ := s.leads(line)
	return slices.ContainsFunc(leads, func(l compare.Lead) bool { return l.Statistic == statistic }) ||
		slices.ContainsFunc(line.Points, func(p compare.Point) bool {
			v := p.Cell(statistic)
			return v.Verdict.Clear() || v.Verdict == compare.Unconfirmed || v.Verdict == compare.NoVerdict ||
				v.Count > 0 && !p.Compared
		})
}

// addLine appends the factors of a line. Where it has none, it shows the value.
func (g *grid) addLine(name string, line compare.Line, statistic compare.Statistic, narrow bool) {
	words := scaleOf(statistic)
	if narrow {
		words = arrowScale
	}
	cells := g.addRow(name, lineName(line))[2:]
	for i, p := range line.Points {
		v := p.Cell(statistic)
		cells[i] = latencyCell(statistic, v)
		if v.Ratio != nil && v.Verdict != compare.NoVerdict && v.Verdict != compare.ByParts {
			cells[i] = words.ratioCell(v.Ratio, v.Verdict, hideIntervals)
			if narrow {
				cells[i].Legend = append(cells[i].Legend, fact{"↓ ↑", "faster or less, and slower or more"})
			}
		}
		if v.Verdict == compare.ByParts {
			cells[i].Legend = append(cells[i].Legend, byPartsTerm)
		}
		if statistic.Tail && statistic.Share {
			cells[i].Legend = append(cells[i].Legend, tailTerm)
		}
		if cells[i].hasTooFewValues() {
			cells[i].Legend = append(cells[i].Legend, tooFewTerm)
		}
		if p.Troubled && cells[i].Text != chart.NoData {
			cells[i].Troubled, cells[i].Legend = true, append(cells[i].Legend, troubledTerm)
		}
	}
}

// addSweep adds the one table of a sweep, with arrows in place of words if the terminal is narrow.
func (a *answer) addSweep(s sweep) {
	const narrow = true
	g, omitted := s.grid(!narrow, a.ShowIntervals)
	if !a.Markdown && g.width() > a.Columns {
		g, _ = s.grid(narrow, a.ShowIntervals)
	}
	a.addTitledTable(s.title(), g)
	if omitted {
		a.addProse("Inside the store, only differences are shown. --intervals shows all values.")
	}
}
