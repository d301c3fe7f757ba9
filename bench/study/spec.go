package study

import (
	"cmp"
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"commitlab/bench/internal/textfile"
	"commitlab/bench/machine"
	"commitlab/bench/result"
	"commitlab/bench/workload"
)

// DefaultWorkload is the workload of a study file that names none.
const DefaultWorkload = "small"

// These are the default numbers of blocks.
const (
	latencyBlocks = 9 // the fewest whose 95 % interval leaves out one disturbed run
	ladderBlocks  = 6 // the fewest that give a 95 % interval; the runs of a ladder are long
)

// A Spec describes a study. A zero Blocks or Objective selects the default.
type Spec struct {
	Name, Doc string
	Seed      uint64
	Blocks    int
	Configs   []Config // the first is the baseline
	Disks     []string // result.RealDisk or what disk.Parse accepts; default: the real disk
	Workload  workload.Spec
	Objective result.Objective
	Pressure  machine.Pressure
	// TryRate, if not 0, is the append rate for a workload without rates, in place of a ladder. A
	// pilot halves it, at most twice, if a configuration clearly misses the objective.
	TryRate float64
	// Latencies lists metrics whose p99 is compared in addition to the usual five latencies.
	Latencies []result.Metric

	conditions []condition
	drawn      bool           // the workload follows from the seed
	unfitted   *workload.Spec // the workload of a study file that has fitDisks, or nil
}

// studyFile is the form of a Spec in YAML.
type studyFile struct {
	Name       string          `yaml:"name"`
	Doc        string          `yaml:"doc"`
	Seed       uint64          `yaml:"seed"`
	Blocks     *int            `yaml:"blocks"`
	Configs    []Config        `yaml:"configs"`
	Disks      []string        `yaml:"disks"`
	FitDisks   bool            `yaml:"fitDisks"`
	Workload   workloadField   `yaml:"workload"`
	Rate       *workload.Rates `yaml:"rate"`
	TryRate    workload.Rate   `yaml:"tryRate"`
	Latencies  []result.Metric `yaml:"latencies"`
	Objective  string          `yaml:"objective"`
	Pressure   string          `yaml:"pressure"`
	Conditions []condition     `yaml:"conditions"`
}

// workloadField holds either the name or path of a workload, or the workload itself.
type workloadField struct {
	source string
	inline *workload.Definition
}

// UnmarshalYAML decodes a string or a mapping.
func (w *workloadField) UnmarshalYAML(decode func(any) error) error {
	var value any
	if err := decode(&value); err != nil {
		return err
	}
	if source, ok := value.(string); ok {
		w.source = source
		return nil
	}
	w.inline = new(workload.Definition)
	return decode(w.inline)
}

// load returns the resolved workload. A relative path starts at dir.
func (w workloadField) load(dir string) (workload.Spec, error) {
	if w.inline != nil {
		s, err := w.inline.Resolve(dir)
		s.Name = cmp.Or(s.Name, "inline")
		return s, err
	}
	source := cmp.Or(w.source, DefaultWorkload)
	if isPath(source) || isFile(relativeTo(dir, source)) {
		source = relativeTo(dir, source)
	}
	return workload.Load(source)
}

//go:embed builtin/*.yaml
var builtin embed.FS

// Builtin lists the names of the built-in studies, starting with the default.
var Builtin = []string{"quick", "production", "capacity", "rocketmq", "techniques", "conditions", "drawn"}

// Load returns a built-in study, or reads a study file.
func Load(nameOrPath string) (Spec, error) {
	data, err := builtin.ReadFile("builtin/" + nameOrPath + ".yaml")
	if err != nil {
		data, err = workload.ReadFile(nameOrPath)
	}
	if errors.Is(err, fs.ErrNotExist) {
		names := strings.Join(Builtin, ", ")
		return Spec{}, fmt.Errorf("%s is neither a study file nor a built-in study (%s)", nameOrPath, names)
	}
	if err != nil {
		return Spec{}, cmp.Or(textfile.Mistaken(nameOrPath, textfile.Study), err)
	}
	s, err := parse(data, filepath.Dir(nameOrPath))
	if err != nil {
		return Spec{}, cmp.Or(textfile.Mistaken(nameOrPath, textfile.Study), fmt.Errorf("%s: %w", nameOrPath, err))
	}
	stem := strings.TrimSuffix(filepath.Base(nameOrPath), filepath.Ext(nameOrPath))
	s.Name = cmp.Or(s.Name, safeName(stem))
	return s, nil
}

// parse decodes a study file that is in the directory dir.
func parse(data []byte, dir string) (Spec, error) {
	var f studyFile
	if err := workload.DecodeYAML(data, &f); err != nil {
		return Spec{}, err
	}
	s := Spec{
		Name:      f.Name,
		Doc:       f.Doc,
		Seed:      f.Seed,
		Configs:   f.Configs,
		Disks:     f.Disks,
		TryRate:   f.TryRate.PerSecond,
		Latencies: f.Latencies,
		drawn:     f.Workload.source == "drawn",
	}
	var errs []error
	check := func(field string, err error) {
		if err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", field, err))
		}
	}
	if f.Blocks != nil {
		s.Blocks = *f.Blocks
		check("blocks", CheckBlocks(s.Blocks))
	}
	if f.TryRate.InBytes {
		check("tryRate", fmt.Errorf("got %v, want messages per second, such as 20k", f.TryRate))
	}
	for _, m := range f.Latencies {
		if !slices.Contains(result.Metrics, m) {
			check("latencies", fmt.Errorf("got %q, want one of %v", m, result.Metrics))
		}
	}
	for i := range s.Configs {
		check("configs", s.Configs[i].anchor(dir))
	}
	var err error
	if s.drawn {
		err = s.SetSeed(f.Seed)
	} else {
		s.Workload, err = f.Workload.load(dir)
	}
	check("workload", err)
	if f.Rate != nil {
		s.SetRates(*f.Rate)
	}
	if f.FitDisks && err == nil {
		check("fitDisks", s.enableFitting())
	}
	s.Objective, err = ParseObjective(f.Objective, result.DefaultObjective)
	check("objective", err)
	s.Pressure, err = machine.ParsePressure(f.Pressure)
	check("pressure", err)
	check("conditions", s.setConditions(f.Conditions, dir))
	return s, errors.Join(errs...)
}

// CheckBlocks returns an error unless a study can have n blocks.
func CheckBlocks(n int) error {
	const most = 1000
	if n < 1 || n > most {
		return fmt.Errorf("got %d, want 1 to %d", n, most)
	}
	return nil
}

// SetSeed sets the seed. If the study file gives the workload as "drawn", it also replaces the
// workload; see [workload.Draw].
func (s *Spec) SetSeed(seed uint64) (err error) {
	s.Seed = seed
	if s.drawn {
		s.Workload, err = workload.Draw(seed)
	}
	return err
}

// SetRates replaces the steps of the workload with one step for each rate. No rates select a
// ladder.
func (s *Spec) SetRates(rates workload.Rates) {
	s.Workload.Rate = rates
	s.Workload.Steps = nil
	s.TryRate = 0
}

// SetDuration sets the duration of every step.
func (s *Spec) SetDuration(d workload.Duration) {
	set := func(w *workload.Spec) {
		w.Duration = d
		w.Steps = slices.Clone(w.Steps)
		for i := range w.Steps {
			w.Steps[i].Duration = d
		}
	}
	set(&s.Workload)
	for i := range s.conditions {
		set(&s.conditions[i].workload)
	}
}

// ChangeWorkload changes the workload of the study and those of its conditions. A condition keeps
// the fields in which it differs from the study.
func (s *Spec) ChangeWorkload(change workload.Change) {
	for i, c := range s.conditions {
		s.conditions[i].workload = change.Apply(c.workload, s.Workload)
	}
	s.Workload = change.Apply(s.Workload, s.Workload)
}

// ParseObjective parses text such as "append=20ms,end-to-end=100ms". A limit that the text omits
// keeps its value in o.
func ParseObjective(text string, o result.Objective) (result.Objective, error) {
	if text == "" {
		return o, nil
	}
	limits := map[string]*time.Duration{
		"append":     &o.Put,
		"put":        &o.Put, // its name in the study files of version 0.2
		"end-to-end": &o.EndToEnd,
	}
	for part := range strings.SplitSeq(text, ",") {
		name, value, _ := strings.Cut(part, "=")
		limit := limits[strings.TrimSpace(name)]
		d, err := time.ParseDuration(strings.TrimSpace(value))
		if limit == nil || err != nil || d <= 0 {
			return o, fmt.Errorf("got %q, want positive limits for the p99, such as append=20ms,end-to-end=100ms", part)
		}
		*limit = d
	}
	return o, nil
}

// isPath reports whether a word looks like a path rather than a built-in name.
func isPath(word string) bool { return strings.ContainsAny(word, "./") }

func isDir(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}

func isFile(path string) bool {
	info, err := os.Stat(path)
	return err == nil && !info.IsDir()
}

// relativeTo returns path as seen from the working directory, if it is relative to dir.
func relativeTo(dir, path string) string {
	if filepath.IsAbs(path) {
		return path
	}
	return filepath.Join(dir, path)
}
