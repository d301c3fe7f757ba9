package report

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	pprof "github.com/google/pprof/profile"

	"commitlab/bench/explain/profile"
	"commitlab/bench/internal/textfile"
	"commitlab/bench/result"
)

// Profile reads a pprof profile from path, which is one of these:
//
//   - A pprof file, which is returned unchanged.
//   - A directory written by [SaveStalls], whose profiles are merged.
//   - The directory of a profiled run. kind selects one of its profiles. The values are scaled to
//     one million messages, and scaled is true.
//
// A profile from a directory gets a comment that labels it with name, such as "A".
func Profile(name, path string, kind profile.Kind) (p *pprof.Profile, scaled bool, err error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, false, err
	}
	if !info.IsDir() {
		p, err = readProfile(path)
		return p, false, err
	}
	_, err = os.Stat(filepath.Join(path, textfile.StallsFile))
	if isStallsDir := err == nil; isStallsDir {
		p, err = mergeStallsProfiles(name, path)
		return p, false, err
	}
	p, err = readScaledProfile(name, path, kind)
	if err != nil {
		if wrongKind := textfile.WrongKindError(path, textfile.ResultDir); wrongKind != nil {
			return nil, false, wrongKind // says what the directory is instead
		}
		return nil, false, err
	}
	return p, true, nil
}

// readScaledProfile reads the profiled runs of the only configuration at path; see [Profiled.Scaled].
func readScaledProfile(name, path string, kind profile.Kind) (*pprof.Profile, error) {
	configs, err := ReadProfiled(path)
	if err != nil {
		return nil, err
	}
	configs = slices.DeleteFunc(configs, func(p Profiled) bool { return !p.Has(kind) })
	switch len(configs) {
	case 0:
		return nil, fmt.Errorf("%s has no %s profile of a finished run; record one with: loadgen run --profile %[2]s "+
			"(go tool pprof shows the file of an unfinished run)", path, kind)
	case 1:
		return configs[0].Scaled(name, kind)
	}
	var dirs []string
	for _, p := range configs {
		dirs = append(dirs, filepath.Join(path, result.ProfilesDir, p.Name))
	}
	return nil, fmt.Errorf("%s has several %s profiles; choose from %s", path, kind, strings.Join(dirs, ", "))
}

func readProfile(path string) (*pprof.Profile, error) {
	data, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	p, err := pprof.ParseData(data)
	if err != nil {
		if wrongKind := textfile.WrongKindError(path, textfile.Profile); wrongKind != nil {
			return nil, wrongKind // says what the file is instead
		}
		return nil, fmt.Errorf("profile %s: %w", path, err)
	}
	return p, nil
}

// mergeStallsProfiles merges the profiles of all configurations in dir, and adds the label
// "config". name, such as "A", stands for dir in the comments of the merged profile.
func mergeStallsProfiles(name, dir string) (*pprof.Profile, error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	var configs []string
	var profiles []*pprof.Profile
	for _, entry := range entries {
		config, isProfile := strings.CutSuffix(entry.Name(), stallsProfileSuffix)
		if !isProfile {
			continue
		}
		p, err := readProfile(filepath.Join(dir, entry.Name()))
		if err != nil {
			return nil, err
		}
		p.SetLabel("config", []string{config})
		configs = append(configs, config)
		profiles = append(profiles, p)
	}
	if len(profiles) == 0 {
		return nil, fmt.Errorf("%s has no file *%s", dir, stallsProfileSuffix)
	}
	merged, err := pprof.Merge(profiles)
	if err != nil {
		return nil, fmt.Errorf("merge the profiles in %s: %w", dir, err)
	}
	merged.Comments = append(merged.Comments,
		fmt.Sprintf("%s: the stalls of %s", name, strings.Join(configs, " + ")),
		"Select with -top -tagfocus config=NAME, operation=NAME or cause=WORD")
	return merged, nil
}
