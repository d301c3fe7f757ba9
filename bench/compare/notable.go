package compare

import (
	"cmp"
	"slices"
	"time"

	"commitlab/bench/result"
)

// MedianRun returns the middle run when the runs are ordered by their highest rate, and then by the
// append p99 of their first step. The row must have runs.
func (r *Row) MedianRun() *result.Run {
	p99 := func(run RunRate) time.Duration { return run.Run.Steps[0].Latency[result.Append].P99 }
	runs := slices.SortedStableFunc(slices.Values(r.Runs), func(a, b RunRate) int {
		return cmp.Or(cmp.Compare(a.HighestRate.Value, b.HighestRate.Value), cmp.Compare(p99(a), p99(b)))
	})
	return runs[(len(runs)-1)/2].Run
}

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

// HasStallIn reports whether any comparison in t lists a stall (a single, very slow operation) that
// occurred in the given run.
func (t *Table) HasStallIn(run *result.Run) bool {
	inRun := func(s Stall) bool { return s.RunNumber == run.Block } // a study numbers its runs by block
	for _, c := range t.Comparisons {
		for _, side := range c.Sides {
			if slices.Contains(side.runs, run) && slices.ContainsFunc(side.Stalls, inRun) {
				return true
			}
		}
	}
	return false
}
