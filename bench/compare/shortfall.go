package compare

import (
	"slices"

	"commitlab/bench/result"
)

// addShortfall adds a shortfall to the table, or its configurations to an earlier one of its kind.
func (t *Table) addShortfall(s result.Shortfall) {
	i := slices.IndexFunc(t.NotInEffect, func(other result.Shortfall) bool { return other.What == s.What })
	if i < 0 {
		t.NotInEffect = append(t.NotInEffect, s)
		return
	}
	known := &t.NotInEffect[i]
	known.Configs = result.AppendNew(slices.Clip(known.Configs), s.Configs...)
}

// addShortfalls collects what the plan, the stores and the counters say was not in effect.
func (t *Table) addShortfalls(runs []*result.Run) {
	all := slices.Clone(t.Study.NotInEffect)
	var unknown result.Unknown
	for _, run := range runs {
		for _, s := range run.NotInEffect {
			s.Configs = []string{run.Config}
			all = append(all, s)
		}
		for _, s := range run.Steps {
			if !run.Store.Remote { // no remedy would help
				unknown = unknown.Or(s.Usage.Unknown)
			}
		}
	}
	for _, s := range append(all, unknown.Shortfalls()...) {
		t.addShortfall(s)
	}
}

// ranWithout reports whether a configuration ran without one of the techniques that define it, or
// without one of the further ones.
func (t *Table) ranWithout(config string, further ...string) bool {
	needs := slices.Concat(t.config(config).Needs, further)
	return slices.ContainsFunc(t.NotInEffect, func(s result.Shortfall) bool {
		return slices.Contains(s.Configs, config) && slices.Contains(needs, s.What)
	})
}
