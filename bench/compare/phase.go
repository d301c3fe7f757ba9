package compare

import (
	"math"
	"slices"

	"commitlab/bench/result"
	"commitlab/bench/stat"
)

// IsBroker reports whether the group measured a whole broker. Any other group is a microbenchmark.
func (g *Group) IsBroker() bool { return g.Scenario == result.BrokerScenario }

// Phases returns the names of the phases that the group's runs had, in order. It is empty for a
// microbenchmark.
func (g *Group) Phases() []string {
	return slices.DeleteFunc(slices.Clone(result.BrokerPhases), func(name string) bool {
		return !slices.ContainsFunc(g.Cells, func(c *Cell) bool { return len(c.Phase(name)) > 0 })
	})
}

// Phase returns the named phase of each shown run that had it.
func (c *Cell) Phase(name string) []*result.PhaseSummary {
	var out []*result.PhaseSummary
	for _, r := range c.ShownRuns() {
		if r.Summary != nil && r.Summary.Phase(name) != nil {
			out = append(out, r.Summary.Phase(name))
		}
	}
	return out
}

// Value returns metric m over all shown runs of the configuration, or NaN if none measured it. A
// latency is read from the merged histograms. The hiccup percentile of a phase, which has no
// histogram, is the median of the runs. Any other value is their mean.
func (c *Cell) Value(m result.Metric) float64 {
	if m.Statistic != "" {
		if v, ok := result.StatisticOf(c.Latency[TagOf(m)], m.Statistic); ok {
			return v
		}
		return math.NaN()
	}
	var values []float64
	for _, r := range c.ShownRuns() {
		if v := r.Value(m); !math.IsNaN(v) {
			values = append(values, v)
		}
	}
	if m.Kind == result.PhaseHiccup {
		return stat.Median(values)
	}
	return Mean(values)
}

// Mean returns the arithmetic mean of values, or NaN if there are none.
func Mean(values []float64) float64 {
	sum := 0.0
	for _, v := range values {
		sum += v
	}
	return sum / float64(len(values))
}
