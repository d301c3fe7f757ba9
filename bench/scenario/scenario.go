package scenario

import (
	"cmp"
	"errors"
	"fmt"

	"commitlab/bench/measure"
	"commitlab/bench/workload"
	"commitlab/engine"
)

// noteOffset labels the physical offset in the outlier record of an append.
const noteOffset = "offset"

// errBudgetUsed ends a run early, without failing it, when the run has written Spec.MaxBytes.
var errBudgetUsed = fmt.Errorf("%w: byte budget used", measure.ErrEnd)

// A Spec holds the parameters of one benchmark run, apart from its rate and duration.
type Spec struct {
	// Options are the engine options of the configuration under test, as adjusted by
	// [Scenario.Resolve]. Baselines that write use only the commit log file size.
	Options Options `json:"-"`
	// Dir is the directory for this run's files. It must be empty or not exist. The scenario does
	// not delete the files afterward.
	Dir      string        `json:"-"`
	Workload workload.Spec `json:"workload"`
	// Broker is the load of the broker scenario, which takes only the seed from Workload. It is nil
	// for other scenarios.
	Broker *workload.Broker `json:"broker,omitempty"`
	// Writers is the number of concurrent workers. Zero selects the scenario's default.
	Writers int `json:"writers"`
	// MaxBytes is the byte budget: the most data that the run may write. Disk usage can exceed it
	// by one file. Zero selects the scenario's default.
	MaxBytes int64 `json:"maxBytes"`
	// EvictBacklog makes the broker scenario drop the log from the page cache before the run. It
	// stands in for a memory limit that cannot be applied.
	EvictBacklog bool `json:"evictBacklog,omitempty"`
	// Conf is set if the options come from a broker.conf.
	Conf *Conf `json:"conf,omitempty"`
}

// Conf describes how a benchmark run differs from a real RocketMQ broker that uses the same
// broker.conf file. Only runs whose options were read from such a file have a Conf.
type Conf struct {
	// Notes says, in one line each, where the run differs from a broker that uses the file.
	Notes []string `json:"notes,omitempty"`
}

// NeedsSync reports whether the workload of the broker scenario requires a synchronous flush. It
// returns false if the options come from a broker.conf, because that file then sets the flush mode.
func (s Spec) NeedsSync() bool { return s.Broker.Sync && s.Conf == nil }

// WorkloadNotes returns one line of text for each way in which the run differs from the requested
// workload or from the user's broker.conf.
func (s Spec) WorkloadNotes() []string {
	notes := s.Broker.Deviations(s.EvictBacklog)
	if s.Conf != nil {
		notes = append(notes, s.Conf.Notes...)
	}
	return notes
}

// A Scenario describes one benchmark: the operations it times and how to create an instance.
type Scenario struct {
	Name string
	Doc  string // one-line description
	// Ops names the timed operations. The first is the whole Op call, and the others are parts of
	// it or background work.
	Ops []string
	// Primary is the element of Ops that reports treat as the scenario's main result.
	Primary string
	// Writers and MaxBytes are the defaults for the Spec fields of the same names.
	Writers  int
	MaxBytes int64
	// Whole is true for the broker scenario, which measures the whole store under a workload. All
	// other scenarios are microbenchmarks.
	Whole bool
	// Engine is true if the scenario measures the store, and false for a baseline.
	Engine bool
	// Reads is true if MaxBytes is the size of the data set that operations read or refill, rather
	// than a limit on writes. Only the duration or operation count then ends a run.
	Reads bool
	// Slow is true if one operation takes about a second. Such a scenario has no warm-up by
	// default.
	Slow bool
	// New creates an instance of the scenario from a Spec that Resolve has returned.
	New func(Spec) measure.Instance

	needs      func(*Options) error // adjusts and checks the engine options; may be nil
	durability string               // fixed result of Durability; "" if it depends on the options
}

// Find returns the scenario with the given name. If there is none, the error suggests valid names.
func Find(name string) (Scenario, error) {
	return find("scenario", All, name, func(s Scenario) string { return s.Name })
}

// Resolve returns spec with the scenario's defaults and required engine options filled in. The
// error lists every invalid value.
func (s Scenario) Resolve(spec Spec) (Spec, error) {
	var errs []error
	if s.Whole {
		errs = append(errs, needBroker(&spec))
	} else if spec.Broker != nil {
		errs = append(errs, errors.New("only the broker scenario takes a workload"))
	}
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
		errs = append(errs, fmt.Errorf("size: the largest message body has %d bytes, but maxBodyBytes is %d", largest, most))
	}
	if err := errors.Join(errs...); err != nil {
		return spec, fmt.Errorf("scenario %s: %w", s.Name, err)
	}
	return spec, nil
}

// maxWriters limits the number of workers in a run, because each has its own histograms.
const maxWriters = 4096

// Durability describes, for the run manifest, when written data becomes safe from a crash.
func (s Scenario) Durability(o Options) string {
	if s.durability != "" {
		return s.durability
	}
	if o.Flush == engine.FlushSync {
		return fmt.Sprintf("sync flush (%s): durable when put returns", o.SyncPath)
	}
	text := fmt.Sprintf("async flush every %v if at least %d pages are dirty, and always every %v",
		o.FlushInterval, o.FlushLeastPages, o.FlushThoroughInterval)
	if o.SyncPath == engine.SyncPwrite {
		text = fmt.Sprintf("transient buffers committed at least every %v (a process crash loses their contents); ", o.CommitInterval) + text
	}
	return text
}
