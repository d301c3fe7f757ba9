package measure_test

import (
	"testing"
	"time"

	"commitlab/bench/measure"
	"commitlab/bench/pace"
	"commitlab/bench/result"
)

// Each stage of a varying load must have its own results (grafana/k6#204).
func TestStages_HaveSeparateResults(t *testing.T) {
	pacer, err := pace.Parse("step:10,50,200/2s")
	if err != nil {
		t.Fatal(err)
	}
	inst := &target{op: serving(10 * time.Millisecond)} // a capacity of 100 operations per second
	sink := &collector{}
	plan := measure.Plan{Pacer: pacer, Warmup: time.Second, Duration: 5 * time.Second, Tick: 700 * time.Millisecond, Drain: 10 * time.Second}
	runInVirtualTime(t, inst, plan, sink, func(t *testing.T, o measure.Outcome, err error) {
		if err != nil {
			t.Fatal(err)
		}
		checkSum(t, o)
		want := []result.Stage{
			{Name: "step1", FromNs: 0, ToNs: 1e9, Due: 10, InTime: 10},
			{Name: "step2", FromNs: 1e9, ToNs: 3e9, Due: 100, InTime: 100},
			{Name: "step3", FromNs: 3e9, ToNs: 5e9, Due: 400, InTime: 200},
		}
		recorded := map[string]int64{}
		for _, tick := range sink.ticks {
			for _, op := range tick.Stages {
				for _, kind := range []result.Kind{result.Service, result.Own, result.Sojourn, result.Response} {
					recorded[result.Tag(op.Name, kind)] += op.Of(kind).Count()
				}
			}
		}
		for i, w := range want {
			got := o.Stages[i]
			if got.Tail == nil || got.Tail.ThresholdNs < 10e6 {
				t.Errorf("%s: tail %+v, want that of its operations", w.Name, got.Tail)
			}
			if got.Tail = nil; got != w {
				t.Errorf("got  %+v\nwant %+v", got, w)
			}
			for _, kind := range []result.Kind{result.Service, result.Own, result.Sojourn, result.Response} {
				if n := recorded[result.Tag(result.StageOp("op", w.Name), kind)]; n != int64(w.Due) {
					t.Errorf("%s: %d %s times, want %d", w.Name, n, kind, w.Due)
				}
			}
		}
		for _, kind := range result.Kinds {
			if n := o.Ops[0].Of(kind).Count(); n != int64(o.Due) {
				t.Errorf("%d %s times in all, want %d", n, kind, o.Due)
			}
		}
	})
}

// A rate change in the schedule must not be mistaken for a warm-up that was too short.
func TestSteadiness_IgnoresScheduledRateChanges(t *testing.T) {
	pacer, err := pace.Parse("step:20,60/10s")
	if err != nil {
		t.Fatal(err)
	}
	plan := measure.Plan{Pacer: pacer, Duration: 20 * time.Second}
	runInVirtualTime(t, &target{op: serving(10 * time.Millisecond)}, plan, nil, func(t *testing.T, o measure.Outcome, err error) {
		if s := o.Steadiness; err != nil || s.Settled != 0 || s.Verdict != "load changes" {
			t.Errorf("verdict %q, steady after %v, error %v; want a load that changes", s.Verdict, s.Settled, err)
		}
	})
}
