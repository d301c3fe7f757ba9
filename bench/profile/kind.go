package profile

import (
	"fmt"
	"slices"
	"strings"
)

// Kind identifies a kind of profile, such as CPU or heap.
type Kind string

const (
	CPU   Kind = "cpu"
	Wall  Kind = "wall"
	Heap  Kind = "heap"
	Mutex Kind = "mutex"
	Block Kind = "block"
	Trace Kind = "trace"
)

// allKinds lists every kind of profile in the order in which they are started.
var allKinds = []Kind{Heap, Mutex, Block, Trace, Wall, CPU}

// ParseKinds parses a comma-separated list of profile kinds, such as "cpu,wall". The empty string
// selects none and "all" selects every kind. Duplicates are ignored.
func ParseKinds(list string) ([]Kind, error) {
	if list == "" {
		return nil, nil
	}
	if list == "all" {
		return slices.Clone(allKinds), nil
	}
	var kinds []Kind
	for word := range strings.SplitSeq(list, ",") {
		k := Kind(strings.TrimSpace(word))
		if !slices.Contains(allKinds, k) {
			return nil, fmt.Errorf("unknown kind of profile %q; use \"all\" or a comma-separated list from %s", word, join(allKinds))
		}
		if !slices.Contains(kinds, k) {
			kinds = append(kinds, k)
		}
	}
	return kinds, nil
}

func join(kinds []Kind) string {
	words := make([]string, len(kinds))
	for i, k := range kinds {
		words[i] = string(k)
	}
	return strings.Join(words, ",")
}

// Label identifies the run that a profile belongs to. Empty fields are omitted from the file name.
type Label struct{ Run, Scenario, Config string }

// fileName returns the file name for a profile, which consists of the run, scenario, configuration
// and kind. Characters that are unsafe in a file name are replaced by underscores.
func (l Label) fileName(k Kind) string {
	var parts []string
	for _, part := range []string{l.Run, l.Scenario, l.Config} {
		if part != "" {
			parts = append(parts, strings.Map(fileRune, part))
		}
	}
	if len(parts) == 0 {
		parts = []string{"run"}
	}
	name := strings.Join(parts, "-")
	if k == Trace {
		return name + ".trace"
	}
	return name + "." + string(k) + ".pprof"
}

func fileRune(r rune) rune {
	switch {
	case r >= 'a' && r <= 'z', r >= 'A' && r <= 'Z', r >= '0' && r <= '9', r == '-', r == '_', r == '.':
		return r
	}
	return '_'
}

// comments returns the label as a list of pprof comments.
func (l Label) comments(k Kind) []string {
	return []string{
		"run=" + l.Run, "scenario=" + l.Scenario, "config=" + l.Config, "kind=" + string(k),
		"profiling slows a run down, so do not compare this run's latencies with those of other runs",
	}
}
