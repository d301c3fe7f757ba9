package result

import (
	"fmt"
	"regexp"
	"time"

	"commitlab/bench/hist"
)

// Kind identifies a type of metric, such as service time or response time.
type Kind string

// These are the latency metrics of an operation. Service time is always recorded. Own time needs
// per-thread kernel counters. The other metrics need scheduled start times, so a closed loop does
// not have them. The package comment of bench/measure has a diagram.
const (
	Service  Kind = "service"  // actual start to end
	Own      Kind = "own"      // service time minus the time spent waiting for a CPU
	Sojourn  Kind = "sojourn"  // simulated response time without CPU waits or a late generator
	Response Kind = "response" // scheduled start to end
	Slip     Kind = "slip"     // scheduled start to actual start
	Lag      Kind = "lag"      // the part of the start delay caused by the load generator
)

// Kinds lists the latency metrics in the order in which they are printed.
var Kinds = []Kind{Service, Own, Sojourn, Response, Slip, Lag}

// HiccupTag is the name of the histogram of scheduling delay, which is measured as how late a
// sleeping thread wakes up. It is the only histogram that does not belong to an operation.
const HiccupTag = "hiccup"

// Tag returns the name of the distribution for one operation and kind of latency, for example
// "append.service".
func Tag(op string, kind Kind) string { return op + "." + string(kind) }

var tagPattern = regexp.MustCompile(`^[A-Za-z0-9_./=+-]{1,120}$`)

// checkTag rejects histogram names (tags) that would make a line of the latency log unparsable.
func checkTag(tag string) error {
	if !tagPattern.MatchString(tag) {
		return fmt.Errorf("invalid tag %q: use 1 to 120 letters, digits or the characters _./=+-", tag)
	}
	return nil
}

// OpTimes holds the latency distributions of one operation. A distribution is nil if nothing was
// recorded in it.
type OpTimes struct {
	Name                                       string
	Service, Own, Sojourn, Response, Slip, Lag *hist.Dist
}

// Of returns the distribution of the latency metric k. It panics if k is not a latency metric.
func (t *OpTimes) Of(k Kind) *hist.Dist { return *t.field(k) }

// Set replaces the distribution of the latency metric k. It panics if k is not a latency metric.
func (t *OpTimes) Set(k Kind, d *hist.Dist) { *t.field(k) = d }

func (t *OpTimes) field(k Kind) **hist.Dist {
	switch k {
	case Service:
		return &t.Service
	case Own:
		return &t.Own
	case Sojourn:
		return &t.Sojourn
	case Response:
		return &t.Response
	case Slip:
		return &t.Slip
	case Lag:
		return &t.Lag
	}
	panic(fmt.Sprintf("result: unknown latency kind %q", k))
}

// Add merges the distributions of o, which must describe the same operation, into t.
func (t *OpTimes) Add(o OpTimes) {
	for _, k := range Kinds {
		if d := o.Of(k); d.Count() > 0 {
			if t.Of(k) == nil {
				t.Set(k, new(hist.Dist))
			}
			t.Of(k).Add(d)
		}
	}
}

// Tick holds the measurements of one reporting interval of a benchmark run, typically one second.
// An operation belongs to the interval in which it ended. The last interval also includes
// operations that ended after the measurement.
//
// The Start and End timestamps are derived from the monotonic clock, so they never go backwards,
// even if the wall clock does.
type Tick struct {
	Start, End time.Time
	From, To   time.Duration // Start and End relative to the start of the measurement window
	Ops        []OpTimes     // in the plan's order, starting with the primary operation
	// Stages holds the main operation's latencies separately for each stage of a varying load, such
	// as a rate step. The same operations are also counted in Ops.
	Stages []OpTimes
	// Bystanders holds latencies split by whether the operation overlapped background work, such as
	// a file deletion. The entries have names such as "append.inside" and "append.during/roll". The
	// same operations are also counted in Ops.
	Bystanders []OpTimes
	Failed     uint64 // primary operations that failed; excluded from all distributions
	Hiccup     *hist.Dist
	// Counters holds the cumulative counters of the system under test at End. It must be encodable
	// as JSON and may be nil.
	Counters any
	System   *System // nil if the run was measured by another process
	// Traffic is what the broker scenario did during the interval. It is nil for other scenarios.
	Traffic *Traffic
	// Marks holds the times of background events for the timeline chart, keyed by event name.
	// Examples are file rolls, file deletion steps, syncs and GC pauses. If there are many events,
	// only the longest are kept.
	Marks map[string][]Mark
}

// Outlier describes one operation that exceeded the run's latency threshold, with the available
// evidence about the cause. Times are monotonic nanoseconds since the start of the measurement
// window.
type Outlier struct {
	Op      string `json:"op"`
	Worker  int    `json:"worker"`
	Seq     uint64 `json:"seq"`              // sequence number of the operation in its run
	DueNs   *int64 `json:"due_ns,omitempty"` // nil in a closed loop
	StartNs int64  `json:"start_ns"`
	EndNs   int64  `json:"end_ns"`
	// OwnNs is the operation's duration excluding waits for a CPU. Cause is the reason why it was
	// slow, such as "preempted". Both are unset if the thread's kernel counters were not read.
	OwnNs *int64 `json:"own_ns,omitempty"`
	Cause string `json:"cause,omitempty"`
	// These fields count the thread's context switches and page faults.
	Voluntary   int64 `json:"voluntary,omitempty"`
	Involuntary int64 `json:"involuntary,omitempty"`
	MinorFaults int64 `json:"minor_faults,omitempty"`
	MajorFaults int64 `json:"major_faults,omitempty"`
	// Notes holds further named measurements of the operation, such as its commit log offset or the
	// duration of a stage ("lock_ns").
	Notes map[string]int64 `json:"notes,omitempty"`
}
