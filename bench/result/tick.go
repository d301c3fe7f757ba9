package result

import (
	"fmt"
	"regexp"
	"time"

	"commitlab/bench/hist"
)

// Kind says which of an operation's latencies a distribution measures.
type Kind string

// The kinds of latency, which the package comment of bench/measure explains with a diagram. Every
// run records Service. Own requires support from the kernel (see Accounting). The other kinds exist
// only in an open loop, because a closed loop has no schedule.
const (
	Service  Kind = "service"  // actual start to end
	Own      Kind = "own"      // service time minus the time spent waiting for a CPU
	Sojourn  Kind = "sojourn"  // response time that the own times alone would produce
	Response Kind = "response" // scheduled start to end
	Slip     Kind = "slip"     // scheduled start to actual start
	Lag      Kind = "lag"      // the part of the slip during which a worker was free
)

// Kinds lists the kinds in the order in which they are printed.
var Kinds = []Kind{Service, Own, Sojourn, Response, Slip, Lag}

// HiccupTag is the tag of the hiccup meter's distribution. It is the only tag that does not belong
// to an operation.
const HiccupTag = "hiccup"

// Tag returns the name of the distribution for one operation and kind of latency, for example
// "append.service".
func Tag(op string, kind Kind) string { return op + "." + string(kind) }

var tagPattern = regexp.MustCompile(`^[A-Za-z0-9_./=+-]{1,120}$`)

// checkTag rejects tags that would make a line of the latency log unparsable.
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

// Of returns the distribution of kind k. It panics if k is not one of Kinds.
func (t *OpTimes) Of(k Kind) *hist.Dist { return *t.field(k) }

// Set replaces the distribution of kind k. It panics if k is not one of Kinds.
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

// Tick holds the measurements of one interval of a run, as produced by package measure. An
// operation belongs to the interval in which it ended. The last interval also includes the
// operations that ended during the drain period.
//
// Start and End are the moments at which the histograms were swapped. They are computed as the
// run's start time plus elapsed monotonic time, so they never go backwards, even if the wall clock
// does.
type Tick struct {
	Start, End time.Time
	From, To   time.Duration // Start and End relative to the start of the measurement window
	Ops        []OpTimes     // in the plan's order, starting with the primary operation
	// Stages holds the primary operations again, grouped by the stage of the schedule in which they
	// were due. See StageOp.
	Stages []OpTimes
	// Bystanders holds service times again, grouped by their timing relative to disturbances. The
	// names come from InsideOp and OutsideOp and, for the primary operation, from AroundOp.
	Bystanders []OpTimes
	Failed     uint64 // primary operations that failed; excluded from all distributions
	Hiccup     *hist.Dist
	// Counters holds the cumulative counters of the system under test at End. It must be encodable
	// as JSON and may be nil.
	Counters any
	System   *System // nil if the run was measured by another process
	// Marks holds individual background events by name: "roll", file deletion steps such as
	// "destroy.unlink", and the causes SyncInProgress, Overtaken and GarbageCollection. If there
	// are many events, only the longest are kept.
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
	// OwnNs is the operation's own time, and Cause is one of Causes. Both are unset if the thread's
	// kernel statistics were not read.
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
