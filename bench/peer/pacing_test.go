package peer

import (
	"testing"
	"time"

	"commitlab/bench/result"
)

// A store that syncs each put on a busy disk can fall behind the schedule. The conformance check
// must not report that as a pacing error.
func TestConformance_DistinguishesSlowStoreFromLatePacing(t *testing.T) {
	paced := func(delay, service time.Duration) error {
		r := &stalledRun{results: new(results), plan: plan{RatePerSecond: conformanceRate, DurationNs: int64(time.Second)}}
		var end int64
		for n := range conformanceRate {
			due := int64(r.due(n))
			start := max(due+int64(delay), end)
			end = start + int64(service)
			r.ops = append(r.ops, result.Outlier{Seq: uint64(n), DueNs: &due, StartNs: start, EndNs: end})
		}
		return r.paced()
	}
	if err := paced(0, 30*time.Millisecond); err != nil {
		t.Errorf("a slow store: %v", err)
	}
	if paced(30*time.Millisecond, time.Millisecond) == nil {
		t.Error("a load generator that is always 30 ms late passed the check")
	}
}
