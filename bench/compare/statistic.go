package compare

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"commitlab/bench/result"
	"commitlab/bench/result/hist"
)

// A Statistic is a percentile of a metric: 50, 99, 99.9, or 100 for the maximum. A cost has one value
// for each run, and the percentile 0.
type Statistic struct {
	Metric     result.Metric
	Percentile float64
	Part
}

// These metrics are costs of a whole step. Like latencies, they are times, and lower is better.
const (
	CPU     result.Metric = "cpu"      // the store's CPU time per appended message
	CatchUp result.Metric = "catch_up" // the time in which the slowest lagging group reads a megabyte
	// These divide the service times and the response times of the lagging groups' gets by the messages
	// that they returned. A median would leave out the few gets that load the data for all others.
	ReadTime       result.Metric = "read.service_per_message"
	ClientReadTime result.Metric = "read.per_message"
)

// Statistics lists the latencies that a comparison of the lab's runs evaluates: first those inside
// the store, then those that a client sees. A run has few deletions, so destroy has its median.
// Comparison.applies says which of them a comparison omits.
var Statistics = []Statistic{
	{Metric: result.AppendService, Percentile: 50},
	{Metric: result.AppendService, Percentile: 99.9},
	{Metric: result.Dispatch, Percentile: 99},
	lookupMedian,
	{Metric: result.LookupService, Percentile: 99},
	lookupTail,
	{Metric: ReadTime},
	readTail,
	{Metric: result.Destroy, Percentile: 50},
	{Metric: result.Append, Percentile: 99},
	{Metric: result.Lookup, Percentile: 99},
	{Metric: result.EndToEnd, Percentile: 99},
	{Metric: ClientReadTime},
}

// costs lists the rows that follow the latencies.
var costs = []Statistic{{Metric: CatchUp}, {Metric: CPU}}

// lookupMedian has a row only if the runs have their histograms. Without them, the median of one side may be a
// cache hit and that of the other a miss, and nothing shows that their ratio is meaningless.
var lookupMedian = Statistic{Metric: result.LookupService, Percentile: 50}

// These have a row only if each run has enough values for them.
var (
	lookupTail = Statistic{Metric: result.LookupService, Percentile: 99.9}
	readTail   = Statistic{Metric: result.ReadService, Percentile: 99}
)

// IsCost reports whether s has one value for each run, and no distribution.
func (s Statistic) IsCost() bool { return s.Metric == CPU || s.Metric == CatchUp || s.IsReadTime() }

// isSteady reports whether runs usually agree on s even on a busy machine. A run has few deletions, and
// any further part of a latency comes from the disk or from stalls.
func (s Statistic) isSteady() bool {
	return s.Metric == CPU || s.Percentile == 50 && s.Metric != result.Destroy && !s.IsPart()
}

// IsReadTime reports whether s is ReadTime or ClientReadTime.
func (s Statistic) IsReadTime() bool { return s.Metric == ReadTime || s.Metric == ClientReadTime }

// CellOf returns the value of s in one step. Its Count is 0 if the step did not measure it.
func (s Statistic) CellOf(step *result.Step) Cell {
	u, r := step.Usage, step.Reading
	switch {
	case s.Metric == CPU && u.StoreCPU > 0 && u.Messages > 0:
		return Cell{Count: u.Messages, Value: u.StoreCPU / time.Duration(u.Messages)}
	case s.Metric == CatchUp && step.CatchUpAchieved > 0:
		return Cell{Count: max(step.Gets, 1), Value: time.Duration(megabyteNs / step.CatchUpAchieved)}
	case s.Metric == ReadTime && r.Service > 0 && r.Messages > 0:
		return Cell{Count: r.Messages, Value: r.Service / time.Duration(r.Messages)}
	case s.Metric == ClientReadTime && r.Messages > 0:
		return Cell{Count: r.Messages, Value: r.Response / time.Duration(r.Messages)}
	case s.Metric.Operation() == result.ReadResponse && r.TimedByReply: // not for the same messages
		return Cell{}
	}
	summary := step.Latency[s.Metric]
	return Cell{Count: summary.Count, Value: summary.Percentile(s.Percentile)}
}

// megabyteNs converts between bytes per second and nanoseconds per megabyte, by division.
const megabyteNs = 1e6 * 1e9

// CatchUpRate converts a value of CatchUp to bytes per second.
func CatchUpRate(ns float64) float64 { return megabyteNs / ns }

// IsResponseTime reports whether s starts when an operation is due. It then includes queueing and
// the generator's lateness.
func (s Statistic) IsResponseTime() bool {
	switch s.Metric {
	case result.Append, result.AppendDeleting, result.AppendOther, result.EndToEnd,
		result.Lookup, result.LookupDeleting, result.ReadResponse, ClientReadTime:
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
// the list, and by the costs.
func statisticsWith(metrics ...result.Metric) []Statistic {
	statistics := slices.Clone(Statistics)
	for _, m := range metrics {
		listed := slices.ContainsFunc(statistics, func(s Statistic) bool { return s.Metric == m })
		if !listed {
			statistics = append(statistics, Statistic{Metric: m, Percentile: 99})
		}
	}
	return append(statistics, costs...)
}

// name returns words such as "append p99". The statistics of a tag have no metric.
func (s Statistic) name() string {
	switch {
	case s.Metric == CPU:
		return "CPU time per message"
	case s.Metric == CatchUp:
		return "catch-up rate"
	case s.IsReadTime():
		return "read time per message"
	case s.Share && s.Over > 0:
		return strings.TrimSpace(fmt.Sprintf("%s share over %v", s.Metric, s.Over))
	case s.Share:
		return strings.TrimSpace(fmt.Sprintf("%s %s share", s.Metric, s.Name))
	case s.IsPart():
		return strings.TrimSpace(fmt.Sprintf("%s %s p50", s.Metric, s.Name))
	case s.IsMax():
		return strings.TrimSpace(string(s.Metric) + " maximum")
	}
	return strings.TrimSpace(fmt.Sprintf("%s p%v", s.Metric, s.Percentile))
}

// MinValues returns how many values an estimate needs.
func (s Statistic) MinValues() int64 {
	if s.IsCost() {
		return 1
	}
	return hist.MinValues(s.Percentile)
}

// IsMax reports whether s is the largest value of all runs. A single value gets no verdict.
func (s Statistic) IsMax() bool { return s.Percentile == 100 }
