package study

import (
	"slices"
	"testing"
	"time"

	"commitlab/bench/result"
)

func TestTracedSteps_StretchesShortStepsUnlessADurationIsGiven(t *testing.T) {
	steps := func(durations ...time.Duration) (loads []result.Load) {
		for _, d := range durations {
			loads = append(loads, result.Load{Offered: 100, Duration: d})
		}
		return loads
	}
	for _, c := range []struct {
		name        string
		each        time.Duration
		given, want []result.Load
	}{
		{"short", 0, steps(time.Second), steps(minTraceDuration)},
		{"long", 0, steps(2 * minTraceDuration), steps(2 * minTraceDuration)},
		{"unequal", 0, steps(time.Second, 3*time.Second), steps(minTraceDuration/4, 3*minTraceDuration/4)},
		{"given", time.Second, steps(time.Millisecond, time.Hour), steps(time.Second, time.Second)},
	} {
		if got := tracedSteps(c.given, c.each); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %v, want %v", c.name, got, c.want)
		}
	}
}

func TestAdaptPlan_RefusesConditionsWithTheirOwnWorkloads(t *testing.T) {
	p := runnerOn(t, "quick", "real").plan
	p.Disks[0] = p.Disks[0].UnderPressure("cpu-hog=1")
	if _, err := adaptPlanToMachine(p, p.Machine); err != nil {
		t.Errorf("got %v for a pressure", err)
	}
	p.Disks[0].Condition.Workload = &p.Workload
	if _, err := adaptPlanToMachine(p, p.Machine); err == nil {
		t.Error("the plan would run with the study's workload in place of the condition's")
	}
}
