package compare

import (
	"slices"

	"commitlab/bench/result"
)

// techniqueOf returns the technique that a configuration declares, or nil.
func (t *Table) techniqueOf(config string) *result.Technique {
	return t.Study.Configs[slices.IndexFunc(t.Study.Configs, func(c result.Config) bool { return c.Name == config })].Technique
}

// addTechniques compares the latencies with and without each technique.
func (t *Table) addTechniques() {
	row := func(config string) *Row {
		return &t.Rows[slices.IndexFunc(t.Rows, func(r Row) bool { return r.Config == config })]
	}
	for _, c := range t.Study.Configs {
		if c.Technique == nil {
			continue
		}
		with, without := row(c.Name), row(c.Technique.Other())
		if c.Technique.RemovedFrom != "" {
			with, without = without, with
		}
		with = new(*with)
		with.incomplete = t.ranWithout(with.Config, c.Technique.Needs)
		t.addLatencies(c.Technique, []Side{without.side(), with.side()})
	}
}

// An Effect is what a technique gains where it should help, and what it costs by default.
type Effect struct {
	// Intended is its comparison in the last condition in which it runs, and Gain the row that it should
	// help there.
	Intended *Comparison
	Gain     LatencyRow
	// Cost is its worst row in the study's first condition, or nil if no row has a verdict there.
	Cost *LatencyRow
}

// Effects returns the effect of each technique that has been measured where it should help, given the
// tables of a study with conditions.
func Effects(tables []*Table) (effects []Effect) {
	for i, t := range tables {
		for _, c := range t.Latencies {
			declares := func(config result.Config) bool { return config.Technique == c.Technique }
			if c.Technique == nil || slices.ContainsFunc(tables[i+1:], func(t *Table) bool { return slices.ContainsFunc(t.Study.Configs, declares) }) {
				continue
			}
			e := Effect{Intended: c, Gain: c.Rows[slices.IndexFunc(c.Rows, func(r LatencyRow) bool { return r.Metric == c.Technique.Helps })]}
			for _, first := range tables[0].Latencies {
				if first.Technique == c.Technique {
					e.Cost = worstRow(first)
				}
			}
			effects = append(effects, e)
		}
	}
	return effects
}

// worstRow returns the row with the highest ratio among those in which the second side is worse, or
// else among all that have a verdict. An inconclusive row may still hide a large cost.
func worstRow(c *Comparison) (worst *LatencyRow) {
	verdicts := []Verdict{Better, Same, Inconclusive}
	if slices.ContainsFunc(c.Rows, func(r LatencyRow) bool { return r.Cells[1].Verdict == Worse }) {
		verdicts = []Verdict{Worse}
	}
	for _, row := range c.Rows {
		if cell := row.Cells[1]; slices.Contains(verdicts, cell.Verdict) && (worst == nil || cell.Ratio.Value > worst.Cells[1].Ratio.Value) {
			worst = &row
		}
	}
	return worst
}
