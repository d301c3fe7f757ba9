package result

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"commitlab/bench/hist"
	"commitlab/bench/host"
)

// Schema is the format version of a run's files. It changes whenever a reader of the old version
// would misinterpret the new files.
const Schema = "commitlab.result/1"

// The names of the files in a run's directory.
const (
	ManifestFile = "manifest.json"
	LatencyFile  = "latency.hlog"
	CountersFile = "counters.jsonl"
	OutliersFile = "outliers.jsonl"
)

// Status says how a run ended.
type Status string

// The statuses of a run.
const (
	OK          Status = "ok"
	Interrupted Status = "interrupted" // stopped by a signal, or never finished
	Failed      Status = "failed"      // setup, an operation or verification failed
	Invalid     Status = "invalid"     // measured, but unusable (e.g. the generator was too slow)
	Unavailable Status = "unavailable" // skipped because this machine cannot run the configuration
)

// Manifest describes one run, with everything needed to interpret and repeat it. It is written
// without End when the run starts, and replaced atomically when the run ends.
type Manifest struct {
	Schema string `json:"schema"`

	// Study, Cell, Block and Position locate the run within its study. Block and Position (the
	// run's place within its block) start at 1. Position is 0 for a run outside a study.
	Study    string `json:"study"`
	Cell     string `json:"cell"`
	Block    int    `json:"block"`
	Position int    `json:"position,omitempty"`

	// The following fields describe the workload and the configuration.
	Scenario string          `json:"scenario"`
	Config   string          `json:"config"`
	Primary  string          `json:"primary"`           // the main operation that the run measures
	Spec     json.RawMessage `json:"spec,omitempty"`    // resolved scenario parameters
	Options  json.RawMessage `json:"options,omitempty"` // resolved engine options
	Pace     string          `json:"pace"`              // e.g. "max", "200000", "ramp:1k-100k/10s"
	Closed   bool            `json:"closed"`            // closed loop, without a schedule
	Workers  int             `json:"workers"`
	Seed     uint64          `json:"seed"`
	// Durability describes what a crash would lose, for example "async flush, up to 500 ms".
	Durability string `json:"durability,omitempty"`
	// Placement lists the CPUs assigned to the workers and to all other threads. It is empty if
	// threads were not pinned.
	Placement string `json:"placement,omitempty"`
	// Profiles lists the kinds of profile recorded in this run. A profiled run is never compared
	// with an unprofiled one.
	Profiles []string `json:"profiles,omitempty"`
	// Pressure is the background load that the user requested, for example
	// "held-readers=8,page-writer=200MB/s".
	Pressure string `json:"pressure,omitempty"`
	// Command is a command line that repeats the run.
	Command []string `json:"command,omitempty"`

	WarmupNs   int64 `json:"warmup_ns,omitempty"`
	DurationNs int64 `json:"duration_ns,omitempty"` // as requested
	TickNs     int64 `json:"tick_ns,omitempty"`

	Host  host.Facts `json:"host"`
	Start time.Time  `json:"start"` // wall clock, RFC 3339 with zone

	// End is nil until the run has ended. If it is missing from a stored manifest, the run was
	// interrupted, and the other files hold the measurements up to that point.
	End *End `json:"end,omitempty"`
	// Sums maps the names of the run's other files to their final SHA-256 checksums. See Run.Check.
	Sums map[string]string `json:"sums,omitempty"`
}

// End holds the facts about a run that are known only after it has ended.
type End struct {
	Time   time.Time `json:"time"` // wall clock
	Status Status    `json:"status"`
	Reason string    `json:"reason,omitempty"` // explains a status other than OK

	WindowNs          int64    `json:"window_ns"`     // length of the measurement window
	OfferedPerSecond  *float64 `json:"offered_per_s"` // nil in a closed loop
	AchievedPerSecond *float64 `json:"achieved_per_s"`

	// Due is the number of operations scheduled in the measurement window, and equals Done +
	// NeverSent + Errors. Late counts the operations in Done that finished after the window, during
	// the drain period. NeverSent includes operations that were still running when the drain period
	// ended. In a closed loop only Done and Errors are known.
	Due       uint64 `json:"due"`
	Done      uint64 `json:"done"`
	Late      uint64 `json:"late"`
	NeverSent uint64 `json:"never_sent"`
	Errors    uint64 `json:"errors"`

	Steadiness string `json:"steadiness,omitempty"` // e.g. "steady" or "p99 rises 12 %"
	// SettledNs is the time into the measurement window at which the run reached a steady state. It
	// is 0 if the run was steady from the start or never became steady.
	SettledNs int64 `json:"settled_ns,omitempty"`
	// Extremes holds the exact maximum and the number of out-of-range values for each tag. Writer
	// computes it from the intervals.
	Extremes map[string]hist.Extremes `json:"extremes,omitempty"`
	// Samples holds the effective sample sizes of an archived run, by tag and percentile. It is nil
	// for other runs, where they are computed from the intervals.
	Samples map[string]map[string]Samples `json:"samples,omitempty"`
	// Stages lists the stages of the schedule within the measurement window, if it has any.
	Stages []Stage `json:"stages,omitempty"`
	// Disturbed describes the disturbances during the run. It is nil if there were none.
	Disturbed *Disturbed `json:"disturbed,omitempty"`
	// Load, Accounting, Tail and Cost are nil if they were not measured, as in older results.
	Load       *Load       `json:"load,omitempty"`
	Accounting *Accounting `json:"accounting,omitempty"`
	Tail       *Tail       `json:"tail,omitempty"`
	Cost       *Cost       `json:"cost,omitempty"`
	// MemoryLimitHits counts how often one of the run's cgroups reached its memory limit, including
	// during setup. Each time, the kernel reclaimed pages, possibly those of the store.
	MemoryLimitHits uint64 `json:"memory_limit_hits,omitempty"`
	// Pressure describes the background load that was actually applied. Manifest.Pressure holds the
	// request.
	Pressure []Pressure `json:"pressure,omitempty"`
	// Target describes the external store that a peer run measured: its name and version, its
	// runtime and the runtime's flags.
	Target map[string]string `json:"target,omitempty"`
	// Counters is the last snapshot of the counters of the system under test.
	Counters json.RawMessage `json:"counters,omitempty"`
	Warnings []string        `json:"warnings,omitempty"`
}

// Drifted reports whether latency or throughput kept rising or falling throughout the measurement
// window. The receiver may be nil.
func (e *End) Drifted() bool {
	return e != nil && (strings.Contains(e.Steadiness, " rises ") || strings.Contains(e.Steadiness, " falls "))
}

// Status returns how the run ended. It returns Interrupted if the manifest has no End.
func (m *Manifest) Status() Status {
	if m.End == nil {
		return Interrupted
	}
	return m.End.Status
}

// Reason explains why the run's status is not OK. It is empty for a successful run.
func (m *Manifest) Reason() string {
	if m.End == nil {
		return "the run is unfinished: its process was killed or is still running"
	}
	return m.End.Reason
}

// ReadManifest reads the manifest of the run in dir. It fails if the manifest has a different
// schema version.
func ReadManifest(dir string) (Manifest, error) { return readManifest(nil, dir) }

func readManifest(from *zippedRuns, dir string) (Manifest, error) {
	path := filepath.Join(dir, ManifestFile)
	var m Manifest
	if err := readJSON(from, path, &m); err != nil {
		return Manifest{}, err
	}
	if m.Schema != Schema {
		return Manifest{}, fmt.Errorf("read %s: schema is %q, want %q: the result was written by another version of loadgen", path, m.Schema, Schema)
	}
	return m, nil
}

// LongerWarmup suggests a warm-up time for a run that became steady only after the duration
// settled. The suggestion includes a margin and is rounded up to half a second.
func LongerWarmup(warmup, settled time.Duration) time.Duration {
	const step = 500 * time.Millisecond
	return (warmup + settled*5/4 + step - 1).Truncate(step)
}
