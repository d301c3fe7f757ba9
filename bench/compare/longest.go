package compare

import (
	"cmp"
	"slices"
	"time"

	"commitlab/bench/result"
)

// An operation has stalled if it took longer than minStall, and more than stallFactor times its
// value in the table. RocketMQ rejects a send that has waited for minStall.
const (
	minStall    = 200 * time.Millisecond
	stallFactor = 4
)

// stallLimit returns the length above which an operation has stalled, given its usual values.
func stallLimit(usual []sample) time.Duration { return max(minStall, stallFactor*median(usual)) }

// A Stall is the longest operation of one kind in all runs of a side.
type Stall struct {
	Metric result.Metric
	Length time.Duration
	Run    int // from 1; in a study, the block
	// At is the middle of the interval in which the operation ended, counted from the start of the
	// run's first step. It is 0 if the intervals are not known.
	At time.Duration
}

// longest returns the longest operation of one kind under a load. Its Length is 0 if there was
// none.
func (s Side) longest(load result.Load, m result.Metric) (longest Stall) {
	for i, run := range s.runs {
		step := stepAt(run, load)
		length := run.Steps[step].Latency[m].Max
		if length > longest.Length {
			longest = Stall{Metric: m, Length: length, Run: cmp.Or(run.Block, i+1), At: TimeOfMax(run, step, m)}
		}
	}
	return longest
}

// TimeOfMax returns the middle of the interval that holds a step's longest operation, or 0.
func TimeOfMax(run *result.Run, step int, m result.Metric) (at time.Duration) {
	var longest int64
	for _, in := range run.Intervals {
		if in.Step != step || in.Metric != m {
			continue
		}
		if ns, _ := in.Values.Percentile(100); ns > longest {
			longest = ns
			at = in.MaxAt()
		}
	}
	return at
}

// hiddenStalls returns the stalls that the percentiles of the four operations do not show.
func (s Side) hiddenStalls(load result.Load) (stalls []Stall) {
	for _, statistic := range Statistics {
		if !slices.Contains(Operations, statistic.Metric) {
			continue
		}
		samples, _ := s.samples(load, statistic)
		longest := s.longest(load, statistic.Metric)
		if longest.Length > stallLimit(samples) {
			stalls = append(stalls, longest)
		}
	}
	return stalls
}
