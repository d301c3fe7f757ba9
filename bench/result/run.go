package result

import (
	"slices"
	"strings"
	"time"

	"commitlab/bench/result/hist"
)

// A Run is the record of one configuration under a list of steps. It is stored as run.json, and its
// Intervals as latency.hlog.
type Run struct {
	Config    string    `json:"config"`
	Disk      string    `json:"disk,omitempty"` // the Name of a Disk
	Condition string    `json:"condition,omitempty"`
	Block     int       `json:"block"`   // from 1
	Started   time.Time `json:"started"` // of the first step, if there was one; Intervals count from it
	Status    Status    `json:"status"`
	Error     string    `json:"error,omitempty"` // the details of any Status but OK

	Store Store `json:"store"`
	// MemoryLimitBytes is the limit of the store's cgroup, or 0 if its memory was not limited.
	MemoryLimitBytes int64 `json:"memory_limit_bytes"`
	// Notes say how the run differed from its plan, and what each kind of pressure did.
	Notes []string `json:"notes,omitempty"`
	// NotInEffect lists the techniques that the store was asked for, but could not use.
	NotInEffect []Shortfall `json:"not_in_effect,omitempty"`
	// Busy says that other work used the machine just before or during the run.
	Busy bool `json:"busy,omitempty"`

	// Steps holds the steps that were begun, in the order of Disk.Steps. A ladder stops early once
	// the store is overloaded. The holds follow, if the study has them.
	Steps []Step `json:"steps"`
	// Deletions holds the times at which the space of a log file became free, counted from Started.
	Deletions []time.Duration `json:"deletions_ns,omitempty"`
	// Rolls holds the times at which the log moved on to a new file, counted from Started.
	Rolls []time.Duration `json:"-"`
	// Samples holds the machine's counters for each interval, in the order of their start.
	Samples []Sample `json:"-"`

	Intervals []Interval `json:"-"` // in the order of their start
	// LogMissing says that the run was read from a directory without latency.hlog, or that
	// DropLog was called.
	LogMissing bool `json:"-"`
}

// Valid reports whether the steps of the run are evaluated.
func (r *Run) Valid() bool {
	evaluated := r.Status == OK || r.Status == OutOfMemory || r.Status == Hung
	return evaluated && len(r.Steps) > 0
}

// Merged returns a new distribution with all values of a metric in one step, given by its index in
// Steps, or in all steps if step is -1.
func (r *Run) Merged(step int, m Metric) *hist.Dist {
	sum := new(hist.Dist)
	for _, i := range r.Intervals {
		inStep := step == -1 || i.Step == step
		if inStep && i.Metric == m {
			sum.Add(i.Values)
		}
	}
	return sum
}

// A Status says how a run ended.
type Status string

// If a store is killed for memory or hangs, the step in progress has failed, and the earlier steps
// are valid. After the other failures, no step of the run is evaluated.
const (
	OK          Status = "ok"
	OutOfMemory Status = "out-of-memory" // the kernel killed the store at its memory limit
	Hung        Status = "hung"          // the store stopped replying
	Crashed     Status = "crashed"       // the store's process ended, or the store did not open
	Invalid     Status = "invalid"       // the store broke the protocol, or lost or changed a message
	Unavailable Status = "unavailable"   // the store cannot run here, or the broker cannot be reached
	Interrupted Status = "interrupted"   // by a signal, or still running
)

// Store is what a store says about itself when it opens.
type Store struct {
	Name       string            `json:"name"`
	Durability string            `json:"durability"`
	Settings   map[string]string `json:"settings,omitempty"`
	// Unmeasured lists the metrics that cannot be observed from outside this store.
	Unmeasured []Metric `json:"unmeasured,omitempty"`
	// Unsupported lists those of OptionalOperations that the store does not have.
	Unsupported []Metric `json:"unsupported,omitempty"`
	// ReportsBacklog says that the store tells how much of its log is not yet on the disk.
	ReportsBacklog bool `json:"reports_backlog,omitempty"`
	// Remote marks a broker that the lab did not start. Its use of resources is not known.
	Remote bool `json:"remote,omitempty"`
}

// OptionalOperations lists the operations that a store may declare as unsupported.
var OptionalOperations = []Metric{Dispatch, Lookup, Destroy}

// Supports reports whether the store has all operations that a metric needs.
func (s *Store) Supports(m Metric) bool {
	operation, variant, _ := strings.Cut(string(m), ".")
	if variant == "deleting" && slices.Contains(s.Unsupported, Destroy) {
		return false
	}
	return !slices.Contains(s.Unsupported, Metric(operation))
}

// A Load is the plan for one step.
type Load struct {
	Duration time.Duration `json:"duration_ns"`
	Offered  float64       `json:"offered"` // messages per second
	// CatchUpOffered is the rate at which each lagging group tries to read, in bytes of bodies per
	// second. It may be 0.
	CatchUpOffered float64 `json:"catch_up_offered"`
}

// A Step is the outcome of one Load. An operation belongs to the step in which it was due.
type Step struct {
	Load
	// Hold marks a long step from a settled store, whose backlog must not keep growing. It ends
	// early, with a shorter Duration, once it cannot meet the objective.
	Hold bool `json:"hold,omitempty"`
	// Achieved is the rate of messages that were acknowledged during the step, and Dispatched the
	// rate of those that became readable. Both are per second. A broker shows no dispatch, so there
	// a message counts as readable once it is acknowledged.
	Achieved   float64 `json:"achieved"`
	Dispatched float64 `json:"dispatched"`
	// CatchUpAchieved is the rate of the slowest lagging group, in bytes of bodies per second.
	CatchUpAchieved float64 `json:"catch_up_achieved"`
	// FailedPuts counts the puts that the store rejected, Rejections counts them by reason, and
	// FirstFailure is the store's message for the first.
	FailedPuts   int64      `json:"failed_puts"`
	Rejections   Rejections `json:"rejections,omitempty"`
	FirstFailure string     `json:"first_failure,omitempty"`
	// Unfinished counts the operations that had no answer when the generator stopped waiting. They
	// are in the histograms with the time that they had waited.
	Unfinished int64 `json:"unfinished"`

	// Met reports whether the step met the objective, and Missed lists the criteria that it did
	// not.
	Met    bool        `json:"met"`
	Missed []Criterion `json:"missed,omitempty"`

	// Latency summarizes the step's intervals. A metric without values is omitted.
	Latency map[Metric]Summary `json:"latency"`
	Usage   Usage              `json:"usage"`
	Backlog []Backlog          `json:"backlog,omitempty"` // sampled while the load was offered
}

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
	Destroy        Metric = "destroy"         // from the request to delete a file until its space is free
	DestroyService Metric = "destroy.service" // the work of a deletion, without pauses or waits for readers
	// Lateness is the generator's own delay: from the due time of a put until the generator notices
	// it. It is part of every response time.
	Lateness Metric = "lateness"
)

// Metrics lists all metrics.
var Metrics = []Metric{
	Append, AppendService, AppendDeleting, AppendOther, Dispatch, EndToEnd,
	Lookup, LookupService, LookupDeleting, Destroy, DestroyService, Lateness,
}

// A Summary holds the usual statistics of a distribution of durations.
type Summary struct {
	Count int64         `json:"count"`
	P50   time.Duration `json:"p50_ns"`
	P99   time.Duration `json:"p99_ns"`
	P999  time.Duration `json:"p999_ns"`
	Max   time.Duration `json:"max_ns"`
}

// At returns the percentile 50, 99, 99.9 or 100.
func (s Summary) At(percentile float64) time.Duration {
	return map[float64]time.Duration{50: s.P50, 99: s.P99, 99.9: s.P999, 100: s.Max}[percentile]
}

// Summarize returns the statistics of d, which are all zero if d is empty.
func Summarize(d *hist.Dist) Summary {
	at := func(percent float64) time.Duration {
		ns, _ := d.Percentile(percent)
		return time.Duration(ns)
	}
	return Summary{Count: d.Count(), P50: at(50), P99: at(99), P999: at(99.9), Max: at(100)}
}

// An Interval holds the values of one metric for the operations that ended in a short period.
type Interval struct {
	Step       int // index in Run.Steps
	Metric     Metric
	Start, End time.Duration // from the start of the first step
	Values     *hist.Dist
	// Peak is the value of MaxAt if several intervals were combined, and otherwise 0.
	Peak time.Duration
}

// MaxAt returns the middle of the recorded interval in which the longest operation ended. Read
// combines the intervals of a long run, which loses neither a value nor this time.
func (i Interval) MaxAt() time.Duration {
	if i.Peak != 0 {
		return i.Peak
	}
	return (i.Start + i.End) / 2
}

// A Sample holds what the machine did in the period of an Interval. The counters are those of
// Usage, and are 0 if the Usage of the step lists them as unknown.
type Sample struct {
	Start        time.Duration `json:"start_ns"` // from the start of the first step
	End          time.Duration `json:"end_ns"`
	ReadBytes    int64         `json:"read_bytes"`
	WrittenBytes int64         `json:"written_bytes"`
	StolenCPU    time.Duration `json:"stolen_cpu_ns"`
	TotalCPU     time.Duration `json:"total_cpu_ns"`
}

// Usage holds the resources that were used during a step, without the wait for its last answers.
// The device and pressure counters cover the whole machine.
type Usage struct {
	Elapsed     time.Duration `json:"elapsed_ns"`
	Messages    int64         `json:"messages"`     // acknowledged
	StoredBytes int64         `json:"stored_bytes"` // growth of the log

	StoreCPU     time.Duration `json:"store_cpu_ns"` // user and system time
	GeneratorCPU time.Duration `json:"generator_cpu_ns"`
	// IdleCPU is the time that the CPUs available to the run were idle or waited for I/O, out of
	// TotalCPU. StolenCPU is the part of TotalCPU that the hypervisor took.
	IdleCPU   time.Duration `json:"idle_cpu_ns"`
	StolenCPU time.Duration `json:"stolen_cpu_ns"`
	TotalCPU  time.Duration `json:"total_cpu_ns"`

	// MajorFaults counts the page faults of the store's process that read from the disk. It is nil
	// if that is not known.
	MajorFaults *int64 `json:"major_faults"`

	Reads        int64         `json:"reads"` // requests to the device under the store
	Writes       int64         `json:"writes"`
	ReadBytes    int64         `json:"read_bytes"`
	WrittenBytes int64         `json:"written_bytes"`
	DeviceBusy   time.Duration `json:"device_busy_ns"` // time with at least one request in flight

	// These are the times in which at least one task waited for the resource (Linux PSI, "some").
	CPUStall    time.Duration `json:"cpu_stall_ns"`
	MemoryStall time.Duration `json:"memory_stall_ns"`
	IOStall     time.Duration `json:"io_stall_ns"`

	Emulated DiskUsage `json:"emulated,omitzero"` // zero on the real disk
	Unknown  Unknown   `json:"unknown,omitzero"`
}

// MarshalJSON writes null for the counters that are unknown.
func (u Usage) MarshalJSON() ([]byte, error) {
	type fields Usage
	return u.Unknown.Marshal(fields(u),
		[]string{"idle_cpu_ns", "stolen_cpu_ns", "total_cpu_ns"},
		[]string{"reads", "writes", "read_bytes", "written_bytes", "device_busy_ns"},
		[]string{"cpu_stall_ns", "memory_stall_ns", "io_stall_ns"})
}
