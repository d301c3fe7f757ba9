package compare

import (
	"slices"
	"sort"
)

// Difference is one setting whose value is not the same in all columns. A
// column that lacks the setting has "".
type Difference struct {
	Name   string
	Values []string
}

// differences lists the names whose values differ between the sets, sorted.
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

// optionDifferences lists the options that differ between the columns. An option that
// one of two programs lacks is no difference between them.
func optionDifferences(g *Group) []Difference {
	var sets []map[string]string
	for _, c := range g.Cells {
		sets = append(sets, c.Options)
	}
	return slices.DeleteFunc(Differences(sets), func(d Difference) bool {
		value := map[bool]string{} // by whether the program is a peer
		for i, c := range g.Cells {
			if v, ok := value[c.IsPeer()]; ok && v != d.Values[i] {
				return false
			}
			value[c.IsPeer()] = d.Values[i]
		}
		return value[true] == "" || value[false] == ""
	})
}
