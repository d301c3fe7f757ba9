package study

import (
	"bytes"
	"cmp"
	"encoding"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strconv"
	"time"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/lexer"
	"github.com/goccy/go-yaml/token"

	"commitlab/bench/scenario"
	"commitlab/bench/textfile"
	"commitlab/bench/workload"
)

// Spec is the content of a study file: the configurations to compare, the loads to apply and the
// number of repetitions. Only Configs and Scenarios are required.
type Spec struct {
	// Name becomes part of the result directory's name. It may contain letters, digits and the
	// characters ._=+-
	Name string `yaml:"name" json:"name"`
	// Doc is a one-line description of the study, including how long it takes.
	Doc string `yaml:"doc" json:"-"`
	// Seed determines the run order and all other random choices.
	Seed uint64 `yaml:"seed" json:"seed"`
	// Blocks is the number of times that each configuration runs each scenario. Plan rejects a
	// number that is too small to give statistically significant results. The default is 10.
	Blocks int `yaml:"blocks" json:"blocks"`
	// Warmup is the time at the start of each run whose measurements are discarded. The default is
	// 1s. In a closed loop it is 100ms, because data written during warm-up counts toward the run's
	// size limit. Scenarios whose operations take seconds have no warm-up by default.
	Warmup *Duration `yaml:"warmup" json:"warmup,omitempty"`
	// Duration is the measurement window of each run. The default is 10s.
	Duration Duration `yaml:"duration" json:"duration"`
	// Cooldown is the idle time between two runs, after the previous store has been removed and the
	// file systems have been synced. The default is 500ms.
	Cooldown *Duration `yaml:"cooldown" json:"cooldown,omitempty"`
	// Limit is a time limit for the whole study. A repetition (block) is not started if it is
	// expected to end after the limit. If too few repetitions for a conclusion would fit, the last
	// scenarios are skipped. Resuming the study executes the skipped runs. By default there is no
	// limit.
	Limit Duration `yaml:"limit" json:"limit,omitempty"`
	// AA enables an A/A test: the first configuration is run a second time under another name. The
	// difference between the two copies shows the measurement noise. A scenario that is restricted
	// to a single configuration has no A/A test. The default is true.
	AA *bool `yaml:"aa" json:"aa,omitempty"`
	// Exploratory allows a study to run even if it has too few repetitions to reach any conclusion.
	Exploratory bool `yaml:"exploratory" json:"exploratory,omitempty"`
	// Primary lists the metrics on which conclusions are based, such as append.own.p99.9. Each must
	// be measured by a scenario of the study. By default each scenario is judged on the p99.9
	// latency of its main operation, excluding waits for a CPU where these can be measured.
	Primary []string `yaml:"primary" json:"primary,omitempty"`
	// Ratios lists additional ratios between two metrics for the report to show. Unlike the
	// standard comparisons, they can relate different scenarios, or two metrics of the same run.
	// They are shown even if a configuration has no valid run.
	Ratios []RatioSpec `yaml:"ratios" json:"ratios,omitempty"`
	// Procs is the GOMAXPROCS value for each run. The default comes from the environment variable
	// or, if that is unset, from the Go runtime. It does not apply to external stores.
	Procs int `yaml:"procs" json:"procs,omitempty"`

	// CPUs lists the CPUs reserved for the load generator's workers, such as 0-1. All other threads
	// run on the remaining CPUs. "none" disables pinning. See host.Place for the default.
	CPUs string `yaml:"cpus" json:"cpus,omitempty"`

	// Configs lists the configurations. The first is the baseline for the others.
	Configs []ConfigSpec `yaml:"configs" json:"configs"`
	// Factors lists several values to try for a store option or a load parameter. Every combination
	// of values is measured. A store option creates additional configurations, which are compared
	// with each other. A load parameter creates additional scenarios.
	Factors   map[string][]string `yaml:"factors" json:"-"`
	Scenarios []ScenarioSpec      `yaml:"scenarios" json:"scenarios"`
}

// ConfigSpec is an entry under configs in a study file: a named configuration, optionally with some
// options changed.
type ConfigSpec struct {
	Name string `yaml:"name" json:"name"`
	// Base is the named configuration to start from. The default is Name.
	Base string `yaml:"base" json:"base,omitempty"`
	// Set overrides options of the base configuration, with the same names and units as --set.
	Set map[string]string `yaml:"set" json:"set,omitempty"`
	// Binary is the path, relative to the study file, of another build of loadgen that runs this
	// configuration. It allows one study to compare two commits. Base and Set then refer to that
	// build's configurations and options. The default is this program.
	Binary string `yaml:"binary" json:"binary,omitempty"`
	// Command runs this configuration with any program that implements the protocol of package
	// peer. It excludes Base and Binary, and Set then holds flush, dispatch and the settings of that
	// program's store. The program's path, and arguments that start with ./ or ../, are relative to
	// the study file.
	Command Command `yaml:"command" json:"command,omitempty"`
}

// ScenarioSpec is an entry under scenarios in a study file: a scenario and the load to run it with.
type ScenarioSpec struct {
	Scenario string `yaml:"scenario" json:"scenario"`
	// Name distinguishes entries that use the same scenario. The default is Scenario.
	Name string `yaml:"name" json:"name,omitempty"`
	// Rate is the load schedule, in the syntax of pace.Parse. An empty value or "max" selects a
	// closed loop.
	Rate    string `yaml:"rate" json:"rate,omitempty"`
	Writers int    `yaml:"writers" json:"writers,omitempty"`
	// Size is the distribution of message body sizes, in the syntax of workload.ParseSizes.
	Size workload.Sizes `yaml:"size" json:"size"`
	// Compressible is the compression ratio of message bodies, such as 2:1. By default they are
	// incompressible.
	Compressible   workload.Ratio `yaml:"compressible" json:"compressible,omitempty"`
	Topics         int            `yaml:"topics" json:"topics,omitempty"`
	Queues         int            `yaml:"queues" json:"queues,omitempty"`
	Tags           int            `yaml:"tags" json:"tags,omitempty"`
	Keys           int            `yaml:"keys" json:"keys,omitempty"`
	KeysPerMessage int            `yaml:"keysPerMessage" json:"keysPerMessage,omitempty"`
	UniqueKeys     bool           `yaml:"uniqueKeys" json:"uniqueKeys,omitempty"`
	// Pressure is the interference applied during each run, such as
	// held-readers=8,page-writer=200MB/s. See package pressure.
	Pressure string `yaml:"pressure" json:"pressure,omitempty"`
	// Set overrides options of every configuration in this scenario, like ConfigSpec.Set.
	Set map[string]string `yaml:"set" json:"set,omitempty"`
	// Only lists the configurations that run this scenario, with the baseline first. By default all
	// configurations run it.
	Only []string `yaml:"only" json:"only,omitempty"`
	// MaxBytes is the byte budget of a run, such as 8GiB. The run ends when it has written this
	// much. See Budget for the default.
	MaxBytes Bytes `yaml:"maxBytes" json:"maxBytes,omitempty"`
	// Prefault is the amount of free memory to touch and release just before each run, such as
	// 512MiB. It should match the amount that the run writes; see pressure.Prefault. It is not
	// supported for external stores. The default is 0.
	Prefault Bytes `yaml:"prefault" json:"prefault,omitempty"`
	// Control, if not zero, runs the first configuration once more with this delay added to each
	// operation. This is a positive control: a difference of known size that the study should
	// detect.
	Control Duration `yaml:"control" json:"control,omitempty"`
	// Warmup and Duration override the study's values for this scenario.
	Warmup   *Duration `yaml:"warmup" json:"warmup,omitempty"`
	Duration Duration  `yaml:"duration" json:"duration,omitempty"`
}

// RatioSpec is an entry under ratios in a study file. See result.Ratio for the meaning of its
// fields.
type RatioSpec struct {
	Name      string         `yaml:"name" json:"name"`
	Of        CellMetricSpec `yaml:"of" json:"of"`
	To        CellMetricSpec `yaml:"to" json:"to"`                         // optional with Plus
	Plus      Duration       `yaml:"plus" json:"plus,omitempty"`           // added to To
	PlusBytes Bytes          `yaml:"plusBytes" json:"plusBytes,omitempty"` // like Plus, for sizes
	AtLeast   float64        `yaml:"atLeast" json:"atLeast,omitempty"`
	AtMost    float64        `yaml:"atMost" json:"atMost,omitempty"`
	Note      string         `yaml:"note" json:"note,omitempty"` // printed below the ratio
}

// CellMetricSpec selects one metric of one configuration in one scenario. Cell has the form
// scenario.configuration.
type CellMetricSpec struct {
	Cell   string `yaml:"cell" json:"cell"`
	Metric string `yaml:"metric" json:"metric"`
}

// Duration and Bytes are values that a study file gives with a unit.
type (
	Duration = workload.Duration
	Bytes    = workload.Bytes
)

// MaxDuration is the longest allowed warm-up, measurement or drain time of a run.
const MaxDuration = workload.MaxDuration

// maxFileBytes limits the size of a study file, so that reading the wrong file or an endless device
// fails quickly.
const maxFileBytes = 1 << 20

// Load reads and parses a study file, and makes the paths of programs in it absolute. See Parse for
// the errors.
func Load(path string) (Spec, error) {
	f, err := os.Open(path)
	if err != nil {
		return Spec{}, err
	}
	defer f.Close()
	text, err := io.ReadAll(io.LimitReader(textfile.NewReader(f), maxFileBytes+1))
	if err == nil && len(text) > maxFileBytes {
		err = fmt.Errorf("study file %s is too large: it has more than %d bytes", path, maxFileBytes)
	}
	if err != nil {
		return Spec{}, err
	}
	s, err := Parse(text)
	if err != nil {
		return Spec{}, fmt.Errorf("study file %s: %w", path, err)
	}
	for i := range s.Configs {
		if err := s.Configs[i].Command.anchor(filepath.Dir(path)); err != nil {
			return Spec{}, fmt.Errorf("study file %s: configs[%d]: command: %w", path, i, err)
		}
		b := &s.Configs[i].Binary
		if *b == "" {
			continue
		}
		if !filepath.IsAbs(*b) {
			*b = filepath.Join(filepath.Dir(path), *b)
		}
		if *b, err = filepath.Abs(*b); err != nil {
			return Spec{}, fmt.Errorf("study file %s: configs[%d]: binary: %w", path, i, err)
		}
	}
	return s, nil
}

// Parse parses the YAML text of a study file. Unknown fields and values of the wrong type are
// errors that include the line number. A second YAML document is also an error.
func Parse(text []byte) (Spec, error) {
	var s Spec
	d := yaml.NewDecoder(bytes.NewReader(text), yaml.DisallowUnknownField())
	if err := d.Decode(&s); errors.Is(err, io.EOF) {
		return Spec{}, errors.New("the file is empty")
	} else if err != nil {
		return Spec{}, cmp.Or(checkValues(text), withSuggestion(err))
	}
	if err := d.Decode(new(any)); !errors.Is(err, io.EOF) {
		return Spec{}, errors.New("the file contains more than one document")
	}
	return s, checkValues(text)
}

// withSuggestion adds the most similar valid field name to an error about an unknown field.
func withSuggestion(err error) error {
	var unknown *yaml.UnknownFieldError
	if !errors.As(err, &unknown) {
		return err
	}
	section := unknown.Token
	for section.Prev != nil && (section.Position.Column > 1 || section.Type == token.SequenceEntryType) {
		section = section.Prev
	}
	of, ok := map[string]reflect.Type{
		"configs": reflect.TypeFor[ConfigSpec](), "scenarios": reflect.TypeFor[ScenarioSpec](), "ratios": reflect.TypeFor[RatioSpec](),
	}[section.Value]
	if !ok {
		of = reflect.TypeFor[Spec]()
	}
	var fields []string
	for field := range of.Fields() {
		fields = append(fields, field.Tag.Get("yaml"))
	}
	return fmt.Errorf("%w\nunknown field %q%s", err, unknown.Token.Value, scenario.Suggestion(unknown.Token.Value, fields))
}

// positiveFields lists the fields that a study file must not set to 0, because in a Spec 0 means
// that the field was omitted and the default applies.
var positiveFields = []string{"blocks", "duration", "writers", "topics", "queues", "keysPerMessage", "maxBytes"}

// checkValues finds the mistakes in a study file that the YAML decoder handles poorly, and reports
// them with line numbers. The decoder would silently truncate a fraction or treat zero as the
// default, and it rejects some values without giving their line.
func checkValues(text []byte) error {
	fields := make(map[string]reflect.Type)
	for _, t := range []reflect.Type{reflect.TypeFor[Spec](), reflect.TypeFor[ScenarioSpec]()} {
		for i := range t.NumField() {
			fields[t.Field(i).Tag.Get("yaml")] = t.Field(i).Type
		}
	}
	var errs []error
	section := "" // current top-level key
	for _, t := range lexer.Tokenize(string(text)) {
		if t.Position.Column == 1 {
			section = t.Value
		}
		colon := t.Prev
		if colon == nil || colon.Type != token.MappingValueType || colon.Position.Line != t.Position.Line || colon.Prev == nil {
			continue
		}
		key := colon.Prev.Value
		// Factors are checked on expansion.
		if field, ok := fields[key]; ok && section != "factors" {
			if err := checkValue(key, field, t); err != nil {
				errs = append(errs, fmt.Errorf("line %d: %s: %w", t.Position.Line, key, err))
			}
		}
	}
	return errors.Join(errs...)
}

func checkValue(key string, field reflect.Type, t *token.Token) error {
	if t.Type == token.NullType {
		return nil
	}
	if field.Kind() == reflect.Pointer {
		field = field.Elem()
	}
	value := reflect.New(field).Elem()
	var err error
	switch u, isText := value.Addr().Interface().(encoding.TextUnmarshaler); {
	case isText:
		if err := u.UnmarshalText([]byte(t.Value)); err != nil {
			return err
		}
	case value.CanInt():
		var n int64
		n, err = strconv.ParseInt(t.Value, 0, 64)
		value.SetInt(n)
	case value.CanUint():
		var n uint64
		n, err = strconv.ParseUint(t.Value, 0, 64)
		value.SetUint(n)
	}
	if err != nil {
		return fmt.Errorf("got %s, want a whole number", t.Value)
	}
	if value.IsZero() && slices.Contains(positiveFields, key) {
		return fmt.Errorf("got %s, want more than 0; omit the field to use the default", t.Value)
	}
	return nil
}

// withDefaults fills in the fields that the study file omitted.
func (s Spec) withDefaults() Spec {
	if s.Name == "" {
		s.Name = "study"
	}
	if s.Blocks == 0 {
		s.Blocks = 10
	}
	if s.Duration == 0 {
		s.Duration = Duration(10 * time.Second)
	}
	if s.Cooldown == nil {
		s.Cooldown = new(Duration(500 * time.Millisecond))
	}
	if s.AA == nil {
		s.AA = new(true)
	}
	return s
}

// WithDuration returns a copy of s in which every run has the measurement window d. It replaces the
// durations of the study, of its scenario entries and of its factors.
func (s Spec) WithDuration(d Duration) Spec {
	s.Duration, s.Scenarios, s.Factors = d, slices.Clone(s.Scenarios), maps.Clone(s.Factors)
	for i := range s.Scenarios {
		s.Scenarios[i].Duration = 0
	}
	delete(s.Factors, "duration")
	return s
}
