package workload

import (
	"fmt"
	"slices"
	"strings"

	"commitlab/bench/internal/textfile"
)

// Suggestion returns the end of an error message about the unknown name got. The text suggests the
// most similar known name, or lists all known names if none is similar.
func Suggestion(got string, known []string) string {
	const mostEdits = 6
	best := ""
	allowedEdits := min(len(got)/2, mostEdits)
	for _, name := range known {
		edits := textfile.EditDistance(strings.ToLower(got), strings.ToLower(name), allowedEdits)
		if edits <= allowedEdits {
			best = name
			allowedEdits = edits - 1 // only a closer name can replace best
		}
	}
	if best != "" {
		return fmt.Sprintf("; did you mean %q?", best)
	}
	return "; want one of " + strings.Join(slices.Sorted(slices.Values(known)), ", ")
}
