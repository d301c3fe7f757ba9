package compare

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"commitlab/bench/result"
)

// saved writes a result and returns its directory.
func saved(t *testing.T, r *result.Result) string {
	t.Helper()
	r.Study.Name = cmp.Or(r.Study.Name, "test")
	dir, err := result.Create(t.TempDir(), r.Study)
	if err != nil {
		t.Fatal(err)
	}
	defer dir.Close()
	for _, run := range r.Runs {
		if err := dir.Save(run); err != nil {
			t.Fatal(err)
		}
	}
	return dir.Path()
}

func TestCompare_PairsOnlyTheRunsOfOneStudy(t *testing.T) {
	fast, slow := []result.Step{step(100, 1, 2*ms)}, []result.Step{step(100, 1, 8*ms)}
	changed := repeated(6, slow, slow)
	changed.Study.Workload.Definition = []byte(`{"size": "8KiB"}`)
	changed.Study.Machine.Kernel = "6.1"
	changed.Study.Pressure = "cpu-hog=1"
	yesterday, today := saved(t, repeated(6, fast, slow)), saved(t, changed)

	s := loadLogs(t, Source{Path: yesterday}, Source{Path: today})
	if c := s.Comparisons; len(c) != 2 || c[0].Paired ||
		c[0].Row(result.Append).Cells[1].Verdict != Worse || c[1].Row(result.Append).Cells[1].Verdict != Same {
		t.Errorf("got %+v, want unpaired verdicts on a and b", c)
	}
	for _, want := range []string{"8KiB", "6.1", "cpu-hog=1"} {
		if !strings.Contains(fmt.Sprint(s.Differences), want) {
			t.Errorf("the differences %q do not have %s", s.Differences, want)
		}
	}

	s = loadLogs(t, Source{Path: yesterday + "/runs/b"}, Source{Path: yesterday + "/runs/a/"})
	remarks := len(s.Differences) + len(s.Notes)
	c := s.Comparisons
	if len(c) != 1 || !c[0].Paired || c[0].Row(result.Append).Cells[1].Verdict != Better || remarks > 0 {
		t.Errorf("got %+v, want one paired comparison and no remarks", s)
	}
}

func TestCompare_PairsOnlyEqualLoads(t *testing.T) {
	// sources returns a result with the steps, and a copy of one of its logs.
	sources := func(steps ...result.Step) [2]Source {
		dir, log := saved(t, repeated(1, steps, steps)), filepath.Join(t.TempDir(), "copy.hlog")
		if err := os.Link(filepath.Join(dir, "runs", "a", "1", result.LogFile), log); err != nil {
			t.Fatal(err)
		}
		return [2]Source{{Path: dir}, {Path: log}}
	}
	a := sources(good(100), good(200), bad(400))
	b := sources(step(200, 1, 5*ms), good(400))
	other := sources(good(150), good(300))
	for kind := range a {
		c := loadLogs(t, a[kind], b[kind]).Comparisons[0]
		put := c.Row(result.Append).Cells[1]
		if c.Load.Offered != 200 || c.Row(result.Destroy).Cells == nil || put.Value.Round(ms) != 5*ms {
			t.Errorf("%s: got %+v at %v/s, want the highest load that both sustained",
				a[kind].Path, put, c.Load.Offered)
		}
		if _, err := Compare(a[kind], other[kind]); !errors.Is(err, ErrNothing) {
			t.Errorf("%s: without an equal load, got the error %v", a[kind].Path, err)
		}
	}
}

func TestCompare_WarnsIfMemoryWasLimitedByDifferentMethods(t *testing.T) {
	limited := func(byEviction bool) Source {
		r := repeated(1, []result.Step{good(100)}, []result.Step{good(100)})
		for _, run := range r.Runs {
			run.MemoryLimitBytes, run.LimitedByEviction = 1<<30, byEviction
		}
		return Source{Path: saved(t, r)}
	}
	for byEviction, want := range map[bool]int{true: 0, false: 1} {
		if got := loadLogs(t, limited(true), limited(byEviction)).Differences; len(got) != want {
			t.Errorf("got the differences %q, want %d", got, want)
		}
	}
}

func TestCompare_WarnsIfTheSchedulesDiffer(t *testing.T) {
	scheduled := func(schedule string) Source {
		r := repeated(1, []result.Step{good(100)}, []result.Step{good(100)})
		r.Study.Schedule = schedule
		return Source{Path: saved(t, r)}
	}
	for schedule, want := range map[string]int{result.RandomSchedule: 0, "": 1} {
		if got := loadLogs(t, scheduled(schedule), scheduled(result.RandomSchedule)).Differences; len(got) != want {
			t.Errorf("got the differences %q, want %d", got, want)
		}
	}
}

func TestCompare_GivesNoVerdictIfTheMachinesSpeedDiffered(t *testing.T) {
	measured := func(p99, generatorCPU time.Duration, workload string) Source {
		steps := []result.Step{step(100, 1, p99)}
		steps[0].Usage.Messages, steps[0].Usage.GeneratorCPU = 1000, generatorCPU
		r := repeated(MinRuns, steps, steps)
		r.Study.Workload.Definition = []byte(workload)
		return Source{Path: saved(t, r)}
	}
	baseline := measured(2*ms, 40*ms, "{}")
	for name, c := range map[string]struct {
		other   Source
		verdict Verdict
		gate    error
	}{
		"a slower store":   {measured(4*ms, 44*ms, "{}"), Worse, ErrWorse},
		"a slower machine": {measured(4*ms, 55*ms, "{}"), UnequalSpeed, ErrUndecided},
		"a faster machine": {measured(2*ms, 30*ms, "{}"), UnequalSpeed, ErrUndecided},
		"a stalled store":  {measured(time.Second, 20*ms, "{}"), Worse, ErrWorse},
		"larger messages":  {measured(4*ms, 55*ms, `{"size": "8KiB"}`), Worse, ErrWorse},
	} {
		s := loadLogs(t, baseline, c.other)
		verdict, err := s.Comparisons[0].Row(result.Append).Cells[1].Verdict, Gate{50}.CheckSources(s).Err()
		if verdict != c.verdict || !errors.Is(err, c.gate) {
			t.Errorf("%s: got %q and %v, want %q and %v", name, verdict, err, c.verdict, c.gate)
		}
	}
}
