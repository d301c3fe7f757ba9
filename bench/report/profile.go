package report

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	pprof "github.com/google/pprof/profile"

	"commitlab/bench/explain/profile"
	"commitlab/bench/internal/human"
	"commitlab/bench/result"
)

// profileMessages is the number of messages that a profile is scaled to. Profile values are
// integers, so the cost of a single message would be lost to rounding.
const profileMessages = 1e6

// minSamples is the number of samples that a useful profile needs. A function that takes 5 % of the
// time then has 25 samples, with a standard error of 5.
const minSamples = 500

// readScaledProfile reads a profile and scales it to the cost of one million messages, so that the
// profiles of runs with different lengths and loads can be subtracted. It also sets the comments
// that pprof shows above every view: the scale, a description of the run under the given name (such
// as "A"), and a warning if there are too few samples.
//
// The path is the directory of a profiled run, or that of a result with only one such run.
func readScaledProfile(name, path string, kind profile.Kind) (*pprof.Profile, error) {
	dir, err := findProfile(path, kind)
	if err != nil {
		return nil, err
	}
	file := kind.Path(dir)
	p, err := readProfile(file)
	if err != nil {
		return nil, err
	}
	const alternative = "go tool pprof shows the raw profile"
	run, err := result.ReadProfiled(dir)
	if err != nil {
		return nil, fmt.Errorf("profile %s: the number of messages is unknown: %w; %s", file, err, alternative)
	}
	var messages int64
	for _, s := range run.Steps {
		messages += s.Usage.Messages
	}
	if messages <= 0 {
		return nil, fmt.Errorf("profile %s: the run stored no message; %s", file, alternative)
	}
	samples := sampleCount(p, kind) // before the values and the duration change
	p.Scale(profileMessages / float64(messages))
	p.DurationNanos = 0 // otherwise pprof prints the samples as a share of the duration
	p.Comments = []string{
		"Values are per 1,000,000 messages: 1 s means 1 µs per message",
		fmt.Sprintf("%s: %s, %d messages in %s", name, run.Config, messages, human.Count(len(run.Steps), "step")),
	}
	if samples < minSamples {
		const warning = "warning: %s has only %d of the %d samples that it needs; use a longer --duration"
		p.Comments = append(p.Comments, fmt.Sprintf(warning, name, samples, minSamples))
	}
	return p, nil
}

// sampleCount returns how often the profiler has fired. The wall profiler records every goroutine
// each time, so its count is derived from the duration instead of the samples.
func sampleCount(p *pprof.Profile, kind profile.Kind) (n int64) {
	if kind == profile.Wall && p.Period > 0 {
		return p.DurationNanos / p.Period
	}
	for _, s := range p.Sample {
		n += s.Value[0] // the first value is the count
	}
	return n
}

// findProfile returns the only directory at or below path that has a profile of the given kind.
func findProfile(path string, kind profile.Kind) (string, error) {
	candidates := []string{path}
	entries, _ := os.ReadDir(filepath.Join(path, result.ProfilesDir)) // missing unless path is a result
	for _, e := range entries {
		candidates = append(candidates, filepath.Join(path, result.ProfilesDir, e.Name()))
	}
	var dirs []string
	for _, dir := range candidates {
		if _, err := os.Stat(kind.Path(dir)); err == nil {
			dirs = append(dirs, dir)
		}
	}
	switch len(dirs) {
	case 0:
		return "", fmt.Errorf("%s has no %s profile; record one with: loadgen run --profile %[2]s", path, kind)
	case 1:
		return dirs[0], nil
	}
	return "", fmt.Errorf("%s has several %s profiles; choose from %s", path, kind, strings.Join(dirs, ", "))
}
