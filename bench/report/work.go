package report

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"commitlab/bench/compare"
	"commitlab/bench/report/chart"
)

// studyWorkConclusion returns the sentences on the work that the configurations of a study did not do.
// With several rates, it keeps to the first that has any.
func studyWorkConclusion(tables []*compare.Table) (sentences []string) {
	if c := tables[0].AcrossDisks; c != nil {
		return workConclusion([]*compare.Comparison{c}, tables[0].HasSeveralSteps())
	}
	for _, t := range tables {
		for _, c := range t.WorkComparisons() {
			if found := workConclusion([]*compare.Comparison{c}, t.HasSeveralSteps()); len(found) > 0 {
				sentences = append(sentences, found...)
				break
			}
		}
	}
	return sentences
}

// workConclusion returns a sentence for each side that had failures or reached a lower rate. A
// conclusion opens with these, because a latency means little without them.
func workConclusion(comparisons []*compare.Comparison, withRate bool) (sentences []string) {
	const mostClauses = 3 // of the tags, whose table has them all
	for _, c := range comparisons {
		for _, side := range slices.Concat(c.Sides[1:], c.Sides[:1]) { // the baseline comes last
			clauses := fewerSyncs(c, side)
			for _, d := range side.Deficits {
				clauses = append(clauses, describeDeficit(c, d))
			}
			if len(clauses) == 0 {
				continue
			}
			if more := len(clauses) - mostClauses; more > 1 && c.ByTag() {
				clauses = append(clauses[:mostClauses], fmt.Sprintf("and %d more, see below", more))
			}
			name := qualify(sideName(side), c, len(comparisons) > 1, withRate)
			if side.DidLessWork() {
				name += " did less work"
			}
			sentences = append(sentences, name+": "+strings.Join(clauses, "; ")+".")
		}
	}
	return sentences
}

// describeDeficit returns a clause such as "90 % of the requests failed (none in old)".
func describeDeficit(c *compare.Comparison, d compare.Deficit) string {
	inOther := " in " + sideName(c.Sides[d.Other])
	if d.Estimate {
		inOther += ", as an estimate"
	}
	if d.Shared && d.Factor() > 1.1 {
		inOther += ", which may be chance"
	}
	d.Operation = oneLine(d.Operation)
	switch {
	case d.Kind.IsShare():
		text := fmt.Sprintf("%s of the %s %s", formatUndoneShare(d.Value), d.Operation, d.Kind)
		if len(c.Sides) == 1 {
			return text
		}
		return text + " (" + formatUndoneShare(d.OtherValue) + inOther + ")"
	case d.Kind == compare.Fewer:
		return fmt.Sprintf("it completed %s %s per run (%s%s)",
			formatServed(d.Value), d.Operation, formatServed(d.OtherValue), inOther)
	case d.Kind == compare.ShortRun:
		return fmt.Sprintf("one run has only %s %s (at least %s%s)",
			formatServed(d.Value), d.Operation, formatServed(d.OtherValue), inOther)
	case d.Operation != compare.CatchingUp && c.ByTag():
		return fmt.Sprintf("it reached %s %s per second (%s%s)",
			chart.PerSecond(math.Round(1e6*d.Value)/1e6), d.Operation, chart.PerSecond(d.OtherValue), inOther)
	case d.Operation != compare.CatchingUp:
		return fmt.Sprintf("it reached %s %s/s (%s%s)",
			chart.PerSecond(d.Value), d.Operation, chart.PerSecond(d.OtherValue), inOther)
	case d.Value < 1:
		return fmt.Sprintf("it did not catch up at all (%s%s)", formatByteRate(d.OtherValue), inOther)
	}
	return fmt.Sprintf("catching up is %s× slower (%s, against %s%s)",
		formatFactor(d.Factor()), formatByteRate(d.Value), formatByteRate(d.OtherValue), inOther)
}

func formatServed(count float64) string { return chart.Count(int64(math.Round(count))) }

func formatUndoneShare(share float64) string {
	if share == 0 {
		return "none"
	}
	return formatShare(share)
}

var undoneKinds = []compare.DeficitKind{compare.Failed, compare.Dropped}

// undoneName returns "failed" or "dropped".
func undoneName(kind compare.DeficitKind) string { return strings.TrimPrefix(string(kind), "were ") }

// addOutcomes appends the shares of a tag's requests that failed or were dropped, if there are any.
func (g *grid) addOutcomes(c *compare.Comparison) {
	for _, kind := range undoneKinds {
		if slices.ContainsFunc(c.Sides, func(s compare.Side) bool { return s.Outcomes.Share(kind) > 0 }) {
			g.addValuesRow(c, undoneName(kind), func(side int) cell {
				return numberCell(c.Sides[side].Outcomes.Share(kind), formatShare)
			})
		}
	}
}

// workNote returns what a chart of a tag must say about the work, because it shows only the served requests.
func workNote(c *compare.Comparison) string {
	var shares []string
	for _, side := range c.Sides {
		if share := side.Outcomes.Share(compare.Failed); share > 0 {
			shares = append(shares, formatShare(share)+" in "+sideName(side))
		}
	}
	sentences := workConclusion([]*compare.Comparison{c}, withoutRate)
	if len(shares) > 0 {
		sentences = append(sentences, "Failed requests are not shown: "+strings.Join(shares, ", ")+".")
	}
	return strings.Join(sentences, " ")
}
