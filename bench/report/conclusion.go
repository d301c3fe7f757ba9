package report

import (
	"fmt"
	"slices"
	"strings"

	"commitlab/bench/compare"
	"commitlab/bench/internal/human"
	"commitlab/bench/result"
)

// studyConclusion returns the sentence that opens the answer of a study. It covers every
// configuration, and gives the losses next to the wins.
func studyConclusion(tables []*compare.Table) string {
	techniques := techniqueClauses(compare.Effects(tables))
	if len(techniques) > 0 && hasConditions(tables) {
		return sentence(techniques) // the overview shows nothing else
	}
	var rates, failed []string
	var comparisons []*compare.Comparison
	for _, t := range tables {
		rates = append(rates, rateClauses(t)...)
		comparisons = append(comparisons, t.Comparisons...)
		for _, row := range t.Rows {
			if len(row.Runs) == 0 {
				failed = append(failed, withDiskName(row.Config, t)+" has no valid run")
			}
		}
	}
	return sentence(slices.Concat(rates, latencyClauses(comparisons), techniques, failed))
}

func sentence(clauses []string) string {
	if len(clauses) == 0 {
		return ""
	}
	return strings.Join(clauses, "; ") + "."
}

// rateClauses gives the highest rates on a disk. Without those, a configuration that ran alone can
// only be compared with the objective.
func rateClauses(t *compare.Table) []string {
	var parts []string
	for _, row := range t.Rows {
		switch {
		case len(row.Runs) == 0:
		case t.HasRateSearch():
			parts = append(parts, row.Config+" held "+formatHighestRate(row.HighestRate))
		case len(t.Rows) == 1:
			met, reached, unit := 0, 0, "run"
			for _, s := range row.Steps {
				met, reached = met+s.RunsMet, reached+s.RunsReached
			}
			if t.HasSeveralSteps() {
				unit = "step"
			}
			parts = append(parts, fmt.Sprintf("%s met the objective in %d of %s",
				row.Config, met, human.Count(reached, unit)))
		}
	}
	if len(parts) == 0 {
		return nil
	}
	return []string{withDiskName(strings.Join(parts, ", "), t)}
}

// latencyClauses counts the verdicts of each side against its baseline, over all comparisons that
// are not about a technique.
func latencyClauses(comparisons []*compare.Comparison) (clauses []string) {
	type pair struct{ name, baseline string }
	var pairs []pair
	counts := map[pair]map[compare.Verdict]int{}
	for _, c := range comparisons {
		if c.Technique != nil {
			continue
		}
		for i := 1; i < len(c.Sides); i++ {
			p := pair{sideName(c.Sides[i]), sideName(c.Sides[0])}
			if counts[p] == nil {
				pairs, counts[p] = append(pairs, p), map[compare.Verdict]int{}
			}
			for _, row := range c.Rows {
				counts[p][row.Cells[i].Verdict]++
			}
		}
	}
	var undecided []string
	for _, p := range pairs {
		n := counts[p]
		if decided(n) == 0 {
			undecided = result.AppendNew(undecided, p.name)
			continue
		}
		clauses = append(clauses, fmt.Sprintf("%s is faster than %s in %d of %d latencies, and slower in %d",
			p.name, p.baseline, n[compare.Better], decided(n), n[compare.Worse]))
	}
	if len(undecided) > 0 {
		clauses = append(clauses, strings.Join(undecided, " and ")+" got no verdict from these runs")
	}
	return clauses
}

// decided returns how many comparisons had enough data for a verdict.
func decided(n map[compare.Verdict]int) int {
	return n[compare.Better] + n[compare.Worse] + n[compare.Same] + n[compare.Inconclusive]
}

// techniqueClauses counts the techniques that had their intended gain, and those that had a loss.
func techniqueClauses(effects []compare.Effect) (clauses []string) {
	gains, losses := map[compare.Verdict]int{}, 0
	for _, e := range effects {
		gain := e.Gain.Cells[1].Verdict
		gains[gain]++
		if gain == compare.Worse || e.Cost != nil && e.Cost.Cells[1].Verdict == compare.Worse {
			losses++
		}
	}
	if decided(gains)+losses > 0 {
		clauses = append(clauses, fmt.Sprintf("%d of %s helped as intended, and %d made a latency worse",
			gains[compare.Better], human.Count(len(effects), "technique"), losses))
	}
	if n := len(effects) - decided(gains); n > 0 {
		clauses = append(clauses, human.Count(n, "technique")+" got no verdict from these runs")
	}
	return clauses
}
