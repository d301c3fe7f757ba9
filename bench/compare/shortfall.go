package compare

import (
	"slices"

	"commitlab/bench/result"
)

// addShortfall records in t.NotInEffect that a requested feature, such as mlock, was not in effect.
// Each feature has one entry, which lists all affected configurations.
func (t *Table) addShortfall(s result.Shortfall) {
	i := slices.IndexFunc(t.NotInEffect, func(other result.Shortfall) bool { return other.Feature == s.Feature })
	if i < 0 {
		t.NotInEffect = append(t.NotInEffect, s)
		return
	}
	existing := &t.NotInEffect[i]
	// Clip forces a copy on append, because the entry may share its slice with the study.
	existing.Configs = result.AppendNew(slices.Clip(existing.Configs), s.Configs...)
}

// addShortfalls fills t.NotInEffect with everything that the study requested but did not get. That
// includes the features that the study's plan or a run reported as missing, such as mlock, and the
// system counters that could not be read.
func (t *Table) addShortfalls(runs []*result.Run) {
	shortfalls := slices.Clone(t.Study.NotInEffect)
	var unknownCounters result.Unknown
	for _, run := range runs {
		for _, s := range run.NotInEffect {
			s.Configs = []string{run.Config}
			shortfalls = append(shortfalls, s)
		}
		if run.Store.Remote { // the user can do nothing about a remote store's unknown counters
			continue
		}
		for _, step := range run.Steps {
			unknownCounters = unknownCounters.Or(step.Usage.Unknown)
		}
	}
	for _, s := range append(shortfalls, unknownCounters.Shortfalls()...) {
		t.addShortfall(s)
	}
}

// missedRequiredFeature reports whether a feature that a configuration requires, such as mlock, was
// not in effect. It checks the configuration's RequiredFeatures and the fairness of
// its memory limit. addShortfalls must have filled t.NotInEffect.
func (t *Table) missedRequiredFeature(config string) bool {
	required := append([]string{result.FairMemoryLimit}, t.Study.Configs[t.Study.ConfigIndex(config)].RequiredFeatures...)
	for _, shortfall := range t.NotInEffect {
		if slices.Contains(shortfall.Configs, config) && slices.Contains(required, shortfall.Feature) {
			return true
		}
	}
	return false
}
