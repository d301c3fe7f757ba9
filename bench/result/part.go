package result

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
)

// ReadPart reads the runs at or below a path. The path may be a whole result, or a part such as
// RESULT/runs/CONFIG or RESULT/runs/CONFIG/BLOCK; see [Locate]. A part is returned as a study of
// one configuration on one disk.
func ReadPart(path string) (*Result, error) {
	root, containsRun, inResult := Locate(path)
	if !inResult || IsWhole(path) {
		return Read(path)
	}
	study, err := ReadStudy(root)
	if err != nil {
		return nil, err
	}
	runs, err := readRuns(root, &study, containsRun)
	if err != nil {
		return nil, err
	}
	if len(runs) == 0 {
		return nil, fmt.Errorf("%s holds no recorded run", path)
	}
	study.narrowTo(runs[0]) // all runs of a part share their configuration and disk
	study.Blocks = len(runs)
	return &Result{Dirs: []string{root}, Study: study, Runs: runs}, nil
}

// narrowTo reduces s to the disk and the configuration of run. It also drops the entries of
// s.NotInEffect that concern only other configurations.
func (s *Study) narrowTo(run *Run) {
	s.Disks = []Disk{s.Disks[s.DiskIndex(run)]}
	s.Configs = slices.DeleteFunc(s.Configs, func(c Config) bool { return c.Name != run.Config })
	s.NotInEffect = slices.DeleteFunc(s.NotInEffect, func(missing Shortfall) bool {
		concernsAll := len(missing.Configs) == 0
		return !concernsAll && !slices.Contains(missing.Configs, run.Config)
	})
}

// Locate finds the result directory, root, that a path belongs to. ok is true if the path is
// ROOT/runs/CONFIG/BLOCK/latency.hlog, or one of its parent directories up to ROOT.
//
// containsRun reports whether a run is stored at or below the path. For example, with the path
// ROOT/runs/plain, it accepts all blocks in that directory.
func Locate(path string) (root string, containsRun func(*Run) bool, ok bool) {
	root, subpath, found := findRoot(path)
	if !found {
		return "", nil, false
	}
	containsRun = func(r *Run) bool {
		logPath := []string{runsDir, configDirName(r.Config, r.DiskKey()), strconv.Itoa(r.Block), LogFile}
		return slices.Equal(subpath, logPath[:len(subpath)]) // subpath is a prefix of logPath
	}
	return root, containsRun, isLogPathPrefix(subpath)
}

// IsWhole reports whether a path selects all runs of a result: it is the result directory itself,
// or its subdirectory "runs".
func IsWhole(path string) bool {
	_, subpath, found := findRoot(path)
	return found && len(subpath) <= 1 && isLogPathPrefix(subpath)
}

// logDepth is the number of elements in runs/CONFIG/BLOCK/latency.hlog.
const logDepth = 4

// findRoot returns the nearest directory at or above path that has a study.json, and the elements
// of the path below that directory. found is false if the path cannot be resolved, or if there is
// no such directory within logDepth levels.
func findRoot(path string) (root string, subpath []string, found bool) {
	root, err := filepath.Abs(path)
	if err != nil {
		return "", nil, false
	}
	root, err = filepath.EvalSymlinks(root)
	if err != nil {
		return "", nil, false
	}
	for len(subpath) <= logDepth {
		if _, err := os.Stat(filepath.Join(root, StudyFile)); err == nil {
			return root, subpath, true
		}
		subpath = slices.Insert(subpath, 0, filepath.Base(root))
		root = filepath.Dir(root)
	}
	return "", nil, false
}

// isLogPathPrefix reports whether the elements of a path are a prefix of
// runs/CONFIG/BLOCK/latency.hlog.
func isLogPathPrefix(elements []string) bool {
	if len(elements) == logDepth && elements[logDepth-1] != LogFile {
		return false
	}
	return len(elements) == 0 || elements[0] == runsDir
}
