package report

import (
	"fmt"
	"slices"
	"strings"

	"commitlab/bench/compare"
	"commitlab/bench/report/chart"
	"commitlab/bench/result"
)

// The marks of ratios that were compared and did not show a difference.
const (
	equalMark = " ~"
	equalNote = "~ No difference was shown. One of the size in brackets would have been."
	openMark  = " ?"
	openNote  = "? The interval alone is clear of 1. Among so many comparisons that may be chance: adjusted p is above 0.05."
)

// mark is empty where there were too few runs, or a difference was shown. Beside "~" stands the
// smallest one that would have been: never less than the estimate, which did not show either.
func ratioMark(p *compare.Comparison) string {
	switch {
	case !p.Enough || p.Differs():
		return ""
	case p.Low > 1 || p.High < 1:
		return openMark
	}
	return equalMark + " (≥" + effectText(max(p.Detectable, p.High/p.Ratio, p.Ratio/p.Low)) + ")"
}

// markNotes explains the marks of ratios that stand in the rows.
func markNotes(rows []row) []string {
	var notes []string
	for _, m := range [][2]string{{equalMark, equalNote}, {openMark, openNote}} {
		if slices.ContainsFunc(rows, func(r row) bool {
			return r.Kind == ratio && slices.ContainsFunc(r.Cells, func(c string) bool { return strings.Contains(c, m[0]) })
		}) {
			notes = append(notes, m[1])
		}
	}
	return notes
}

// label names what a check compares, for the head of its row.
func checkLabel(p *compare.Comparison) string {
	if p.Kind == result.AA {
		return "noise floor (A/A " + p.To.Label + ")"
	}
	return fmt.Sprintf("control (%s + %s)", p.To.Label, chart.Duration(float64(p.InjectedNs)))
}
