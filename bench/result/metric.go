package result

import (
	"strings"
	"time"

	"commitlab/bench/result/hist"
)

// A Metric names a distribution of durations.
type Metric string

// A response time runs from the time at which an operation was due until the generator has the
// answer. A service time is the duration of the call inside the store's process.
const (
	Append         Metric = "append"          // response time of a put
	AppendService  Metric = "append.service"  // service time of a put
	AppendDeleting Metric = "append.deleting" // response time of the puts that overlapped a deletion
	AppendOther    Metric = "append.other"    // response time of all other puts
	Dispatch       Metric = "dispatch"        // from the return of a put until its message can be read
	EndToEnd       Metric = "end_to_end"      // from the due time of a put until a tailing group has the message
	Lookup         Metric = "lookup"          // response time of a query by key
	LookupService  Metric = "lookup.service"  // service time of a query by key
	LookupDeleting Metric = "lookup.deleting" // response time of the lookups that overlapped a deletion
	ReadResponse   Metric = "read"            // of the gets for a lagging group's next 32 messages, from sending to answer
	ReadService    Metric = "read.service"    // service time of those gets
	Destroy        Metric = "destroy"         // from the request to delete a file until its space is free
	DestroyService Metric = "destroy.service" // the work of a deletion, without pauses or waits for readers
	// Lateness is the generator's own delay: from the due time of a put until the generator notices
	// it. It is part of every response time.
	Lateness Metric = "lateness"
)

// Metrics lists all metrics.
var Metrics = []Metric{
	Append, AppendService, AppendDeleting, AppendOther, Dispatch, EndToEnd,
	Lookup, LookupService, LookupDeleting, Destroy, DestroyService, Lateness, ReadResponse, ReadService,
}

// Operation returns the operation that m times, such as "lookup" for "lookup.service".
func (m Metric) Operation() Metric {
	operation, _, _ := strings.Cut(string(m), ".")
	return Metric(operation)
}

// A Summary holds the usual statistics of a distribution of durations.
type Summary struct {
	Count int64         `json:"count"`
	P50   time.Duration `json:"p50_ns"`
	P99   time.Duration `json:"p99_ns"`
	P999  time.Duration `json:"p999_ns"`
	Max   time.Duration `json:"max_ns"`
}

// Percentile returns the percentile 50, 99, 99.9 or 100.
func (s Summary) Percentile(percentile float64) time.Duration {
	return map[float64]time.Duration{50: s.P50, 99: s.P99, 99.9: s.P999, 100: s.Max}[percentile]
}

// Summarize returns the statistics of d, which are all zero if d is empty.
func Summarize(d *hist.Dist) Summary {
	if d.Count() == 0 {
		return Summary{}
	}
	percentile := d.AscendingPercentiles()
	at := func(percent float64) time.Duration { return time.Duration(percentile(percent)) }
	return Summary{Count: d.Count(), P50: at(50), P99: at(99), P999: at(99.9), Max: at(100)}
}

// An Interval holds the values of one metric for the operations that ended in a short period.
type Interval struct {
	Step       int // index in Run.Steps
	Metric     Metric
	Start, End time.Duration // from the start of the first step
	Values     *hist.Dist
	// MergedMaxAt is the value of MaxAt if several intervals were combined, and otherwise 0.
	MergedMaxAt time.Duration
}

// MaxAt estimates when the longest operation of i ended. The exact time is not recorded, so it
// returns the middle of the interval. If i was merged from shorter intervals, it returns the middle
// of the one that had that operation.
func (i Interval) MaxAt() time.Duration {
	if i.MergedMaxAt != 0 {
		return i.MergedMaxAt
	}
	return (i.Start + i.End) / 2
}
