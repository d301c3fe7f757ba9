package report

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"commitlab/bench/compare"
)

// defaultParameters holds the default values of the workload parameters, which exports omit.
var defaultParameters = map[string]string{"body": "1024", "topics": "1", "queues": "1", "keysPerMessage": "1"}

// keys returns the parameters that identify a load in exported data, besides its scenario, rate and
// number of workers. They include the background pressure and each workload parameter that is not
// at its default. Other parameters are included only if needed to distinguish two loads in the
// report. The destroy scenario always includes maxBytes, which is the size of one deletion.
func (g *group) keys() []fact {
	var keys []fact
	for _, name := range slices.Sorted(maps.Keys(g.Parameters)) {
		value := g.Parameters[name]
		short, ofWorkload := strings.CutPrefix(name, "workload.")
		switch {
		case g.Scenario == "destroy" && name == "maxBytes":
		case name == "broker.name":
			short = "workload"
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

// benchKey returns a string that identifies the group's scenario and load in exported data.
func (g *group) benchKey() string { return fmt.Sprint(g.Scenario, g.Pace, g.Workers, g.keys()) }

// distinguishingParameters finds the scenario parameters needed to tell similar groups of results
// apart. Groups are similar if the key function returns the same string for them. The result maps
// each group to the names of the parameters that differ.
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
