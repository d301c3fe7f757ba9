package compare

import (
	"slices"

	"commitlab/bench/result"
)

// addTechniques compares the latencies with and without each technique.
func (t *Table) addTechniques() {
	sideOf := func(config string) Side {
		i := slices.IndexFunc(t.Rows, func(r Row) bool { return r.Config == config })
		return t.Rows[i].side()
	}
	for _, c := range t.Study.Configs {
		if c.Technique == nil {
			continue
		}
		with, without := sideOf(c.Name), sideOf(c.Technique.Other())
		if c.Technique.RemovedFrom != "" {
			with, without = without, with
		}
		with.incomplete = t.ranWithout(with.Name, c.Technique.Needs)
		t.addLatencies(c.Technique, []Side{without, with})
	}
}

// An Effect is what a technique gains where it should help, and what it costs by default.
type Effect struct {
	// Intended is its comparison in the last condition in which it runs, and Gain the row that it
	// should help there.
	Intended *Comparison
	Gain     LatencyRow
	// Cost is its worst row in the study's first condition, or nil if no row has a verdict there.
	Cost *LatencyRow
}

// Effects returns the effect of each technique that has been measured where it should help, given
// the tables of a study with conditions.
func Effects(tables []*Table) (effects []Effect) {
	for i, t := range tables {
		for _, c := range t.Latencies {
			if c.Technique != nil && !runsInAny(c.Technique, tables[i+1:]) {
				effects = append(effects, newEffect(c, tables[0]))
			}
		}
	}
	return effects
}

// runsInAny reports whether a configuration in any of the tables declares a technique.
func runsInAny(technique *result.Technique, tables []*Table) bool {
	for _, t := range tables {
		for _, c := range t.Study.Configs {
			if c.Technique == technique {
				return true
			}
		}
	}
	return false
}

// newEffect takes a technique's gain from a comparison, and its cost from the first condition.
func newEffect(intended *Comparison, first *Table) Effect {
	technique := intended.Technique
	helped := slices.IndexFunc(intended.Rows, func(r LatencyRow) bool { return r.Metric == technique.Helps })
	e := Effect{Intended: intended, Gain: intended.Rows[helped]}
	for _, c := range first.Latencies {
		if c.Technique == technique {
			e.Cost = worstRow(c)
		}
	}
	return e
}

// worstRow returns the row with the highest ratio among those in which the second side is worse, or
// else among all that have a verdict. An inconclusive row may still hide a large cost.
func worstRow(c *Comparison) (worst *LatencyRow) {
	verdicts := []Verdict{Better, Same, Inconclusive}
	if slices.ContainsFunc(c.Rows, func(r LatencyRow) bool { return r.Cells[1].Verdict == Worse }) {
		verdicts = []Verdict{Worse}
	}
	for _, row := range c.Rows {
		cell := row.Cells[1]
		if !slices.Contains(verdicts, cell.Verdict) {
			continue
		}
		if worst == nil || cell.Ratio.Value > worst.Cells[1].Ratio.Value {
			worst = &row
		}
	}
	return worst
}
