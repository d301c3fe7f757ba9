package result

import (
	"fmt"
	"slices"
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
