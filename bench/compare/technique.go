package compare

import (
	"slices"

	"commitlab/bench/result"
)

// compareTechniques adds a latency comparison for each technique, such as mlock. A configuration
// that declares a technique differs from one other configuration only in that technique. The one
// without it is the baseline.
func (t *Table) compareTechniques() {
	for _, c := range t.Study.Configs {
		if c.Technique == nil {
			continue
		}
		with, without := t.sideOf(c.Name), t.sideOf(c.Technique.OtherConfig())
		if c.Technique.RemovedFrom != "" { // c is the configuration without the technique
			with, without = without, with
		}
		// There is no verdict if the technique was requested but did not take effect.
		with.missingTechnique = t.missedRequiredFeature(with.Name, c.Technique.RequiredFeature)
		t.addComparison(c.Technique, []Side{without, with})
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

// Effects returns the gain and the cost of each technique. tables has one table for each condition
// of a study, that is, for each variant of its workload or pressure. By convention, a technique is
// meant to help in the last condition in which it runs, so its gain is taken from there. Its cost
// is taken from the first condition.
func Effects(tables []*Table) (effects []Effect) {
	for i, t := range tables {
		laterTables := tables[i+1:]
		for _, c := range t.Comparisons {
			if c.Technique != nil && !runsInAny(c.Technique, laterTables) {
				effects = append(effects, newEffect(c, tables[0]))
			}
		}
	}
	return effects
}

// runsInAny reports whether a configuration in any of the tables declares the given technique.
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

// newEffect returns the gain and the cost of a technique. Each is a row from a comparison of the
// latencies with and without the technique:
//
//   - The gain is the row of the metric that should improve. It comes from intended, the comparison
//     in the condition for which the technique is meant.
//   - The cost is the worst row of the comparison in the study's first condition.
func newEffect(intended *Comparison, firstCondition *Table) Effect {
	technique := intended.Technique
	e := Effect{Intended: intended, Gain: intended.Row(technique.TargetMetric)}
	for _, c := range firstCondition.Comparisons {
		if c.Technique == technique {
			e.Cost = worstRow(c)
		}
	}
	return e
}

// worstRow returns the latency that a technique harms most: the row of c with the highest ratio. It
// returns nil if no row has a verdict.
//
// Rows with the verdict Worse take priority. Without any, even inconclusive rows are considered,
// because they may hide a large cost.
func worstRow(c *Comparison) (worst *LatencyRow) {
	const withTechnique = 1 // index of the side; side 0 runs without the technique
	eligibleVerdicts := []Verdict{Better, Same, Inconclusive}
	if slices.ContainsFunc(c.Rows, func(r LatencyRow) bool { return r.Cells[withTechnique].Verdict == Worse }) {
		eligibleVerdicts = []Verdict{Worse}
	}
	for _, row := range c.Rows {
		cell := row.Cells[withTechnique]
		if !slices.Contains(eligibleVerdicts, cell.Verdict) {
			continue
		}
		if worst == nil || cell.Ratio.Value > worst.Cells[withTechnique].Ratio.Value {
			worst = &row
		}
	}
	return worst
}
