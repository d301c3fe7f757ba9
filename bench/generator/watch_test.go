package generator

import (
	"context"
	"testing"
	"time"

	"commitlab/bench/result"
	"commitlab/bench/target/targettest"
)

func TestRun_ShowsAFreezeWhileItLastsAndKeepsTheInterruptedStep(t *testing.T) {
	if testing.Short() {
		t.Skip("too slow for -short")
	}
	t.Parallel()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	plan := tinyPlan(t, targettest.Store{Fault: targettest.Hang, FaultAt: 300}, nil, 1000, 1000)
	plan.Steps[1].Duration = time.Hour
	plan.Watch = func(s Snapshot) {
		inLongStep := s.Measuring && s.TimeLeft < time.Hour
		if inLongStep && s.Achieved == 0 && s.Waiting[result.Append] > 0 {
			cancel()
		}
	}
	run := Run(ctx, plan)
	if run.Status != result.Interrupted || run.MergedDist(1, result.Lateness).Count() == 0 {
		t.Errorf("got status %s (%s), want an interruption with intervals of the second step", run.Status, run.Error)
	}
}

func TestStep_NeitherWaitsForTheRecordingNorKeepsItsPeriods(t *testing.T) {
	t.Parallel()
	plan := tinyPlan(t, targettest.Store{}, nil, 2000)
	var got result.Run
	stepEnded := make(chan struct{})
	plan.Record = func(_ *result.Run, p result.Period) {
		<-stepEnded
		got.AddPeriod(p)
	}
	s, err := Start(t.Context(), plan)
	if err != nil {
		t.Fatal(err)
	}
	step, err := s.Step(t.Context(), plan.Steps[0])
	close(stepEnded)
	run := s.Close(t.Context(), err)
	if kept := len(run.Intervals) + len(run.Samples) + len(run.Rolls) + len(run.Deletions); kept > 0 {
		t.Errorf("the run kept %d items", kept)
	}
	if sum := result.Summarize(got.MergedDist(0, result.Append)); sum != step.Latency[result.Append] {
		t.Errorf("recorded %+v, but the step has %+v", sum, step.Latency[result.Append])
	}
	if min(len(got.Samples), len(got.Rolls), len(got.Deletions)) == 0 {
		t.Errorf("recorded %d samples, %d rolls and %d deletions", len(got.Samples), len(got.Rolls), len(got.Deletions))
	}
}
