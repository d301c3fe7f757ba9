package study

import (
	"bytes"
	"cmp"
	"encoding"
	"errors"
	"fmt"
	"io"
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
	"commitlab/bench/workload"
)

// Spec is a study file: what is compared, under which load, how often. Every
// field but Configs and Scenarios has a default.
type Spec struct {
	// Name becomes part of the result's directory: letters, digits and ._=+-
	Name string `yaml:"name" json:"name"`
	// Doc is what the study shows, in one line, and how long it takes.
	Doc string `yaml:"doc" json:"-"`
	// Seed decides the order of the cells and, with it, everything random.
	Seed uint64 `yaml:"seed" json:"seed"`
	// Blocks is how often each cell is run. Plan refuses fewer than it takes to show
	// each of the claims that are judged together. Default 10.
	Blocks int `yaml:"blocks" json:"blocks"`
	// Warmup is measured but not kept. Default 1s, in a closed loop 100ms: it
	// eats into a byte budget there. None where one operation takes seconds.
	Warmup *Duration `yaml:"warmup" json:"warmup,omitempty"`
	// Duration is the measured window of a run. Default 10s.
	Duration Duration `yaml:"duration" json:"duration"`
	// Cooldown is how long the machine rests between two runs, after the old
	// files were removed and everything was written back. Default 500ms.
	Cooldown *Duration `yaml:"cooldown" json:"cooldown,omitempty"`
	// Limit bounds the whole study on a slow machine: no block is begun that
	// would end later, and where the blocks that a conclusion needs do not fit, the last
	// scenarios are left out. What is then missing can be run by going on with the
	// study. Default: none.
	Limit Duration `yaml:"limit" json:"limit,omitempty"`
	// AA adds the first configuration a second time under another name. The
	// difference between the two is the noise floor. A scenario of which Only names one
	// configuration goes without. Default true.
	AA *bool `yaml:"aa" json:"aa,omitempty"`
	// Exploratory allows fewer blocks than any conclusion needs.
	Exploratory bool `yaml:"exploratory" json:"exploratory,omitempty"`
	// Primary names the metrics that are claims, such as append.own.p99.9; each is of
	// something that a scenario of the study times. Default: the p99.9 of the own time
	// of the first scenario's primary operation, or of its service time where it is
	// one within others.
	Primary []string `yaml:"primary" json:"primary,omitempty"`
	// Ratios are figures divided by figures, block by block, that no comparison of
	// configurations shows: of different scenarios, of one run, or of runs of which none
	// counts.
	Ratios []RatioSpec `yaml:"ratios" json:"ratios,omitempty"`
	// Procs is GOMAXPROCS of the process of each run. Default: that of the
	// environment, else what the program takes. A peer has a runtime of its own.
	Procs int `yaml:"procs" json:"procs,omitempty"`

	// CPUs are the processors of the generator's workers, such as 0-1; all else runs on the
	// others. "none" leaves it to the system. Default: see host.Place.
	CPUs string `yaml:"cpus" json:"cpus,omitempty"`

	// Configs are compared with the first one.
	Configs []ConfigSpec `yaml:"configs" json:"configs"`
	// Factors give options, or fields of Scenarios, several values: every combination is
	// measured. Options make configurations, which are compared; loads make scenarios.
	Factors   map[string][]string `yaml:"factors" json:"-"`
	Scenarios []ScenarioSpec      `yaml:"scenarios" json:"scenarios"`
}

// ConfigSpec is a named configuration, or one made from it.
type ConfigSpec struct {
	Name string `yaml:"name" json:"name"`
	// Base is the named configuration to start from; Name if empty.
	Base string `yaml:"base" json:"base,omitempty"`
	// Set puts options over it, by JSON name, with the units of --set.
	Set map[string]string `yaml:"set" json:"set,omitempty"`
	// Binary is another build of loadgen that runs the cells of this configuration,
	// as a path relative to the study file: two commits in one study. Base and Set
	// then mean that program's configurations and options. Default: this program.
	Binary string `yaml:"binary" json:"binary,omitempty"`
}

// ScenarioSpec is a scenario under one load.
type ScenarioSpec struct {
	Scenario string `yaml:"scenario" json:"scenario"`
	// Name distinguishes two entries of the same scenario. Default: Scenario.
	Name string `yaml:"name" json:"name,omitempty"`
	// Rate is a schedule as pace.Parse reads it; empty or max is a closed loop.
	Rate    string `yaml:"rate" json:"rate,omitempty"`
	Writers int    `yaml:"writers" json:"writers,omitempty"`
	// Size is a distribution of body sizes as workload.ParseSizes reads it.
	Size workload.Sizes `yaml:"size" json:"size"`
	// Compressible is by how much bodies can be compressed, such as 2:1. Default: not at all.
	Compressible   workload.Ratio `yaml:"compressible" json:"compressible,omitempty"`
	Topics         int            `yaml:"topics" json:"topics,omitempty"`
	Queues         int            `yaml:"queues" json:"queues,omitempty"`
	Tags           int            `yaml:"tags" json:"tags,omitempty"`
	Keys           int            `yaml:"keys" json:"keys,omitempty"`
	KeysPerMessage int            `yaml:"keysPerMessage" json:"keysPerMessage,omitempty"`
	UniqueKeys     bool           `yaml:"uniqueKeys" json:"uniqueKeys,omitempty"`
	// Pressure is put on beside the load, such as held-readers=8,page-writer=200MB/s;
	// see package pressure.
	Pressure string `yaml:"pressure" json:"pressure,omitempty"`
	// Set puts options over each configuration, as ConfigSpec.Set does.
	Set map[string]string `yaml:"set" json:"set,omitempty"`
	// Only names those of Configs that run this scenario; the first is what the
	// others are compared with. Default: all.
	Only []string `yaml:"only" json:"only,omitempty"`
	// MaxBytes is the byte budget of a run, such as 8GiB. Default: what the load
	// needs; in a closed loop the scenario's default, less on a small machine.
	MaxBytes Bytes `yaml:"maxBytes" json:"maxBytes,omitempty"`
	// Prefault is how much free memory is touched and freed just before a run, such as
	// 512MiB: what the run will write. See pressure.Prefault. Not for peers. Default: none.
	Prefault Bytes `yaml:"prefault" json:"prefault,omitempty"`
	// Control adds the first configuration once more, with this delay in each
	// operation: a difference of known size, which the study must find. Default: none.
	Control Duration `yaml:"control" json:"control,omitempty"`
	// Warmup and Duration are of a run of this scenario. Default: the study's.
	Warmup   *Duration `yaml:"warmup" json:"warmup,omitempty"`
	Duration Duration  `yaml:"duration" json:"duration,omitempty"`
}

// RatioSpec is a result.Ratio.
type RatioSpec struct {
	Name      string         `yaml:"name" json:"name"`
	Of        CellMetricSpec `yaml:"of" json:"of"`
	To        CellMetricSpec `yaml:"to" json:"to"`                         // may be left out beside Plus
	Plus      Duration       `yaml:"plus" json:"plus,omitempty"`           // added to the figure of To
	PlusBytes Bytes          `yaml:"plusBytes" json:"plusBytes,omitempty"` // the same for sizes
	AtLeast   float64        `yaml:"atLeast" json:"atLeast,omitempty"`
	AtMost    float64        `yaml:"atMost" json:"atMost,omitempty"`
	Note      string         `yaml:"note" json:"note,omitempty"` // what the ratio shows; printed below it
}

// CellMetricSpec is a result.CellMetric. A cell is named by the name of its
// scenario, a dot, and the name of its configuration.
type CellMetricSpec struct {
	Cell   string `yaml:"cell" json:"cell"`
	Metric string `yaml:"metric" json:"metric"`
}

// Duration is a time.Duration that is written as text: 500ms, 10s.
type Duration time.Duration

// MaxDuration bounds each phase of a run, so that their sum cannot overflow.
const MaxDuration = 365 * 24 * time.Hour

func (d Duration) String() string { return time.Duration(d).String() }

// MarshalText writes what UnmarshalText reads.
func (d Duration) MarshalText() ([]byte, error) { return []byte(d.String()), nil }

// UnmarshalText reads a Go duration from 0 to MaxDuration.
func (d *Duration) UnmarshalText(text []byte) error {
	parsed, err := time.ParseDuration(string(text))
	if err != nil || parsed < 0 {
		return fmt.Errorf("%q is not a duration such as 500ms or 10s", text)
	}
	if parsed > MaxDuration {
		return fmt.Errorf("got %s, want at most %v", text, MaxDuration)
	}
	*d = Duration(parsed)
	return nil
}

// Bytes is a number of bytes that may be written with a unit: 8GiB.
type Bytes int64

// MarshalText writes plain bytes.
func (b Bytes) MarshalText() ([]byte, error) { return strconv.AppendInt(nil, int64(b), 10), nil }

// UnmarshalText reads what workload.ParseBytes reads.
func (b *Bytes) UnmarshalText(text []byte) error {
	n, err := workload.ParseBytes(string(text))
	if err == nil {
		*b = Bytes(n)
	}
	return err
}

// maxFileBytes bounds a study file: a larger file is no study, and might have no end.
const maxFileBytes = 1 << 20

// Load reads a study file and makes the paths in it absolute. Unknown fields, wrong types
// and what comes after the document are errors that show the line.
func Load(path string) (Spec, error) {
	f, err := os.Open(path)
	if err != nil {
		return Spec{}, err
	}
	defer f.Close()
	text, err := io.ReadAll(io.LimitReader(f, maxFileBytes+1))
	if err == nil && len(text) > maxFileBytes {
		err = fmt.Errorf("study file %s: has more than %d bytes", path, maxFileBytes)
	}
	if err != nil {
		return Spec{}, err
	}
	s, err := Parse(text)
	if err != nil {
		return Spec{}, fmt.Errorf("study file %s: %w", path, err)
	}
	for i := range s.Configs {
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

// Parse reads the text of a study file.
func Parse(text []byte) (Spec, error) {
	var s Spec
	d := yaml.NewDecoder(bytes.NewReader(text), yaml.DisallowUnknownField())
	if err := d.Decode(&s); errors.Is(err, io.EOF) {
		return Spec{}, errors.New("is empty")
	} else if err != nil {
		return Spec{}, cmp.Or(checkValues(text), withSuggestion(err))
	}
	if err := d.Decode(new(any)); !errors.Is(err, io.EOF) {
		return Spec{}, errors.New("holds more than one document")
	}
	return s, checkValues(text)
}

// withProposal adds to the error about an unknown field what may have been meant.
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
	return fmt.Errorf("%w\nthere is no field %q%s", err, unknown.Token.Value, scenario.Suggestion(unknown.Token.Value, fields))
}

// aboveZero are the fields that a file must not set to 0: in a Spec 0 means that the file has
// no such field, and the default holds.
var positiveFields = []string{"blocks", "duration", "writers", "topics", "queues", "keysPerMessage", "maxBytes"}

// checkValues returns an error, with its place, for each value that the decoder would
// change without a word (a fraction is cut off, a zero becomes the default) or refuse
// without its place.
func checkValues(text []byte) error {
	fields := make(map[string]reflect.Type)
	for _, t := range []reflect.Type{reflect.TypeFor[Spec](), reflect.TypeFor[ScenarioSpec]()} {
		for i := range t.NumField() {
			fields[t.Field(i).Tag.Get("yaml")] = t.Field(i).Type
		}
	}
	var errs []error
	section := "" // the field of the study
	for _, t := range lexer.Tokenize(string(text)) {
		if t.Position.Column == 1 {
			section = t.Value
		}
		colon := t.Prev
		if colon == nil || colon.Type != token.MappingValueType || colon.Position.Line != t.Position.Line || colon.Prev == nil {
			continue
		}
		key := colon.Prev.Value
		if field, ok := fields[key]; ok && section != "factors" { // whose lists are checked value by value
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
		return fmt.Errorf("got %s, want more; without the line the default holds", t.Value)
	}
	return nil
}

// withDefaults fills in what a study file left out.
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
