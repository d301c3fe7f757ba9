package report

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/google/pprof/profile"

	"commitlab/bench/compare"
	"commitlab/bench/result"
)

// profileOperations is the number of operations that the values of a scaled profile
// are the cost of. The values of a profile are whole numbers, so that the cost of one
// operation would be rounded away; of a million operations, 1 ms is 1 ns per
// operation, and 1 MB is 1 byte.
const profileOperations = 1e6

// Profile reads a profile of a run and scales its values to the cost of
// profileOperations operations, so that profiles of runs of different length and
// load can be subtracted. Its sample types keep their names and units; its comments,
// which pprof shows above every view, state the scale and the run under the given
// name, A or B.
//
// The path is the directory of a profiled run, or of the run that was repeated with
// profilers. The kind is as in the file names ("cpu", "wall", "heap", "mutex",
// "block"). The operations are those of the part of the window that the profile
// covers: profilers take a moment to start.
//
// A run without a profile of the kind is an error that states how to take one; so is
// a run that never ended, since the number of its operations is unknown.
func Profile(name, path, kind string) (*profile.Profile, error) {
	run, file, err := findProfile(path, kind)
	if err != nil {
		return nil, err
	}
	p, err := readProfile(file)
	if err != nil {
		return nil, err
	}
	m := run.Manifest
	if m.End == nil || m.End.AchievedPerSecond == nil || m.End.WindowNs <= 0 {
		return nil, fmt.Errorf("profile %s: the number of operations is unknown, because the run did not end (%s): there is no cost per operation; show the raw profile with go tool pprof %s",
			file, m.Status(), file)
	}
	// Done counts what was due in the window. The profile saw what ended in it.
	covered := time.Duration(m.End.WindowNs)
	if own := time.Duration(p.DurationNanos); own > 0 {
		covered = min(covered, own)
	}
	operations := *m.End.AchievedPerSecond * covered.Seconds()
	if operations < 1 {
		return nil, fmt.Errorf("profile %s: no operation ended while it was taken: there is no cost per operation", file)
	}
	p.Scale(profileOperations / operations)
	p.DurationNanos = 0 // pprof would print the samples as a share of it
	// Note: pprof does not show comments that begin with '#'.
	p.Comments = []string{
		"Values: cost of 1,000,000 operations; 1 ms is 1 ns per operation, 1 MB is 1 byte",
		fmt.Sprintf("%s: %s, %s, pace %s, %.0f operations in %v", name, m.Config, m.Scenario, m.Pace, operations, covered),
	}
	return p, nil
}

// findProfile finds the run that a path leads to and its profile of a kind.
func findProfile(path, kind string) (*result.Run, string, error) {
	dir, err := compare.Open(path)
	if err != nil {
		return nil, "", err
	}
	if dir.Study != nil {
		return nil, "", fmt.Errorf("result %s: it is a study, which is measured without profilers; profile one configuration by itself: loadgen run --scenario SCENARIO --config CONFIG --profile %s", path, kind)
	}
	run, err := result.OpenRun(dir.Path)
	if err != nil {
		return nil, "", err
	}
	if below := filepath.Join(run.Dir, result.ProfiledDir); len(run.Manifest.Profiles) == 0 && isFile(filepath.Join(below, result.ManifestFile)) {
		if run, err = result.OpenRun(below); err != nil {
			return nil, "", err
		}
	}
	file, err := run.Profile(kind)
	if errors.Is(err, fs.ErrNotExist) {
		err = fmt.Errorf("result %s: %w", path, notProfiled(run.Manifest, kind))
	}
	return run, file, err
}

// notProfiled states why a run has no profile of a kind and how to take one.
func notProfiled(m result.Manifest, kind string) error {
	if m.End != nil && len(m.End.Target) > 0 {
		return fmt.Errorf("no %s profile: %s was measured in a process of its own, which is not profiled", kind, m.Config)
	}
	words := m.Command
	if m.Study != "" || len(words) == 0 {
		words = []string{"loadgen", "run", "--scenario", m.Scenario, "--config", m.Config}
	}
	there := "no profiles in it"
	if len(m.Profiles) > 0 {
		there = fmt.Sprintf("no %s profile in it, only %s", kind, strings.Join(m.Profiles, ", "))
	}
	return fmt.Errorf("%s; take it with: %s --profile %s", there, Quote(words), kind)
}

func readProfile(path string) (*profile.Profile, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, fmt.Errorf("profile: %w", err)
	}
	defer f.Close() // it was only read
	p, err := profile.Parse(f)
	if err != nil {
		return nil, fmt.Errorf("profile %s: %w", path, err)
	}
	return p, nil
}

func isFile(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular()
}
