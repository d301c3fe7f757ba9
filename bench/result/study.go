package result

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"commitlab/bench/host"
)

// Schema identifies the version of the result files.
const Schema = "commitlab/result/1"

// RandomSchedule is the Schedule of a study whose requests are due at random instants. Studies
// before version 0.6 have no Schedule, and sent their requests on a fixed grid.
const RandomSchedule = "random"

// A Study is the plan for a set of runs. It is stored as study.json before the first run starts.
type Study struct {
	Schema  string     `json:"schema"`
	Name    string     `json:"name"`
	Started time.Time  `json:"started"`
	Command string     `json:"command"`           // the command line that started the study
	Version string     `json:"version,omitempty"` // of commitlab; results before 0.8 have none
	Machine host.Facts `json:"machine"`

	Seed     uint64 `json:"seed"`
	Schedule string `json:"schedule,omitempty"`
	// Blocks is the number of blocks in all shards together. Shard is the part of them that this
	// directory holds, such as "1/3", or empty for all.
	Blocks int    `json:"blocks"`
	Shard  string `json:"shard,omitempty"`

	Configs   []Config  `json:"configs"` // the first is the baseline
	Disks     []Disk    `json:"disks"`
	Workload  Workload  `json:"workload"`
	Pressure  string    `json:"pressure,omitempty"` // in the syntax of the flag --pressure
	Objective Objective `json:"objective"`
	// HoldDuration, if not 0, is the least duration of the holds with which each run searches for
	// its highest rate. Without holds, a study has no highest rate.
	HoldDuration time.Duration `json:"hold_ns,omitempty"`
	// ExtraMetrics lists metrics whose p99 is compared in addition to the usual latencies.
	ExtraMetrics []Metric `json:"latencies,omitempty"`
	// OnlyJobs says that the study has no runs under load; see JobRun.
	OnlyJobs bool `json:"only_jobs,omitempty"`

	// NotInEffect lists what was known to be missing before the first run. It may name a
	// configuration that was left out for that reason.
	NotInEffect []Shortfall `json:"not_in_effect,omitempty"`
	// Notes hold what else a reader of the results must know, one sentence each: that the workload
	// was translated, or that the disk is not durable.
	Notes []string `json:"notes,omitempty"`
}

// validate returns an error if the study's runs cannot be stored or evaluated.
func (s *Study) validate() error {
	if len(s.Configs) == 0 || len(s.Disks) == 0 {
		return errors.New("a study needs at least one configuration and one disk")
	}
	for i, d := range s.Disks {
		if len(d.Steps) == 0 {
			return fmt.Errorf("the disk %s has no steps", d)
		}
		if s.DiskIndex(&Run{Disk: d.Key()}) < i {
			return fmt.Errorf("the disk %s is listed twice", d.Label())
		}
		if len(s.On(d).Configs) == 0 {
			return fmt.Errorf("no configuration of the study runs in the condition %s", d.Label())
		}
	}
	for i, c := range s.Configs {
		if err := checkName("configuration", c.Name); err != nil {
			return err
		}
		if firstIndex := s.ConfigIndex(c.Name); firstIndex < i {
			return fmt.Errorf("two configurations have the name %q", c.Name)
		}
	}
	return nil
}

// ConfigIndex returns the index in Configs of the configuration with a name, or -1.
func (s *Study) ConfigIndex(name string) int {
	return slices.IndexFunc(s.Configs, func(c Config) bool { return c.Name == name })
}

// WorkloadOf returns the workload of the configuration with a name.
func (s *Study) WorkloadOf(name string) Workload {
	if i := s.ConfigIndex(name); i >= 0 && s.Configs[i].Workload != nil {
		return *s.Configs[i].Workload
	}
	return s.Workload
}

// PressureOf returns the pressure on the configuration with a name, or "" for none.
func (s *Study) PressureOf(name string) string {
	if i := s.ConfigIndex(name); i >= 0 && s.Configs[i].Pressure != nil {
		return *s.Configs[i].Pressure
	}
	return s.Pressure
}

// DiskIndex returns the index in Disks of the disk of a run, or -1.
func (s *Study) DiskIndex(r *Run) int {
	return slices.IndexFunc(s.Disks, func(d Disk) bool { return d.Key() == r.DiskKey() })
}

// On returns a copy of the study with the configurations, the workload and the pressure that apply
// on one of its disks.
func (s Study) On(d Disk) Study {
	c := d.Condition
	if d.HasCondition() {
		s.Pressure = c.Pressure
	}
	if c.Workload != nil {
		s.Workload = *c.Workload
	}
	if v := d.Varied; v != nil {
		s.Workload, s.Configs = v.Workload, slices.Clone(s.Configs)
		for i, config := range s.Configs {
			if w, hasOwn := v.ConfigWorkloads[config.Name]; hasOwn {
				s.Configs[i].Workload = &w
			}
		}
	}
	if c.Configs != nil {
		s.Configs = slices.DeleteFunc(slices.Clone(s.Configs), func(config Config) bool {
			return !slices.Contains(c.Configs, config.Name)
		})
	}
	return s
}

func checkName(kind, name string) error {
	if name == "." || !filepath.IsLocal(name) || filepath.Base(name) != name {
		return fmt.Errorf("the name of a %s is %q, want one that can be the name of a directory", kind, name)
	}
	return nil
}

// A Config is a store together with its settings.
type Config struct {
	Name string `json:"name"`
	Doc  string `json:"doc,omitempty"` // describes Base in a few words
	// Purpose is what the study file says that the configuration does.
	Purpose string `json:"purpose,omitempty"`
	// One of these is set: Base names a built-in configuration, Command is a program that speaks
	// the protocol, and Target is the HOST:PORT of a running broker.
	Base    string            `json:"base,omitempty"`
	Command []string          `json:"command,omitempty"`
	Target  string            `json:"target,omitempty"`
	Set     map[string]string `json:"set,omitempty"`
	// IsBuild says that Command is a build of loadgen, and Build is its commit, if that is known.
	IsBuild bool       `json:"is_build,omitempty"`
	Build   host.Build `json:"build,omitzero"`
	// WarmUp and ExtraMemoryBytes are what a Command asked for; see target.Program.
	WarmUp           time.Duration `json:"warm_up_ns,omitempty"`
	ExtraMemoryBytes int64         `json:"extra_memory_bytes,omitempty"`
	// Workload and Pressure, if not nil, replace those of the study. The steps stay the same.
	Workload *Workload `json:"workload,omitempty"`
	Pressure *string   `json:"pressure,omitempty"`
	// Variant is set if other configurations differ from this one only in a number in Set.
	Variant *Variant `json:"variant,omitempty"`

	// RequiredFeatures lists the techniques that define the configuration. Without them it gets no
	// verdict.
	RequiredFeatures []string `json:"needs,omitempty"`
}

// Workload describes the workload of a study to a reader, and holds its definition for resuming.
type Workload struct {
	Name      string  `json:"name"`
	Summary   string  `json:"summary"`    // one line: queues, body sizes, flush mode, log and memory
	BodyBytes float64 `json:"body_bytes"` // mean
	// RecordBytes is the mean size of a record. MessageBytes adds its queue entry and its index
	// item.
	RecordBytes  float64 `json:"record_bytes"`
	MessageBytes float64 `json:"message_bytes"`
	// LogBytes is the size at which the commit log is kept, and FileBytes that of each of its
	// files.
	LogBytes  int64 `json:"log_bytes,omitempty"`
	FileBytes int64 `json:"file_bytes,omitempty"`
	// LaggingShares holds the share of the messages that each lagging group reads, from 0 to 1.
	LaggingShares []float64 `json:"lagging_shares,omitempty"`
	// PeakRate is the peak rate of the user's traffic in messages per second, or 0.
	PeakRate float64 `json:"peak,omitempty"`
	// Definition is the workload in the form that package workload reads.
	Definition json.RawMessage `json:"definition"`
}

// Diff returns the fields in which two workloads differ, sorted by name. It leaves out the fields that
// only describe a workload or set its steps.
func (w Workload) Diff(other Workload) []host.Difference {
	return host.Differences(w.fields(), other.fields(), []string{"name", "notes", "rate", "peak", "steps", "duration"})
}

// fields returns the fields of the definition as text.
func (w Workload) fields() map[string]string {
	var values map[string]json.RawMessage
	_ = json.Unmarshal(w.Definition, &values) // a missing definition has no fields
	fields := map[string]string{}
	for name, value := range values {
		var text bytes.Buffer
		_ = json.Compact(&text, value) // cannot fail, because Unmarshal has validated the value
		fields[name] = strings.ReplaceAll(text.String(), `"`, "")
	}
	return fields
}

// A Result is a study together with its runs, ordered by block, disk and configuration.
type Result struct {
	Dirs  []string // one, or one for each shard
	Study Study
	Runs  []*Run
	Jobs  []JobRun
}

// PartialRuns returns the runs that are Partial.
func (r *Result) PartialRuns() []*Run {
	var partial []*Run
	for _, run := range r.Runs {
		if run.Partial() {
			partial = append(partial, run)
		}
	}
	return partial
}
