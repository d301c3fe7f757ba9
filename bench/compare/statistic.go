package compare

import (
	"fmt"
	"slices"
	"strings"

	"commitlab/bench/result"
	"commitlab/bench/result/hist"
)

// A Statistic is a percentile of a metric: 50, 99, 99.9, or 100 for the maximum.
type Statistic struct {
	Metric     result.Metric
	Percentile float64
}

// Statistics lists the latencies that a comparison of the lab's runs evaluates: first those inside
// the store, then those that a client sees. A run has few deletions, so destroy has its median.
//
// A comparison omits the lookups or the consumers if its workload has none. It has the lookup p99.9
// only if each run has enough lookups for it.
var Statistics = []Statistic{
	{result.AppendService, 50},
	{result.AppendService, 99.9},
	{result.Dispatch, 99},
	{result.LookupService, 50},
	{result.LookupService, 99},
	lookupTail,
	{result.Destroy, 50},
	{result.Append, 99},
	{result.Lookup, 99},
	{result.EndToEnd, 99},
}

var lookupTail = Statistic{result.LookupService, 99.9}

// IsResponseTime reports whether s starts when an operation is due. It then includes queueing and
// the generator's lateness.
func (s Statistic) IsResponseTime() bool {
	switch s.Metric {
	case result.Append, result.AppendDeleting, result.AppendOther, result.EndToEnd,
		result.Lookup, result.LookupDeleting:
		return true
	}
	return false
}

// IsSubset reports whether s covers only some of the operations of another row, such as the appends
// during a deletion.
func (s Statistic) IsSubset() bool {
	return s.Metric == result.AppendDeleting || s.Metric == result.AppendOther || s.Metric == result.LookupDeleting
}

// Operations lists the four latencies that the lab is about, in the order of display.
var Operations = []result.Metric{result.Append, result.Dispatch, result.Lookup, result.Destroy}

// statisticsWith returns Statistics, followed by the p99 of each given metric that is not yet in
// the list.
func statisticsWith(metrics ...result.Metric) []Statistic {
	statistics := slices.Clone(Statistics)
	for _, m := range metrics {
		listed := slices.ContainsFunc(statistics, func(s Statistic) bool { return s.Metric == m })
		if !listed {
			statistics = append(statistics, Statistic{m, 99})
		}
	}
	return statistics
}

// name returns words such as "append p99". The statistics of a tag have no metric.
func (s Statistic) name() string {
	if s.IsMax() {
		return strings.TrimSpace(string(s.Metric) + " maximum")
	}
	return strings.TrimSpace(fmt.Sprintf("%s p%v", s.Metric, s.Percentile))
}

// MinValues returns how many values an estimate needs.
func (s Statistic) MinValues() int64 { return hist.MinValues(s.Percentile) }

// IsMax reports whether s is the largest value of all runs. A single value gets no verdict.
func (s Statistic) IsMax() bool { return s.Percentile == 100 }
