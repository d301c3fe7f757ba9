package peer

import (
	"testing"
	"time"

	"commitlab/bench/result"
)

// A store that synced each put on a busy disk fell behind, and its pacing was blamed.
func TestSlowStoreIsNotLatePacing(t *testing.T) {
	paced := func(delay, service time.Duration) error {
		r := &stalledRun{intake: new(intake), plan: plan{RatePerSecond: conformanceRate, DurationNs: int64(time.Second)}}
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
		t.Error("a generator that is 30 ms late passes")
	}
}
