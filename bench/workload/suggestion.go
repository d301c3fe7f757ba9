package workload

import (
	"fmt"
	"slices"
	"strings"

	"commitlab/bench/internal/textfile"
)

// Suggestion ends an error about an unknown name with the nearest known one, or else with all.
func Suggestion(got string, known []string) string {
	const mostEdits = 6
	best := ""
	distance := min(len(got)/2, mostEdits) + 1 // a name must be closer than this
	for _, k := range known {
		if d := textfile.Distance(strings.ToLower(got), strings.ToLower(k), distance-1); d < distance {
			best, distance = k, d
		}
	}
	if best != "" {
		return fmt.Sprintf("; did you mean %q?", best)
	}
	return "; want one of " + strings.Join(slices.Sorted(slices.Values(known)), ", ")
}
