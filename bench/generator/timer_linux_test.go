package generator

import (
	"testing"

	"golang.org/x/sys/unix"

	"commitlab/bench/target/targettest"
)

func TestRun_RemovesTimerSlackOnlyWhileItOffersLoad(t *testing.T) {
	t.Parallel()
	slack := func() int {
		ns, err := unix.PrctlRetInt(unix.PR_GET_TIMERSLACK, 0, 0, 0, 0)
		if err != nil {
			t.Fatal(err)
		}
		return ns
	}
	usual, underLoad := slack(), 0
	plan := tinyPlan(t, targettest.Store{}, nil, 100, 100, 100, 100)
	plan.Watch = func(Snapshot) { underLoad = slack() }
	plan.Progress = func(doing string) { // processes are started between the steps
		if got := slack(); got != usual {
			t.Errorf("%s: the slack is %d ns, want %d", doing, got, usual)
		}
	}
	mustRun(t, plan)
	if underLoad != 1 {
		t.Errorf("under load, the slack is %d ns, want 1", underLoad)
	}
}
