package measure_test

import (
	"strings"
	"testing"
	"time"

	"commitlab/bench/measure"
	"commitlab/bench/result"
)

// The manifest must account for every scheduled operation, and must warn if the offered rate was
// not reached, even when the target is the bottleneck (grafana/k6#2837).
func TestManifest_WarnsAboutRateShortfall(t *testing.T) {
	o := measure.Outcome{
		Status: result.OK, Window: 10 * time.Second,
		OfferedPerS: 1000, AchievedPerS: 500,
		Due: 10_000, Done: 5000, Late: 2000, Failed: 3, Unfinished: 7, NeverSent: 2990,
	}
	e, err := o.End()
	if err != nil {
		t.Fatal(err)
	}
	if e.Due != e.Done+e.Errors+e.NeverSent || e.Late != 2000 {
		t.Errorf("due %d is not done %d + failed %d + never sent %d", e.Due, e.Done, e.Errors, e.NeverSent)
	}
	if len(e.Warnings) != 1 || !strings.Contains(e.Warnings[0], "achieved 50.0 % of the offered rate") || !strings.Contains(e.Warnings[0], "2990 were never sent") {
		t.Errorf("warnings are %q, want one on the shortfall", e.Warnings)
	}
	o.AchievedPerS = 995
	if e, _ := o.End(); len(e.Warnings) != 0 {
		t.Errorf("warnings at 99.5 %% are %q, want none", e.Warnings)
	}
}

// An operation that outlasts the measured window has a latency but no throughput. A throughput of 0
// would wrongly suggest that nothing was done.
func TestManifest_OmitsRateIfNoOperationEndedInTheWindow(t *testing.T) {
	o := measure.Outcome{Status: result.OK, Closed: true, Window: time.Second, Late: 1}
	e, err := o.End()
	if err != nil || e.AchievedPerSecond != nil || e.Done != 1 || len(e.Warnings) != 1 || !strings.Contains(e.Warnings[0], "no operation ended within the measured window of 1s") {
		t.Errorf("rate %v, done %d, warnings %q, error %v; want no rate, one done, and a warning", e.AchievedPerSecond, e.Done, e.Warnings, err)
	}
	o.Done, o.AchievedPerS = 2, 2
	e, err = o.End()
	if err != nil || e.AchievedPerSecond == nil || *e.AchievedPerSecond != 2 || len(e.Warnings) != 0 {
		t.Errorf("rate %v, warnings %q, error %v; want 2 per second", e.AchievedPerSecond, e.Warnings, err)
	}
}
