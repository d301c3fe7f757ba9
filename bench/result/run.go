package result

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"commitlab/bench/result/hist"
)

// A Run is the record of one configuration under a list of steps. It is stored as run.json, and its
// Intervals as latency.hlog.
type Run struct {
	Config    string    `json:"config"`
	Disk      string    `json:"disk,omitempty"`      // the Name of a Disk
	Condition string    `json:"condition,omitempty"` // the Key of that disk, if it is not its Name
	Block     int       `json:"block"`               // from 1
	Started   time.Time `json:"started"`             // of the first step, if there was one; Intervals count from it
	Status    Status    `json:"status"`
	Error     string    `json:"error,omitempty"` // the details of any Status but OK

	Store Store `json:"store"`
	// MemoryLimitBytes is the limit on the store's memory, or 0 if there was none.
	MemoryLimitBytes int64 `json:"memory_limit_bytes"`
	// LimitedByEviction says that the lab kept to that limit by evicting the old part of the log
	// from the page cache. Otherwise a cgroup enforced it.
	LimitedByEviction bool `json:"limited_by_eviction,omitempty"`
	// Notes say how the run differed from its plan, and what each kind of pressure did.
	Notes []string `json:"notes,omitempty"`
	// NotInEffect lists the techniques that the store was asked for, but could not use.
	NotInEffect []Shortfall `json:"not_in_effect,omitempty"`
	// MachineBusy says that other work used the machine just before or during the run.
	MachineBusy bool `json:"busy,omitempty"`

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

// DiskKey returns the [Disk.Key] of the disk of r.
func (r *Run) DiskKey() string { return cmp.Or(r.Condition, r.Disk) }

// Valid reports whether the run has steps that can be evaluated. A run whose store ran out of
// memory or hung is valid: only its last step has failed.
func (r *Run) Valid() bool {
	usableStatus := r.Status == OK || r.Status == OutOfMemory || r.Status == Hung
	return usableStatus && len(r.Steps) > 0
}

// MergedDist returns a new distribution with all values of a metric in one step, given by its index
// in Steps, or in all steps if step is -1.
func (r *Run) MergedDist(step int, m Metric) *hist.Dist {
	sum := new(hist.Dist)
	for _, interval := range r.Intervals {
		inStep := step == -1 || interval.Step == step
		if inStep && interval.Metric == m {
			sum.Add(interval.Values)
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

// Supports reports whether the store has all operations that a metric needs. For example,
// "lookup.service" needs lookup, and "lookup.deleting" needs both lookup and destroy.
func (s *Store) Supports(m Metric) bool {
	operation, variant, _ := strings.Cut(string(m), ".")
	if variant == "deleting" && slices.Contains(s.Unsupported, Destroy) {
		return false
	}
	return !slices.Contains(s.Unsupported, Metric(operation))
}
