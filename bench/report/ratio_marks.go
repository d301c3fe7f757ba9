package report

import (
	"fmt"
	"slices"
	"strings"

	"commitlab/bench/compare"
	"commitlab/bench/report/chart"
	"commitlab/bench/result"
)

// These marks follow a ratio whose difference from 1 is not significant.
const (
	equalMark = " ~"
	equalNote = "~ No significant difference. The value in parentheses is the minimum detectable effect."
	openMark  = " ?"
	openNote  = "? The confidence interval excludes 1, but with this many comparisons that may be chance: the adjusted p-value is above 0.05."
)

// ratioMark returns the footnote mark for a ratio that is not statistically significant. It returns
// "" if the ratio is significant or is based on too few runs. The mark "~" is followed by the
// smallest change that could have been detected. That value is raised, if necessary, to cover the
// ratio's confidence interval.
func ratioMark(p *compare.Comparison) string {
	switch {
	case !p.Enough || p.Differs():
		return ""
	case p.ExcludesNoChange():
		return openMark
	}
	return equalMark + " (≥" + effectText(max(p.Detectable, p.High/p.Ratio, p.Ratio/p.Low)) + ")"
}

// markNotes returns the explanation of each ratio mark that appears in the rows.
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

// checkLabel returns the row label for a self-check of the study, which compares a configuration
// with an identical or a deliberately delayed copy.
func checkLabel(p *compare.Comparison) string {
	if p.Kind == result.AA {
		return "noise floor (A/A " + p.To.Label + ")"
	}
	return fmt.Sprintf("control (%s + %s)", p.To.Label, chart.Duration(float64(p.InjectedNs)))
}
