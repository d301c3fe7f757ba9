package result

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
)

// summariesFile takes the place of the directory runs in a large published result. Each line is the
// run.json of one run. scripts/references.sh writes it.
const summariesFile = "runs.jsonl"

func hasSummaries(dir string) bool { return exists(filepath.Join(dir, summariesFile)) }

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}

// readSummaries returns the runs in the summariesFile of a result, by disk and configuration.
func readSummaries(dir string, s *Study) (runs []*Run, err error) {
	if exists(filepath.Join(dir, runsDir)) {
		return nil, fmt.Errorf("%s has both %s and the directory %s; remove one of them", dir, summariesFile, runsDir)
	}
	path := filepath.Join(dir, summariesFile)
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	for line := range bytes.Lines(text) {
		lineNumber := len(runs) + 1 // each line adds one run
		runs, err = s.insertSummary(runs, line)
		if err != nil {
			return nil, fmt.Errorf("read %s: line %d: %w", path, lineNumber, err)
		}
	}
	return runs, nil
}

// insertSummary parses one line of the summariesFile, and inserts its run into runs, which is
// sorted by compareRuns. After an error, runs is returned unchanged.
func (s *Study) insertSummary(runs []*Run, line []byte) ([]*Run, error) {
	run := &Run{LogMissing: true}
	if err := json.Unmarshal(line, run); err != nil {
		return runs, fmt.Errorf("want one run as JSON: %w", err)
	}
	name := configDirName(run.Config, run.diskKey())
	if s.ConfigIndex(run.Config) < 0 || s.DiskIndex(run) < 0 {
		return runs, fmt.Errorf("got a run of %q, which is not in %s", name, StudyFile)
	}
	i, isDuplicate := slices.BinarySearchFunc(runs, run, s.compareRuns)
	if isDuplicate {
		return runs, fmt.Errorf("block %d of %q appears twice", run.Block, name)
	}
	return slices.Insert(runs, i, run), nil
}

// compareRuns orders runs by disk, configuration and block.
func (s *Study) compareRuns(a, b *Run) int {
	return cmp.Or(
		cmp.Compare(s.DiskIndex(a), s.DiskIndex(b)),
		cmp.Compare(s.ConfigIndex(a.Config), s.ConfigIndex(b.Config)),
		cmp.Compare(a.Block, b.Block),
	)
}
