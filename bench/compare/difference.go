package compare

import (
	"slices"
	"sort"
)

// Difference is a setting whose value differs between configurations or machines. Values has one
// entry for each of them, which is "" if the setting is absent there.
type Difference struct {
	Name   string
	Values []string
}

// Differences compares several maps of settings and returns the settings whose values differ,
// sorted by name.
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

// optionDifferences lists the options that differ between the configurations of a group. This
// engine and external stores have different options. An option is not listed merely because one of
// the two does not have it.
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
