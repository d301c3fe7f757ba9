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
	"commitlab/bench/target/enginestore"
	"commitlab/bench/workload"
)

// studyFile is the form of a Spec in YAML.
type studyFile struct {
	Name      string          `yaml:"name"`
	Doc       string          `yaml:"doc"`
	Seed      uint64          `yaml:"seed"`
	Blocks    *int            `yaml:"blocks"`
	Configs   []Config        `yaml:"configs"`
	Disks     []string        `yaml:"disks"`
	FitDisks  bool            `yaml:"fitDisks"`
	Workload  workloadField   `yaml:"workload"`
	Rate      *workload.Rates `yaml:"rate"`
	Vary      *sweepField     `yaml:"vary"`
	Latencies []result.Metric `yaml:"latencies"`
	Objective string          `yaml:"objective"`
	Pressure  string          `yaml:"pressure"`

	SmallModelNotes []string `yaml:"smallModelNotes"`
}

// workloadField holds either the name or path of a workload, or the workload itself.
type workloadField struct {
	source string
	inline *workload.Definition
}

// UnmarshalYAML decodes a string or a mapping.
func (w *workloadField) UnmarshalYAML(decode func(any) error) error {
	if decode(&w.source) == nil {
		return nil
	}
	w.inline = new(workload.Definition)
	return decode(w.inline)
}

// load returns the resolved workload. An empty field selects DefaultWorkload. A relative path
// starts at dir.
func (w workloadField) load(dir string) (workload.Spec, error) {
	if w.inline != nil {
		s, err := w.inline.Resolve(dir)
		s.Name = cmp.Or(s.Name, "inline")
		return s, err
	}
	source := cmp.Or(w.source, DefaultWorkload)
	if isPath(source) || isFile(resolvePath(dir, source)) { // otherwise it is a built-in name
		source = resolvePath(dir, source)
	}
	return workload.Load(source)
}

//go:embed builtin/*.yaml
var builtin embed.FS

// techniquesStudy is the built-in study whose configurations every study can select.
const techniquesStudy = "techniques"

// Builtin lists the names of the built-in studies, starting with the default.
var Builtin = []string{"quick", "production", techniquesStudy, "rocketmq-settings", "capacity"}

// Load returns a built-in study, or reads a study file. The study's default name is that of its
// file.
func Load(nameOrPath string) (Spec, error) {
	data, err := builtin.ReadFile("builtin/" + nameOrPath + ".yaml")
	if err != nil { // not built in
		data, err = workload.ReadFile(nameOrPath)
	}
	if errors.Is(err, fs.ErrNotExist) {
		names := strings.Join(Builtin, ", ")
		return Spec{}, fmt.Errorf("%s is neither a study file nor a built-in study (%s)%s",
			nameOrPath, names, enginestore.SettingHint(nameOrPath, ""))
	}
	if err != nil {
		return Spec{}, clarifyError(nameOrPath, err)
	}
	s, err := parse(data, filepath.Dir(nameOrPath))
	if err != nil {
		return Spec{}, clarifyError(nameOrPath, fmt.Errorf("%s: %w", nameOrPath, err))
	}
	stem := strings.TrimSuffix(filepath.Base(nameOrPath), filepath.Ext(nameOrPath))
	s.Name = cmp.Or(s.Name, safeName(stem))
	return s, nil
}

// clarifyError returns err, the reason why the study file at path could not be loaded. If it is
// another kind of file, such as a workload, the result says that instead.
func clarifyError(path string, err error) error {
	if wrongKind := textfile.WrongKindError(path, textfile.Study); wrongKind != nil {
		return wrongKind
	}
	return err
}

// parse decodes a study file that is in the directory dir, and loads its workload. The error lists
// every invalid field.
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
		Latencies: f.Latencies,

		smallModelNotes: f.SmallModelNotes,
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
	for _, m := range f.Latencies {
		if !slices.Contains(result.Metrics, m) {
			check("latencies", fmt.Errorf("got %q, want one of %v", m, result.Metrics))
		}
	}
	for i := range s.Configs {
		check("configs", s.Configs[i].resolvePaths(dir))
	}
	var workloadErr error
	s.Workload, workloadErr = f.Workload.load(dir)
	check("workload", workloadErr)
	s.searches = f.Workload != (workloadField{}) && s.Workload.NeedsLadder()
	if f.Rate != nil {
		s.SetRates(*f.Rate)
	}
	if f.Vary != nil {
		check("vary", f.Vary.apply(&s))
	}
	if f.FitDisks && workloadErr == nil { // only a valid workload can be fitted
		check("fitDisks", s.enableFitting())
	}
	var err error
	s.Objective, err = ParseObjective(f.Objective, result.DefaultObjective)
	check("objective", err)
	s.Pressure, err = machine.ParsePressure(f.Pressure)
	check("pressure", err)
	return s, errors.Join(errs...)
}
