package compare

import (
	"slices"
	"sort"
)

// Difference is a setting that does not have the same value in all compared sets. The value is ""
// for a set that does not have the setting.
type Difference struct {
	Name   string
	Values []string
}

// Differences returns the settings whose values differ between the sets, sorted by name.
func Differences(sets []map[string]string) []Difference {
	names := map[string]bool{}
	for _, set := range sets {
		for name := range set {
			names[name] = true
		}
	}
	var out []Difference
	for name := range names {
		d := Difference{Name: name}
		differs := false
		for _, set := range sets {
			d.Values = append(d.Values, set[name])
			differs = differs || set[name] != sets[0][name]
		}
		if differs {
			out = append(out, d)
		}
	}
	sort.Slice(out, func(i, j int) bool { return out[i].Name < out[j].Name })
	return out
}

// optionDifferences lists the options that differ between the cells of a group. An option that only
// the engine or only an external program has is listed only if it varies among that program's own
// configurations.
func optionDifferences(g *Group) []Difference {
	var sets []map[string]string
	for _, c := range g.Cells {
		sets = append(sets, c.Options)
	}
	return slices.DeleteFunc(Differences(sets), func(d Difference) bool {
		value := map[bool]string{} // keyed by IsPeer
		for i, c := range g.Cells {
			if v, ok := value[c.IsPeer()]; ok && v != d.Values[i] {
				return false
			}
			value[c.IsPeer()] = d.Values[i]
		}
		return value[true] == "" || value[false] == ""
	})
}
