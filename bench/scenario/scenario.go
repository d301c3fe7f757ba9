package scenario

import (
	"cmp"
	"errors"
	"fmt"

	"commitlab/bench/measure"
	"commitlab/bench/workload"
	"commitlab/engine"
)

// noteOffset is the name under which an append notes its physical offset.
const noteOffset = "offset"

// errVolumeFull ends a run in order: its byte budget is used up.
var errVolumeFull = fmt.Errorf("%w: byte budget used", measure.ErrEnd)

// Spec is one run of a scenario, without its schedule.
type Spec struct {
	// Options are those of the configuration under test and what the scenario
	// needs. Baselines use only the file size.
	Options Options `json:"-"`
	// Dir is an empty or missing directory for this run alone. The scenario leaves
	// its files there.
	Dir      string        `json:"-"`
	Workload workload.Spec `json:"workload"`
	// Writers is the number of workers that call Op; 0 means the scenario's
	// default.
	Writers int `json:"writers"`
	// MaxBytes is the byte budget of the run; 0 means the scenario's default.
	// The store may have one file more than that on disk.
	MaxBytes int64 `json:"maxBytes"`
	// PrefaultBytes is how much free memory is touched and freed between Setup and the
	// warm-up. The caller does that; see pressure.Prefault.
	PrefaultBytes int64 `json:"prefaultBytes,omitempty"`
}

// Scenario is something that can be measured.
type Scenario struct {
	Name string
	Doc  string // one line
	// Ops are the operations that are timed: first that of Op itself, then what
	// is observed within.
	Ops []string
	// Primary is the operation the scenario is about, one of Ops.
	Primary string
	// Bystanders are those of Ops that are compared inside and outside of the
	// disturbances that the scenario reports.
	Bystanders []string
	// Writers and MaxBytes are the defaults of Spec.
	Writers  int
	MaxBytes int64
	// Engine: a store is measured. A baseline has none and takes only the file size
	// from a configuration.
	Engine bool
	// Reads: MaxBytes is what an operation reads from, or fills anew, and not what
	// all of them write. A run then ends by time or count alone.
	Reads bool
	// Rolling: old files are destroyed during the run, so MaxBytes is what is
	// written and not what is on the disk at a time.
	Rolling bool
	// Slow: one operation takes about a second; benchmarks leave it to loadgen.
	Slow bool
	// OpBytes is how much an operation reads; 0 means one record.
	OpBytes int64
	// New returns an instance for a resolved spec.
	New func(Spec) measure.Instance

	needs      func(*Options) error // fills in what the scenario needs; nil for nothing
	durability string               // what a crash would lose; "" if the options decide it
}

// Find returns the scenario of that name; the error names those that exist.
func Find(name string) (Scenario, error) {
	return find("scenario", All, name, func(s Scenario) string { return s.Name })
}

// Resolve fills in the scenario's defaults and needs and resolves the options; all
// problems are joined.
func (s Scenario) Resolve(spec Spec) (Spec, error) {
	var errs []error
	spec.Writers = cmp.Or(spec.Writers, s.Writers)
	spec.MaxBytes = cmp.Or(spec.MaxBytes, s.MaxBytes)
	if spec.Writers < 1 || spec.Writers > maxWriters {
		errs = append(errs, fmt.Errorf("writers is %d, want 1 to %d", spec.Writers, maxWriters))
	}
	if spec.MaxBytes < 1 {
		errs = append(errs, fmt.Errorf("maxBytes is %d, want a positive number of bytes", spec.MaxBytes))
	}
	if s.needs != nil {
		errs = append(errs, s.needs(&spec.Options))
	}
	var err error
	spec.Options, err = spec.Options.Resolve()
	errs = append(errs, err)
	data, err := workload.New(spec.Workload)
	if err == nil {
		spec.Workload = data.Spec()
	}
	errs = append(errs, err)
	if largest, most := spec.Workload.Body.Max(), spec.Options.MaxBodyBytes; errors.Join(errs...) == nil && s.Engine && int64(largest) > int64(most) {
		errs = append(errs, fmt.Errorf("size: a body has %d bytes, want at most maxBodyBytes, which is %d", largest, most))
	}
	if err := errors.Join(errs...); err != nil {
		return spec, fmt.Errorf("scenario %s: %w", s.Name, err)
	}
	return spec, nil
}

// maxWriters bounds the goroutines of a run; each has its own histograms.
const maxWriters = 4096

// Durability returns what a crash would lose, in words for the manifest.
func (s Scenario) Durability(o Options) string {
	if s.durability != "" {
		return s.durability
	}
	if o.Flush == engine.FlushSync {
		return fmt.Sprintf("sync flush (%s): durable when put returns", o.SyncPath)
	}
	text := fmt.Sprintf("async flush every %v of %d pages or more, of all every %v",
		o.FlushInterval, o.FlushLeastPages, o.FlushThoroughInterval)
	if o.SyncPath == engine.SyncPwrite {
		text = fmt.Sprintf("transient buffers, committed every %v (lost with the process); ", o.CommitInterval) + text
	}
	return text
}
