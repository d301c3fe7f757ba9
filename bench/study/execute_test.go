package study

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"commitlab/bench/pace"
	"commitlab/bench/profile"
	"commitlab/bench/result"
	"commitlab/bench/scenario"
	"commitlab/engine"
)

// smallRun is a run that takes a moment on any machine.
func smallRun(t *testing.T, rate string, duration time.Duration) Run {
	t.Helper()
	s, err := scenario.Find("append")
	if err != nil {
		t.Fatal(err)
	}
	pacer, err := pace.Parse(rate)
	if err != nil {
		t.Fatal(err)
	}
	spec, err := s.Resolve(scenario.Spec{
		MaxBytes: 8 << 20,
		Options:  engine.Options{LogSettings: engine.LogSettings{CommitLogFileBytes: 1 << 20}, MaxBodyBytes: 8 << 10},
	})
	if err != nil {
		t.Fatal(err)
	}
	return Run{Scenario: s, Spec: spec, Root: t.TempDir(), Config: "tuned", Pacer: pacer, Duration: duration, Seed: 1}
}

// execute runs r into a fresh directory and reads back what it left.
func execute(t *testing.T, ctx context.Context, r Run) (*result.Run, result.Summary) {
	t.Helper()
	out := filepath.Join(t.TempDir(), "run")
	end, err := r.Execute(ctx, func(m result.Manifest) (*result.Writer, error) { return result.CreateRun(out, m) })
	if err != nil {
		t.Fatal(err)
	}
	run, err := result.OpenRun(out)
	if err != nil {
		t.Fatal(err)
	}
	if run.Manifest.Status() != end.Status {
		t.Errorf("Execute says %s, the manifest %s", end.Status, run.Manifest.Status())
	}
	s, err := run.Summary()
	if err != nil {
		t.Fatal(err)
	}
	if left, err := os.ReadDir(r.Root); err != nil || len(left) > 0 {
		t.Errorf("left behind: %v, %v", left, err)
	}
	return run, s
}

func TestExecuteWritesWhatWasMeasured(t *testing.T) {
	run, s := execute(t, t.Context(), smallRun(t, "2000", 300*time.Millisecond))
	if s.Status != result.OK && s.Status != result.Invalid { // a busy machine is reported
		t.Fatalf("run is %s: %s", s.Status, s.Reason)
	}
	op := s.Ops["append"]
	if s.Due != 600 || s.Done != 600 || op.Count != 600 || op.Response.Count != 600 || op.Slip.Count != 600 {
		t.Errorf("due %d, done %d, counted %d, with response %d, with slip %d; want 600 of each",
			s.Due, s.Done, op.Count, op.Response.Count, op.Slip.Count)
	}
	m := run.Manifest
	if m.Durability == "" || len(m.Options) == 0 || len(m.Spec) == 0 || m.Pace != "2000" || m.Workers != 1 || m.End.Counters == nil || m.End.Load.Limits == nil {
		t.Errorf("manifest lacks a condition: %+v", m)
	}
}

func TestExecuteInAClosedLoopHasNoResponseTime(t *testing.T) {
	_, s := execute(t, t.Context(), smallRun(t, "max", 10*time.Second))
	if s.Status != result.OK || !strings.Contains(s.Reason, "byte budget used") {
		t.Errorf("run is %s: %q, want ok with the budget used", s.Status, s.Reason)
	}
	if !s.Closed || s.OfferedPerSecond != nil || s.Ops["append"].Response.P50 != nil || s.Ops["append"].Service.P50 == nil {
		t.Errorf("closed loop shows %+v; want service time only", s)
	}
}

// B-141 (PragmaticFlow/NBomber#606): interrupting a run lost all results. What was
// measured until then must be kept and marked, and the store closed.
func TestB141_InterruptKeepsWhatWasMeasured(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	r := smallRun(t, "1000", time.Minute)
	r.Observe = func(tick result.Tick) {
		if tick.To > 300*time.Millisecond {
			cancel()
		}
	}
	run, s := execute(t, ctx, r)
	if s.Status != result.Interrupted || s.Reason == "" {
		t.Errorf("run is %s: %q, want interrupted with a reason", s.Status, s.Reason)
	}
	if s.Done < 100 || s.Ops["append"].Count != int64(s.Done) || s.Due >= 60_000 {
		t.Errorf("%d of %d operations were kept and %d counted; want those of the time before the interrupt", s.Done, s.Due, s.Ops["append"].Count)
	}
	if run.Manifest.End == nil || run.Manifest.End.WindowNs >= time.Minute.Nanoseconds() {
		t.Error("the manifest's window is not that which was measured")
	}
}

func TestInterruptWhileSettingUpIsNoFailure(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	r := smallRun(t, "1000", time.Minute)
	s, err := scenario.Find("baseline_mmap")
	if err != nil {
		t.Fatal(err)
	}
	r.Scenario = s
	if _, summary := execute(t, ctx, r); summary.Status != result.Interrupted {
		t.Errorf("run is %s: %s, want interrupted", summary.Status, summary.Reason)
	}
}

// A store that cannot be opened is a failed run with a reason, not a missing
// one: a study must show it.
func TestExecuteKeepsAFailure(t *testing.T) {
	r := smallRun(t, "1000", time.Second)
	r.Spec.Workload.Topics = 1
	r.Spec.Options.MaxBodyBytes = 100 // the bodies have 1024
	_, s := execute(t, t.Context(), r)
	if s.Status != result.Failed || !strings.Contains(s.Reason, "1024") {
		t.Errorf("run is %s: %q, want failed for bodies of 1024 bytes", s.Status, s.Reason)
	}
}

// B-100 (juicedata/juicefs PR 6147): results of two machines with different huge-page
// settings were taken for a difference in the code. The setting is part of every run.
func TestB100_HugePageSettingIsRecorded(t *testing.T) {
	b, err := os.ReadFile("/sys/kernel/mm/transparent_hugepage/enabled")
	if err != nil {
		t.Skipf("this kernel does not tell its huge-page setting: %v", err)
	}
	_, after, _ := strings.Cut(string(b), "[")
	want, _, _ := strings.Cut(after, "]")
	run, _ := execute(t, t.Context(), smallRun(t, "1000", 100*time.Millisecond))
	if got := run.Manifest.Host.THP; got != want {
		t.Errorf("the run says huge pages are %q, the kernel %q", got, want)
	}
}

// B-140 (golang/go#33250): profiling makes latency spikes. A profiled run is marked, so
// that it is never compared with one that was not.
func TestB140_ProfiledRunIsMarked(t *testing.T) {
	r := smallRun(t, "1000", 200*time.Millisecond)
	r.Profiles = []profile.Kind{profile.CPU, profile.Wall}
	run, _ := execute(t, t.Context(), r)
	if got := strings.Join(run.Manifest.Profiles, ","); got != "cpu,wall" {
		t.Errorf("the manifest says profiles %q, want cpu,wall", got)
	}
	for _, kind := range []string{"cpu", "wall"} {
		if found, err := filepath.Glob(filepath.Join(run.Dir, "*."+kind+".pprof")); err != nil || len(found) != 1 {
			t.Errorf("%s profiles in the run: %v, %v; want one", kind, found, err)
		}
	}
}

func TestWarningsOfTheStoreAreKeptOnce(t *testing.T) {
	l := &warningLog{}
	for range 3 {
		l.logger().Warn("lock failed", "errno", "ENOMEM")
		l.logger().Info("opened")
	}
	l.logger().With("file", "a").Warn("populate failed")
	got := l.warnings()
	want := []string{`store: msg="lock failed" errno=ENOMEM`, `store: msg="populate failed" file=a`}
	if len(got) != 2 || got[0] != want[0] || got[1] != want[1] {
		t.Errorf("warnings are %q, want %q", got, want)
	}
}
