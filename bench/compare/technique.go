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
	// Cost is the row with the highest ratio among those that are worse in the study's first condition,
	// or nil. CostKnown says whether that condition has a verdict at all.
	Cost      *LatencyRow
	CostKnown bool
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
					e.Cost, e.CostKnown = worstRow(first)
				}
			}
			effects = append(effects, e)
		}
	}
	return effects
}

// worstRow returns the row in which the second side is worse by the most, or nil, and reports whether
// any row has a verdict.
func worstRow(c *Comparison) (worst *LatencyRow, known bool) {
	for _, row := range c.Rows {
		cell := row.Cells[1]
		known = known || slices.Contains([]Verdict{Better, Worse, Same, Inconclusive}, cell.Verdict)
		if cell.Verdict == Worse && (worst == nil || cell.Ratio.Value > worst.Cells[1].Ratio.Value) {
			worst = &row
		}
	}
	return worst, known
}
