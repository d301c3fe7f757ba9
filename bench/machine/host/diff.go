package host

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
)

// Difference is a fact about the machine that has different values in two runs.
type Difference struct {
	Fact string // JSON name, such as "dir.file_system"
	A    string // "" if unknown
	B    string
}

// volatile lists the machine properties that change constantly, such as free memory. They are
// ignored when two machines are compared.
var volatile = map[string]bool{
	"available_bytes": true, "dir.available_bytes": true, "dir.path": true,
	"steal_fraction": true, "unknown": true,
}

// Diff returns the facts that differ between f and g, sorted by name. It ignores facts that change
// constantly, such as free memory.
func (f Facts) Diff(g Facts) []Difference {
	a, b := f.flat(), g.flat()
	names := maps.Clone(a)
	maps.Copy(names, b)
	var list []Difference
	for _, name := range slices.Sorted(maps.Keys(names)) {
		if !volatile[name] && a[name] != b[name] {
			list = append(list, Difference{name, a[name], b[name]})
		}
	}
	return list
}

// flat returns all facts keyed by their JSON names. Nested fields have dotted names, such as
// "dir.file_system".
func (f Facts) flat() map[string]string {
	b, err := json.Marshal(f)
	if err != nil {
		panic(fmt.Sprintf("host: cannot encode the machine facts as JSON: %v", err))
	}
	numbers := json.NewDecoder(bytes.NewReader(b))
	numbers.UseNumber() // keep numbers exactly as formatted
	var object map[string]any
	if err := numbers.Decode(&object); err != nil {
		panic(fmt.Sprintf("host: cannot decode the machine facts as a JSON object: %v", err))
	}
	all := make(map[string]string)
	flatten("", object, all)
	return all
}

func flatten(prefix string, object map[string]any, all map[string]string) {
	for name, value := range object {
		if inner, ok := value.(map[string]any); ok {
			flatten(prefix+name+".", inner, all)
		} else {
			all[prefix+name] = fmt.Sprint(value)
		}
	}
}
