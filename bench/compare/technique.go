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
		t.addLatencies(c.Technique.Name, []Side{without.side(), with.side()}, append([]result.Metric{c.Technique.Helps}, t.Study.Latencies...)...)
	}
}
