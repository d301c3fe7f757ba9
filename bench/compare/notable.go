package compare

import (
	"cmp"
	"slices"
	"time"

	"commitlab/bench/result"
)

// WorstRun returns the run with the longest single operation. Deletions may be slow on purpose, so
// a deletion is considered only if it exceeds the stallThreshold. The row must have runs.
func (r *Row) WorstRun() *result.Run {
	var destroyMedians []sample
	for _, run := range r.Runs {
		for _, step := range run.Run.Steps {
			if l := step.Latency[result.Destroy]; l.Count > 0 {
				destroyMedians = append(destroyMedians, sample{run.Block, float64(l.P50)})
			}
		}
	}
	destroyThreshold := stallThreshold(destroyMedians) // relative to the usual length of a deletion
	worst := slices.MaxFunc(r.Runs, func(a, b RunRate) int {
		return cmp.Compare(longestOperation(a.Run, destroyThreshold), longestOperation(b.Run, destroyThreshold))
	})
	return worst.Run
}

// longestOperation returns the highest latency in a run. A file deletion counts only if it took
// longer than destroyThreshold.
func longestOperation(run *result.Run, destroyThreshold time.Duration) (longest time.Duration) {
	for _, step := range run.Steps {
		for _, m := range Operations {
			length := step.Latency[m].Max
			if m != result.Destroy || length > destroyThreshold {
				longest = max(longest, length)
			}
		}
	}
	return longest
}
