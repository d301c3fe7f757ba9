package result

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
)

// ReadPart reads a result, or only the configuration or run that a path within one names; see
// [Locate]. A part is returned as a study of one configuration on one disk.
func ReadPart(path string) (*Result, error) {
	root, holds, inResult := Locate(path)
	if !inResult || IsWhole(path) {
		return Read(path)
	}
	s, err := ReadStudy(root)
	if err != nil {
		return nil, err
	}
	runs, err := readRuns(root, &s, holds)
	if err != nil {
		return nil, err
	}
	if len(runs) == 0 {
		return nil, fmt.Errorf("%s holds no recorded run", path)
	}
	s.narrowTo(runs[0])
	s.Blocks = len(runs)
	return &Result{Dirs: []string{root}, Study: s, Runs: runs}, nil
}

// narrowTo removes all but the configuration and the disk of a run.
func (s *Study) narrowTo(run *Run) {
	s.Disks = []Disk{s.Disks[s.DiskOf(run)]}
	s.Configs = slices.DeleteFunc(s.Configs, func(c Config) bool { return c.Name != run.Config })
	s.Configs[0].Technique = nil // which is a comparison with another configuration
	s.NotInEffect = slices.DeleteFunc(s.NotInEffect, func(missing Shortfall) bool {
		return len(missing.Configs) > 0 && !slices.Contains(missing.Configs, run.Config)
	})
}

// Locate finds the result that a path belongs to. The path is the result itself, the directory of a
// configuration or run in it, or a run's log. holds reports whether a run is at or below the path.
func Locate(path string) (root string, holds func(*Run) bool, ok bool) {
	root, below, found := findRoot(path)
	if !found {
		return "", nil, false
	}
	holds = func(r *Run) bool {
		logPath := []string{runsDir, cell(r.Config, r.diskKey()), strconv.Itoa(r.Block), LogFile}
		return slices.Equal(below, logPath[:len(below)])
	}
	return root, holds, leadsToLog(below)
}

// IsWhole reports whether a path is that of a result, and not of a part of one.
func IsWhole(path string) bool {
	_, below, found := findRoot(path)
	return found && len(below) <= 1 && leadsToLog(below)
}

// logDepth is the number of elements in runs/CONFIG/BLOCK/latency.hlog.
const logDepth = 4

// findRoot returns the nearest directory at or above path that has a study.json, and the elements
// of the path below that directory.
func findRoot(path string) (root string, below []string, found bool) {
	root, err := filepath.Abs(path)
	if err != nil {
		return "", nil, false
	}
	root, err = filepath.EvalSymlinks(root)
	if err != nil {
		return "", nil, false
	}
	for len(below) <= logDepth {
		if _, err := os.Stat(filepath.Join(root, StudyFile)); err == nil {
			return root, below, true
		}
		below = slices.Insert(below, 0, filepath.Base(root))
		root = filepath.Dir(root)
	}
	return "", nil, false
}

// leadsToLog reports whether the elements of a path are a prefix of runs/CONFIG/BLOCK/latency.hlog.
func leadsToLog(elements []string) bool {
	if len(elements) == logDepth && elements[logDepth-1] != LogFile {
		return false
	}
	return len(elements) == 0 || elements[0] == runsDir
}
