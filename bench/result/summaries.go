package result

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
)

// summariesFile takes the place of the directory runs in a published result. Each line is the
// summarizedRun of one run.
const summariesFile = "runs.jsonl"

// A summarizedRun is a run without the data that grows with its duration.
type summarizedRun struct {
	Run
	// Histograms has one line of an interval log for each step and metric. Their times are all 0.
	// It may be left out, since the tables do not need it.
	Histograms string `json:"histograms,omitempty"`
}

// WriteSummaries writes runs in the format of runs.jsonl. It keeps one merged histogram for each
// step and metric, and drops what changes over time. It does not modify the runs.
func WriteSummaries(w io.Writer, runs []*Run) error {
	for _, run := range runs {
		summary := summarizedRun{Run: *run}
		summary.Steps = slices.Clone(run.Steps)
		var merged []Interval
		for step := range run.Steps {
			summary.Steps[step].Backlog = nil
			for _, m := range Metrics {
				merged = append(merged, Interval{Step: step, Metric: m, Values: run.MergedDist(step, m)})
			}
		}
		summary.Histograms = string(new(intervalEncoder).encode(merged))
		if err := json.NewEncoder(w).Encode(summary); err != nil {
			return err
		}
	}
	return nil
}

// parseSummary parses one line of the summariesFile.
func parseSummary(line []byte) (*Run, error) {
	var summary summarizedRun
	if err := json.Unmarshal(line, &summary); err != nil {
		return nil, fmt.Errorf("want one run as JSON: %w", err)
	}
	intervals, err := decodeLog([]byte(summary.Histograms))
	if err != nil {
		return nil, fmt.Errorf("histograms: %w", err)
	}
	summary.Intervals = intervals
	summary.LogMissing = len(intervals) == 0 && len(summary.Steps) > 0
	return &summary.Run, nil
}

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
	run, err := parseSummary(line)
	if err != nil {
		return runs, err
	}
	name := configDirName(run.Config, run.DiskKey())
	var onDisk Study
	if i := s.DiskIndex(run); i >= 0 {
		onDisk = s.On(s.Disks[i])
	}
	if onDisk.ConfigIndex(run.Config) < 0 {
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
