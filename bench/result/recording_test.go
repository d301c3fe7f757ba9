package result

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"
	"time"
)

// record writes two periods of a run. At the end of the second, an append has waited for a minute.
func record(t *testing.T, d *Dir) (*Recording, *Run) {
	t.Helper()
	w, err := d.Record("a", "", 1)
	must(t, err)
	t.Cleanup(func() { must(t, w.Close()) })
	run := &Run{Config: "a", Block: 1}
	must(t, w.Add(run, Period{
		End: time.Second, Messages: 20, Intervals: testRun("a", 1).Intervals[:1],
		Samples: []Sample{{ReadBytes: 1}}, Rolls: []time.Duration{1}, Deletions: []time.Duration{2},
	}))
	waiting := map[Metric]time.Duration{Append: time.Minute}
	must(t, w.Add(run, Period{Start: time.Second, End: 2 * time.Second, OldestWait: waiting}))
	return w, run
}

func TestRead_ShowsAStoppedRunAsPartialAndResumeRepeatsIt(t *testing.T) {
	for _, killed := range []bool{true, false} {
		d := create(t, testStudy())
		w, run := record(t, d)
		if !killed {
			run.Status = Interrupted
			must(t, w.Finish(run))
		}
		r, err := Read(d.Path())
		must(t, err)
		if len(r.PartialRuns()) != 1 || r.Runs[0].Valid() {
			t.Fatalf("killed is %t: want one partial run, got %+v", killed, r.Runs)
		}
		if step := r.Runs[0].Steps[0]; step.Achieved != 10 || step.Latency[Append].Max != time.Minute {
			t.Errorf("killed is %t: want 10/s and the unanswered append, got %+v", killed, step)
		}
		must(t, d.Close())
		d, r, err = Resume(d.Path())
		must(t, err)
		must(t, d.Close())
		if len(r.Runs) != 0 {
			t.Errorf("killed is %t: the run would not be repeated", killed)
		}
	}
}

func TestRead_AcceptsAnUnfinishedLogThatEndsAnywhere(t *testing.T) {
	d := create(t, testStudy())
	w, _ := record(t, d)
	for size := int64(w.bytesWritten); size >= 0; size -= 13 {
		must(t, w.log.Truncate(size))
		if _, err := Read(d.Path()); err != nil {
			t.Fatalf("%d bytes: %v", size, err)
		}
	}
}

func TestRead_ReturnsThePeriodsOfAFinishedRun(t *testing.T) {
	d := create(t, testStudy())
	w, run := record(t, d)
	run.Status, run.Steps = OK, []Step{{Achieved: 10}}
	must(t, w.Finish(run))
	r, err := Read(d.Path())
	must(t, err)
	got := r.Runs[0]
	if len(got.Intervals) != 1 || len(got.Samples) != 1 || len(got.Rolls) != 1 || len(got.Deletions) != 1 {
		t.Errorf("want one interval, sample, roll and deletion, got %+v", got)
	}
	log, err := os.ReadFile(filepath.Join(w.dir, LogFile))
	must(t, err)
	header, err := ScanLog(bytes.NewReader(log), 1, func(LogLine) error { return nil })
	must(t, err)
	if steps := header.Steps; len(steps) != 1 || steps[0].Achieved != 10 {
		t.Errorf("the log alone has the steps %+v", steps)
	}
}
