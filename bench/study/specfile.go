package study

import (
	"cmp"
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"commitlab/bench/internal/textfile"
	"commitlab/bench/machine"
	"commitlab/bench/result"
	"commitlab/bench/workload"
)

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
	if isPath(source) || isFile(resolvePath(dir, source)) {
		source = resolvePath(dir, source)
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
	// For a file of the wrong kind, such as a workload, textfile.Mistaken gives a better error.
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
		check("configs", s.Configs[i].resolvePaths(dir))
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
