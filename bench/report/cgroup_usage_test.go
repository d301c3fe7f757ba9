package report

import (
	"strings"
	"testing"
	"time"

	"commitlab/bench/host"
	"commitlab/bench/result"
)

// The report must show the effect of a container's limits, not only the limits themselves
// (golang/go#33803, apache/rocketmq-docker#93).
func TestText_ShowsThrottlingAndMemoryPressure(t *testing.T) {
	s := two(1, always(time.Millisecond), always(time.Millisecond))
	s.end = func(_ string, _ int, e *result.End) bool {
		e.Load = &result.Load{Made: true, Limits: &result.Limits{
			Periods: 74, ThrottledPeriods: 25, ThrottledNs: 8e8, MemoryWaitNs: 6e7, MemoryWaitOf: "cgroup",
		}}
		return true
	}
	const pressure = "tasks of the cgroup were stalled on memory for 120 ms out of 400 ms measured"
	got := text(t, s.load(t), false)
	wantText(t, got, pressure)
	if strings.Contains(got, "Nothing here was measured under memory pressure") {
		t.Errorf("the report claims that there was no memory pressure:\n%s", got)
	}
	s.host = func(cell string, block int) host.Facts {
		h := testHost(cell, block)
		h.Cgroup.CPUs, h.Cgroup.MemoryBytes = 0.5, 1<<30
		return h
	}
	wantText(t, text(t, s.load(t), false), "throttled in 50 of 148 quota periods, 1.60 s in total", "1 GiB (cgroup limit), reached 0 times", pressure)
}
