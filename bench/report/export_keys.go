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

// keys returns the parameters that identify the group in an export, in addition to its scenario,
// pace and workers. They are the pressure, the workload parameters with non-default values, and any
// other parameters needed to distinguish groups within this report. For the destroy scenario they
// always include maxBytes, because it is the size of one operation.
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

// benchKey returns a string that combines everything that identifies the group in an export.
func (g *group) benchKey() string { return fmt.Sprint(g.Scenario, g.Pace, g.Workers, g.keys()) }

// distinguishingParameters returns, for each group, the names of the parameters that vary among the
// groups with the same key.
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
