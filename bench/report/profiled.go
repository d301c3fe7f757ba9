package report

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	pprof "github.com/google/pprof/profile"

	"commitlab/bench/explain/profile"
	"commitlab/bench/report/chart"
	"commitlab/bench/result"
)

// Profiled holds the profiled runs of one configuration.
type Profiled struct {
	Name string
	runs []profile.Run // those that succeeded, and have a profile

	failed   int // runs
	steps    []result.Step
	workload *result.Workload // nil if the runs were copied out of their result
}

// profileKinds lists what a profiled run may have recorded.
var profileKinds = []profile.Kind{profile.CPU, profile.Wall}

// ReadProfiled returns the configurations that have profiled runs at path. That is a result, a
// directory below its profiles/, or one of the profiles there. For any other path it returns none.
func ReadProfiled(path string) (configs []Profiled, err error) {
	for _, kind := range profileKinds {
		if dir := filepath.Dir(path); kind.Path(dir) == filepath.Clean(path) && result.IsProfiledDir(dir) {
			p, err := readProfiledConfig([]string{dir}, []profile.Kind{kind})
			if err != nil || len(p.runs) == 0 {
				return nil, err
			}
			return []Profiled{p}, nil
		}
	}
	dirs := []string{path}
	if s, err := result.ReadStudy(path); err == nil { // so that the baseline is first
		dirs = nil
		for _, c := range s.Configs {
			dirs = append(dirs, filepath.Join(path, result.ProfilesDir, c.Name))
		}
	} else if inResult := subdirectories(filepath.Join(path, result.ProfilesDir)); inResult != nil {
		dirs = inResult
	}
	for _, dir := range dirs {
		p, err := readProfiledConfig([]string{dir}, profileKinds)
		if err != nil {
			return nil, err
		}
		if len(p.runs) > 0 {
			configs = append(configs, p)
		}
	}
	return configs, nil
}

func subdirectories(dir string) (paths []string) {
	entries, _ := os.ReadDir(dir) // a missing directory has none
	for _, e := range entries {
		if e.IsDir() {
			paths = append(paths, filepath.Join(dir, e.Name()))
		}
	}
	return paths
}

// readProfiledConfig reads the runs in the directories of a configuration, of which each shard has
// one. Such a directory has a subdirectory for each block, or is itself that of the only run.
func readProfiledConfig(dirs []string, kinds []profile.Kind) (p Profiled, err error) {
	for _, configDir := range dirs {
		for _, dir := range append(subdirectories(configDir), configDir) {
			if !result.IsProfiledDir(dir) {
				continue
			}
			if err := p.addRun(dir, kinds); err != nil {
				return p, err
			}
		}
	}
	return p, nil
}

func (p *Profiled) addRun(dir string, kinds []profile.Kind) error {
	record, err := result.ReadProfiled(dir)
	if err != nil {
		return err
	}
	run := profile.Run{Profiles: map[profile.Kind]*pprof.Profile{}, Operations: operationsOf(record)}
	if record.Status != result.OK || run.Operations[profile.PerAppend] == 0 {
		p.failed++
		return nil
	}
	for _, kind := range kinds {
		recorded, err := readProfile(kind.Path(dir))
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return err
		}
		if len(recorded.SampleType) != 2 {
			return fmt.Errorf("profile %s: got %d types of values, want a count and a time",
				kind.Path(dir), len(recorded.SampleType))
		}
		run.Profiles[kind] = recorded
	}
	if len(run.Profiles) == 0 {
		return nil
	}
	if p.runs == nil {
		p.Name, p.steps, p.workload = record.Config, record.Steps, workloadOfProfiled(dir, record.Config)
	}
	p.runs = append(p.runs, run)
	return nil
}

func operationsOf(r *result.Run) map[profile.Unit]int64 {
	counts := map[profile.Unit]int64{}
	for _, s := range r.Steps {
		counts[profile.PerAppend] += s.Usage.Messages
		counts[profile.PerRead] += s.Gets
		counts[profile.PerLookup] += s.Latency[result.Lookup].Count
		counts[profile.PerDeletion] += s.Latency[result.Destroy].Count
	}
	return counts
}

// workloadOfProfiled returns the workload of the profiled run in dir, or nil if it is in no result.
func workloadOfProfiled(dir, config string) *result.Workload {
	for _, up := range []string{"../../..", "../.."} {
		if s, err := result.ReadStudy(filepath.Join(dir, up)); err == nil {
			s = s.On(s.Disks[0])
			return new(s.WorkloadOf(config))
		}
	}
	return nil
}

// Has reports whether every run has a kind of profile.
func (p Profiled) Has(kind profile.Kind) bool {
	return !slices.ContainsFunc(p.runs, func(r profile.Run) bool { return r.Profiles[kind] == nil })
}

// LoadDifference says how the loads of two configurations differ, or returns "". At a lower load,
// the store's fixed costs weigh more per operation, so the difference of the profiles would show
// the loads and not the stores.
func LoadDifference(a, b Profiled) string {
	var differences []string
	if a.rates() != b.rates() {
		differences = append(differences, fmt.Sprintf("%s against %s", a.rates(), b.rates()))
	}
	if a.workload != nil && b.workload != nil {
		for _, d := range a.workload.Diff(*b.workload) {
			differences = append(differences, fmt.Sprintf("%s %s against %s", d.Fact, cmp.Or(d.A, "none"), cmp.Or(d.B, "none")))
		}
	}
	return strings.Join(differences, "; ")
}

func (p Profiled) rates() string {
	var rates []string
	for _, s := range p.steps {
		rates = result.AppendNew(rates, chart.PerSecond(s.Offered))
	}
	return strings.Join(rates, ", ") + " appends/s"
}
