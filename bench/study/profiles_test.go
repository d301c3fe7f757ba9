package study

import (
	"testing"
	"time"

	"commitlab/bench/result"
)

func TestProfiledLoad_IsTheHighestStepThatAllRunsSustained(t *testing.T) {
	steps := []result.Load{{Offered: 100}, {Offered: 10_000}, {Offered: 100_000}}
	r := runner{plan: result.Study{Disks: []result.Disk{{Steps: steps}}}}
	runOf := func(met ...bool) *result.Run {
		run := &result.Run{Status: result.OK}
		for _, m := range met {
			run.Steps = append(run.Steps, result.Step{MetObjective: m})
		}
		return run
	}
	for want, other := range map[result.Load]*result.Run{
		{Offered: 100_000, Duration: shortestProfile}: runOf(true, true, true),
		{Offered: 10_000, Duration: 4 * time.Second}:  runOf(true, true, false),
		{Offered: 100, Duration: longestProfile}:      runOf(false, true),
	} {
		if got := r.profiledLoad([]*result.Run{runOf(true, true, true), other}); got != want {
			t.Errorf("got %+v, want %+v", got, want)
		}
	}
}
