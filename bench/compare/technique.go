package compare

import (
	"slices"

	"commitlab/bench/result"
)

// addTechniques compares the latencies with and without each technique.
func (t *Table) addTechniques() {
	for _, c := range t.Study.Configs {
		if c.Technique == nil {
			continue
		}
		with, without := t.sideOf(c.Name), t.sideOf(c.Technique.Other())
		if c.Technique.RemovedFrom != "" { // c is the configuration without the technique
			with, without = without, with
		}
		with.missingTechnique = t.ranWithout(with.Name, c.Technique.Needs)
		t.addLatencies(c.Technique, []Side{without, with})
	}
}

// sideOf returns the valid runs of a configuration, which must have a row in t.
func (t *Table) sideOf(config string) Side {
	i := slices.IndexFunc(t.Rows, func(r Row) bool { return r.Config == config })
	return t.Rows[i].side()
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

// Effects returns the gain and the cost of each technique, given one table for each condition of a
// study. The gain is taken from the last condition in which the technique runs.
func Effects(tables []*Table) (effects []Effect) {
	for i, t := range tables {
		laterTables := tables[i+1:]
		for _, c := range t.Latencies {
			if c.Technique != nil && !runsInAny(c.Technique, laterTables) {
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
func newEffect(intended *Comparison, firstCondition *Table) Effect {
	technique := intended.Technique
	gainIndex := slices.IndexFunc(intended.Rows, func(r LatencyRow) bool { return r.Metric == technique.Helps })
	e := Effect{Intended: intended, Gain: intended.Rows[gainIndex]}
	for _, c := range firstCondition.Latencies {
		if c.Technique == technique {
			e.Cost = worstRow(c)
		}
	}
	return e
}

// worstRow returns the row in which the second side has its highest latency ratio. If any row has
// the verdict Worse, only such rows are considered. Otherwise all rows with a verdict are, because
// an inconclusive row may hide a large cost. It returns nil if no row has a verdict.
func worstRow(c *Comparison) (worst *LatencyRow) {
	eligibleVerdicts := []Verdict{Better, Same, Inconclusive}
	if slices.ContainsFunc(c.Rows, func(r LatencyRow) bool { return r.Cells[1].Verdict == Worse }) {
		eligibleVerdicts = []Verdict{Worse}
	}
	for _, row := range c.Rows {
		cell := row.Cells[1]
		if !slices.Contains(eligibleVerdicts, cell.Verdict) {
			continue
		}
		if worst == nil || cell.Ratio.Value > worst.Cells[1].Ratio.Value {
			worst = &row
		}
	}
	return worst
}
