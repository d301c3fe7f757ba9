package generator

import (
	"context"
	"flag"
	"os"
	"slices"
	"testing"
	"time"

	"commitlab/bench/machine"
	"commitlab/bench/result"
	"commitlab/bench/target"
	"commitlab/bench/target/targettest"
	"commitlab/bench/workload"
)

func TestMain(m *testing.M) {
	targettest.Main()
	// The tests mostly wait for timers, so several can share a CPU.
	if err := flag.Set("test.parallel", "4"); err != nil {
		panic(err)
	}
	os.Exit(m.Run())
}

// lenient is an objective that a test store meets on a busy machine.
var lenient = result.Objective{PutP99: time.Minute, EndToEndP99: time.Minute}

// tinyPlan returns a plan with every kind of actor, and a log that is replaced within a step.
func tinyPlan(t testing.TB, store targettest.Store, change func(*workload.Spec), rates ...float64) Plan {
	t.Helper()
	spec := workload.Spec{
		Topics: 2, QueuesPerTopic: 2, Tags: 4, LookupRate: 200,
		LogSize: 256 << 10, FileSize: 64 << 10, CatchUpRate: 500 << 10,
		Groups: []workload.Group{
			{Name: "tailing"},
			{Name: "filtered", Tags: 1},
			{Name: "lagging", Topics: 1, Lag: workload.Lag{Oldest: true}},
		},
	}
	if change != nil {
		change(&spec)
	}
	spec, err := spec.Resolve()
	if err != nil {
		t.Fatal(err)
	}
	plan := Plan{Workload: spec, Program: store.Program(), Dir: t.TempDir(), Objective: lenient}
	for _, rate := range rates {
		load := result.Load{Duration: 200 * time.Millisecond, Offered: rate, CatchUpOffered: float64(spec.CatchUpRate)}
		plan.Steps = append(plan.Steps, load)
	}
	return plan
}

func mustRun(t testing.TB, plan Plan) *result.Run {
	t.Helper()
	run := Run(t.Context(), plan)
	if run.Status != result.OK {
		t.Fatalf("%s: %s", run.Status, run.Error)
	}
	return run
}

func TestRun_MeasuresReadingAtFullSpeed(t *testing.T) {
	t.Parallel()
	step := mustRun(t, tinyPlan(t, targettest.Store{}, func(s *workload.Spec) { s.CatchUpRate = result.MaxCatchUp }, 100)).Steps[0]
	reads := step.Latency[result.ReadService].Count
	if reads == 0 || reads != step.Latency[result.ReadResponse].Count || step.LookupsOffered != 200 {
		t.Errorf("got %+v", step)
	}
	if r := step.Reading; r.Messages == 0 || r.Service <= 0 || r.Response < r.Service {
		t.Errorf("got the totals %+v", r)
	}
	if slices.Contains(step.MissedCriteria, result.CatchUpRate) {
		t.Errorf("the step missed the catch-up rate with %g bytes/s", step.CatchUpAchieved)
	}
}

func TestStep_CountsTheAnsweredReads(t *testing.T) {
	t.Parallel()
	plan := tinyPlan(t, targettest.Store{}, nil, 100)
	s, err := Start(t.Context(), plan)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close(t.Context(), nil)
	before := s.readTotals()
	step, err := s.Step(t.Context(), plan.Steps[0])
	if err != nil {
		t.Fatal(err)
	}
	// A busy machine may answer every read after the end of the step, so measure up to the last answer.
	var drained result.Step
	s.measure(&drained, before, s.readTotals(), step.Duration)
	if drained.Gets == 0 || drained.Gets < step.Gets || drained.FailedGets != 0 {
		t.Errorf("got %d reads, %d of them during the step and %d failed; want some, and no failure",
			drained.Gets, step.Gets, drained.FailedGets)
	}
}

// Other tools add the times in a latency log to its start time, to match them with other logs.
func TestRun_StartsItsClockAfterTheWarmUp(t *testing.T) {
	t.Parallel()
	plan := tinyPlan(t, targettest.Store{}, nil, 100)
	var ready time.Time
	plan.Ready = func(int) { ready = time.Now() }
	// The tolerance is for the wall clock, and is less than the warm-up.
	if run := mustRun(t, plan); run.Started.Before(ready.Add(-plan.Steps[0].Duration / 10)) {
		t.Errorf("started at %v, but the warm-up ended at %v", run.Started, ready)
	}
}

func TestRun_RecordsEveryOperationThatIsDue(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(*workload.Spec){
		"single puts":  func(*workload.Spec) {},
		"batches":      func(s *workload.Spec) { s.BatchSize = 4 },
		"many workers": func(s *workload.Spec) { s.Sync = true },
		"delayed":      func(s *workload.Spec) { s.DelayedShare = 0.2 },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			plan := tinyPlan(t, targettest.Store{}, change, 4000, 4000)
			plan.Pressure = machine.Pressure{HeldReaders: 2, HoldFor: 30 * time.Millisecond}
			run := mustRun(t, plan)
			if len(run.Steps) != 2 {
				t.Fatalf("got %d steps, want 2", len(run.Steps))
			}
			for i, step := range run.Steps {
				count := func(m result.Metric) int64 { return step.Latency[m].Count }
				puts := int64(800 / plan.Workload.BatchSize)
				appendParts := count(result.AppendDeleting) + count(result.AppendOther)
				allPuts := count(result.Append) == puts && count(result.Lateness) == puts && appendParts == puts
				if !allPuts || count(result.Lookup) != 40 {
					t.Errorf("step %d: want %d puts and 40 lookups, got %+v", i, puts, step.Latency)
				}
				noDelays := plan.Workload.DelayedShare == 0
				if noDelays && (count(result.Dispatch) != puts || count(result.EndToEnd) <= 800) {
					t.Errorf("step %d: want %d dispatched puts, and 800 messages for one tailing group and some for the other; got %+v",
						i, puts, step.Latency)
				}
				var inIntervals int64
				for _, interval := range run.Intervals {
					if interval.Step == i && interval.Metric == result.Append {
						inIntervals += interval.Values.Count()
					}
				}
				if inIntervals != puts || count(result.Destroy) == 0 {
					t.Errorf("step %d: the intervals have %d of %d puts, and %d files were destroyed",
						i, inIntervals, puts, count(result.Destroy))
				}
			}
		})
	}
}

func TestRun_EndsWithTheStatusOfAFault(t *testing.T) {
	if testing.Short() {
		t.Skip("too slow for -short")
	}
	t.Parallel()
	for fault, want := range map[string]result.Status{
		targettest.Crash: result.Crashed, targettest.Hang: result.Hung, targettest.Nonsense: result.Invalid,
		targettest.Lose: result.Invalid, targettest.Change: result.Invalid, targettest.Swap: result.Invalid,
		targettest.Overshoot: result.Invalid,
		targettest.Repeat:    result.Invalid,
		targettest.Unindex:   result.Invalid,
		targettest.Balloon:   result.OutOfMemory,
	} {
		t.Run(fault, func(t *testing.T) {
			t.Parallel()
			// The log is so long that no faulty message is deleted before a consumer gets to it.
			store := targettest.Store{Fault: fault, FaultAt: 150}
			if fault == targettest.Unindex {
				// In the warm-up, because a slow store may answer all lookups before a later put.
				store.FaultAt = 1
			}
			plan := tinyPlan(t, store, func(s *workload.Spec) { s.LogSize = 2 << 20 }, 1000)
			if fault == targettest.Hang {
				plan.Timeout = 3 * time.Second
			}
			if fault == targettest.Balloon {
				if err := machine.CanLimitMemory(); err != nil {
					t.Skipf("needs a memory cgroup: %v", err)
				}
				plan.MemoryLimit = 96 << 20
			}
			run := Run(t.Context(), plan)
			if run.Status != want || run.Error == "" {
				t.Errorf("got status %s (%s), want %s", run.Status, run.Error, want)
			}
			wantFailedStep := want == result.Hung || want == result.OutOfMemory
			if wantFailedStep && (len(run.Steps) != 1 || run.Steps[0].MetObjective) {
				t.Errorf("want one failed step, got %+v", run.Steps)
			}
			t.Log(run.Error)
		})
	}
}

func TestRun_ReportsAStoreThatCannotStart(t *testing.T) {
	t.Parallel()
	refusing := targettest.Store{}.Program()
	refusing.Settings = map[string]string{"unknown": "1"}
	for want, program := range map[result.Status]target.Program{
		result.Unavailable: {Command: []string{"/no/such/program"}},
		result.Invalid:     {Command: []string{"sh", "-c", "echo usage: store DIR; read line"}},
		result.Crashed:     refusing,
	} {
		plan := tinyPlan(t, targettest.Store{}, nil, 1000)
		plan.Program = program
		if run := Run(t.Context(), plan); run.Status != want || len(run.Steps) > 0 {
			t.Errorf("got status %s (%s) and %d steps, want %s", run.Status, run.Error, len(run.Steps), want)
		}
	}
}

func TestRun_FailsAStepWithARejectedPut(t *testing.T) {
	t.Parallel()
	step := mustRun(t, tinyPlan(t, targettest.Store{Fault: targettest.Reject, FaultAt: 150}, nil, 1000)).Steps[0]
	if step.FailedPuts != 1 || !slices.Contains(step.MissedCriteria, result.NoFailedPut) {
		t.Errorf("got %d failed puts and the missed conditions %q", step.FailedPuts, step.MissedCriteria)
	}
}

// A closed loop would see one slow put. Here every put that was due during the stall is slow.
func TestRun_ShowsAStallInThePercentiles(t *testing.T) {
	if testing.Short() {
		t.Skip("too slow for -short")
	}
	t.Parallel()
	const stall = 100 * time.Millisecond
	plan := tinyPlan(t, targettest.Store{Stall: stall, StallEvery: 5 * stall}, nil, 2000)
	plan.Steps[0].Duration = time.Second
	latency := mustRun(t, plan).Steps[0].Latency
	response, service := latency[result.Append].P99, latency[result.AppendService].P99
	if response < stall*8/10 || service > response/2 {
		t.Errorf("got a p99 of %v (response) and %v (service), want the stall of %v only in the first",
			response, service, stall)
	}
}

func TestRun_FailsTheObjectiveWithASlowDispatcher(t *testing.T) {
	if testing.Short() {
		t.Skip("too slow for -short")
	}
	t.Parallel()
	plan := tinyPlan(t, targettest.Store{DispatchPerSecond: 500}, nil, 2000)
	plan.Objective.EndToEndP99 = result.DefaultObjective.EndToEndP99
	step := mustRun(t, plan).Steps[0]
	if !slices.Contains(step.MissedCriteria, result.EndToEndLatency) ||
		slices.Contains(step.MissedCriteria, result.PutLatency) {
		t.Errorf("missed %q, want the end-to-end latency and not the put latency", step.MissedCriteria)
	}
}

func TestRun_StopsALadderAtOverload(t *testing.T) {
	if testing.Short() {
		t.Skip("too slow for -short")
	}
	t.Parallel()
	plan := tinyPlan(t, targettest.Store{PutsPerSecond: 1000}, nil, 500, 3000, 4000, 5000)
	plan.Objective = result.DefaultObjective
	run := mustRun(t, plan)
	if len(run.Steps) > 2 || run.Steps[len(run.Steps)-1].MetObjective {
		t.Errorf("want the run to end with a failure at 3,000/s at the latest, got %+v", run.Steps)
	}
}

func TestRun_RecordsThePutsThatAnOverloadedStoreNeverGot(t *testing.T) {
	if testing.Short() {
		t.Skip("too slow for -short")
	}
	t.Parallel()
	plan := tinyPlan(t, targettest.Store{PutsPerSecond: 2000}, func(s *workload.Spec) {
		s.BodySizes, _ = workload.ParseSizes("8KiB")
		s.LogSize, s.FileSize = 4<<20, 1<<20
	}, 20_000)
	step := mustRun(t, plan).Steps[0]
	if step.Unfinished == 0 || step.Latency[result.Append].Count != 4000 || step.MetObjective {
		t.Errorf("want 4,000 puts, some of them unfinished, got %+v", step)
	}
}

func TestRun_KeepsTheFinishedStepsWhenInterrupted(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithCancel(t.Context())
	plan := tinyPlan(t, targettest.Store{}, nil, 1000, 1000)
	steps := 0
	plan.Ready = func(int) { steps = -2 }
	plan.Progress = func(string) {
		steps++
		if steps == 0 {
			cancel()
		}
	}
	if run := Run(ctx, plan); run.Status != result.Interrupted || len(run.Steps) != 1 {
		t.Errorf("got status %s and %d steps, want an interruption after one", run.Status, len(run.Steps))
	}
}

// The test store keeps nothing on disk, so it loses everything when it is killed.
func TestReadAll_DetectsMessagesLostInAKill(t *testing.T) {
	t.Parallel()
	plan := tinyPlan(t, targettest.Store{}, nil, 1000)
	s, err := Start(t.Context(), plan)
	if err != nil {
		t.Fatal(err)
	}
	if n, err := s.ReadAll(t.Context()); err != nil || n == 0 {
		t.Errorf("before the kill: read %d messages, error %v", n, err)
	}
	_, err = s.StepAndKill(t.Context(), plan.Steps[0])
	if err == nil {
		_, err = s.Reopen(t.Context())
	}
	if err == nil {
		_, err = s.ReadAll(t.Context())
	}
	if run := s.Close(t.Context(), err); run.Status != result.Invalid {
		t.Errorf("got status %s (%s), want %s", run.Status, run.Error, result.Invalid)
	}
}

func TestLadder_CoversAllEstimates(t *testing.T) {
	for _, estimates := range [][]float64{{5000}, {30_000, 0, 150_000}, {20, 2e6}} {
		rates := Ladder(estimates)
		estimates = slices.DeleteFunc(estimates, func(r float64) bool { return r == 0 })
		tooNarrow := rates[0] > slices.Min(estimates)/2 || rates[len(rates)-1] < 2*slices.Max(estimates)
		if !slices.IsSorted(rates) || tooNarrow || rates[1] > 2.1*rates[0] {
			t.Errorf("Ladder(%v) = %v", estimates, rates)
		}
	}
	if rates := Ladder([]float64{0}); rates != nil {
		t.Errorf("got %v without an estimate", rates)
	}
}
