package compare

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"commitlab/bench/result"
	"commitlab/bench/result/hist"
)

// copiedLogs returns a directory with the logs of some finished runs, and of one that was killed.
func copiedLogs(t *testing.T, finished int) string {
	t.Helper()
	load := result.Load{Duration: time.Second, Offered: 5000}
	dir, err := result.Create(t.TempDir(), result.Study{
		Name: "study", Blocks: 1, Configs: []result.Config{{Name: "a"}},
		Disks: []result.Disk{{Steps: []result.Load{load}}},
	})
	if err != nil {
		t.Fatal(err)
	}
	defer dir.Close()
	var values hist.Dist
	values.Record(1000, 5000)
	intervals := []result.Interval{{Metric: result.Append, End: time.Second, Values: &values}}
	copies := t.TempDir()
	for i := range finished + 1 {
		recording, err := dir.Record("a", "", 1)
		if err != nil {
			t.Fatal(err)
		}
		run := &result.Run{Config: "a", Block: 1}
		err = recording.Add(run, result.Period{End: time.Second, Intervals: intervals})
		if i < finished {
			run.Steps = []result.Step{{Load: load, Achieved: load.Offered, MetObjective: true}}
			err = errors.Join(err, recording.Finish(run))
		}
		path := filepath.Join(dir.RunDir("a", "", 1), result.LogFile)
		err = errors.Join(err, recording.Close(), os.Rename(path, filepath.Join(copies, fmt.Sprint(i, ".hlog"))))
		if err != nil {
			t.Fatal(err)
		}
	}
	return copies
}

func TestCompare_LeavesOutTheLogOfAPartialRun(t *testing.T) {
	logs := copiedLogs(t, MinRuns)
	for _, tag := range []string{"step1.append", ""} {
		source := Source{Path: logs, Tag: tag}
		s, err := Compare(source, source)
		if err != nil {
			t.Fatal(err)
		}
		if got := s.Comparisons[0].Sides[0].RunCount; got != MinRuns {
			t.Errorf("tag %q: compared %d runs, want the %d finished ones", tag, got, MinRuns)
		}
		err = Gate{Percent: 50}.CheckSources(s).Err()
		if !errors.Is(err, ErrUndecided) {
			t.Errorf("tag %q: the gate returned %v, want %v", tag, err, ErrUndecided)
		}
	}
}
