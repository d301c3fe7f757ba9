package report

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"commitlab/bench/compare"
)

// usual are the parameters of a workload that nobody asked for, by name.
var defaultParameters = map[string]string{"body": "1024", "topics": "1", "queues": "1", "keysPerMessage": "1"}

// keys are what distinguishes the group from others of the same scenario, pace and workers, in
// this report or in another one: the pressure, the parameters of its workload that are not the
// usual ones, and others where a group of this report has all else in common. One operation of
// destroy is its whole byte budget, which is therefore always a key.
func (g *group) keys() []fact {
	var keys []fact
	for _, name := range slices.Sorted(maps.Keys(g.Parameters)) {
		value := g.Parameters[name]
		short, ofWorkload := strings.CutPrefix(name, "workload.")
		switch {
		case g.Scenario == "destroy" && name == "maxBytes":
		case ofWorkload && value == defaultParameters[short], !ofWorkload && !slices.Contains(g.exportParameters, name):
			continue
		case short == "body":
			short = "size"
		}
		keys = append(keys, fact{short, value})
	}
	if g.Pressure != "" {
		keys = append(keys, fact{"pressure", g.Pressure})
	}
	return keys
}

// benchKey is all that distinguishes the group in an export.
func (g *group) benchKey() string { return fmt.Sprint(g.Scenario, g.Pace, g.Workers, g.keys()) }

// apart returns the parameters by which groups differ that have the same key.
func distinguishingParameters(groups []*group, key func(*group) string) map[*group][]string {
	alike := map[string][]*group{}
	for _, g := range groups {
		alike[key(g)] = append(alike[key(g)], g)
	}
	names := map[*group][]string{}
	for _, same := range alike {
		var sets []map[string]string
		for _, g := range same {
			sets = append(sets, g.Parameters)
		}
		for _, d := range compare.Differences(sets) {
			for _, g := range same {
				names[g] = append(names[g], d.Name)
			}
		}
	}
	return names
}
