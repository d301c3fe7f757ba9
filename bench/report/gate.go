package report

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"commitlab/bench/compare"
	"commitlab/bench/report/chart"
	"commitlab/bench/result"
)

// GateText writes the result of a performance regression check, with one sentence for each budget
// and configuration.
func GateText(w io.Writer, g *compare.Gate) error {
	return writeSentences(w, gateTable(g), func(r row) string {
		base, metric, load, change, budget, outcome := r.Cells[0], r.Cells[1], r.Cells[2], r.Cells[3], r.Cells[4], r.Cells[5]
		if r.Label == chart.NoData { // nothing was compared
			return fmt.Sprintf("%s, budget %s: %s", metric, budget, outcome)
		}
		return fmt.Sprintf("%s compared with %s (%s): %s %s, budget %s: %s", r.Label, base, load, metric, change, budget, outcome)
	})
}

// GateMarkdown writes the results of the gate as a Markdown table for a pull request comment.
func GateMarkdown(w io.Writer, g *compare.Gate) error { return writeTable(w, gateTable(g).markdown) }

// GateJSON writes the results of the gate as JSON.
func GateJSON(w io.Writer, g *compare.Gate) error {
	r := New(g.Analysis)
	return encode(w, object{"schema": gateSchema, "outcome": g.Outcome, "sources": r.Sources, "notes": gateTable(g).Notes,
		"budgets": objects(g.Results, func(c compare.BudgetResult) object {
			out := r.conclusionJSON(c.Conclusion)
			out["limit"], out["outcome"], out["blocks_needed"] = c.Budget.Limit, c.Outcome, bound(float64(c.BlocksNeeded))
			return out
		})})
}

func gateTable(g *compare.Gate) table {
	r := New(g.Analysis)
	t := table{
		Title: "Gate: " + string(g.Outcome), Prose: true,
		Columns: []string{"configuration", "compared with", "metric", "load", "change", "budget", "outcome"},
	}
	var kinds []result.Kind
	for _, c := range g.Results {
		kinds = append(kinds, c.Metric.Kind)
		t.Rows = append(t.Rows, row{Kind: value, Label: orNoData(c.Configuration), Cells: []string{
			orNoData(c.Base), metricText(c.Metric), orNoData(r.headingOf(c.Group)), orNoData(measuredText(c.Comparison)),
			budgetText(c.Budget), outcomeText(c),
		}})
	}
	t.Notes = distinct(slices.Concat([]string{r.commitsNote()}, definitions(kinds), r.checkNotes(), g.Notes, []string{floorNote(g.Analysis)}, r.Warnings(), r.Problems))
	return t
}

// commitsNote returns a sentence that lists the Git commit of each configuration's program.
func (r *Report) commitsNote() string {
	var commits []string
	for _, g := range r.groups {
		for _, c := range g.Cells {
			commits = append(commits, c.Label+" is "+commitOf(c.Runs[0].Manifest.Host))
		}
	}
	return "Commits: " + strings.Join(distinct(commits), "; ") + "."
}

// budgetText formats the limit of a budget, such as "at most +5.0 %".
func budgetText(b compare.Budget) string {
	if b.Metric.HigherIsBetter() {
		return "at least " + signed(b.Limit) + " %"
	}
	return "at most " + signed(b.Limit) + " %"
}

// beyondBudget reports whether the whole confidence interval of a ratio is worse than the budget.
func beyondBudget(c compare.BudgetResult) bool {
	if c.Comparison.Shift != nil { // compared by differences, so there is no ratio
		return false
	}
	if c.Budget.Metric.HigherIsBetter() {
		return c.High < c.Budget.Limit
	}
	return c.Low > c.Budget.Limit
}

// outcomeText formats the outcome of checking one performance budget. If the check could not
// decide, the text gives the reason or the number of repetitions (blocks) needed.
func outcomeText(c compare.BudgetResult) string {
	text := string(c.Outcome)
	switch {
	case c.Outcome == compare.GateNotComparable, c.Outcome == compare.GateInconclusive && c.Comparison == nil:
		text += ": " + c.Reason
	case c.Outcome == compare.GateInconclusive && c.Reason != "" && beyondBudget(c):
		text += fmt.Sprintf(": the change exceeds the budget, but %s; measure again with more blocks or on a quieter machine", c.Reason)
	case c.BlocksNeeded == compare.MaxBlocks:
		text += fmt.Sprintf(": the change is about as large as the budget; a decision needs %d blocks or more", compare.MaxBlocks)
	case c.BlocksNeeded > 0:
		text += fmt.Sprintf(": a decision needs about %d blocks, but only %d were measured", c.BlocksNeeded, c.Blocks)
	}
	return text
}
