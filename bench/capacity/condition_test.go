package capacity

import (
	"testing"

	"commitlab/bench/result"
)

func TestCondition_BoundsTheMetricsOfAPhase(t *testing.T) {
	run := result.Summary{Status: result.OK, Due: 10, Done: 10}
	run.Phases.Steady = &result.PhaseSummary{BusyShare: new(0.0)}
	run.Phases.CatchUp = &result.PhaseSummary{BusyShare: new(0.02), CatchUpBytesPerS: new(60e6), WrittenPerStored: new(1.2)}
	for text, want := range map[string]bool{
		"catchup.busy_share<1%": false, "catchup.busy_share<0.03": true, "steady.busy_share<0.1%": true, "catchup.written_per_stored<1.5": true,
		"catchup.catchup_bytes_per_s>50MiB/s": true, "catchup.catchup_bytes_per_s>64MiB": false,
	} {
		c, err := parseCondition(text, "append")
		if err != nil {
			t.Fatal(err)
		}
		if p, err := c.evaluate(100, run); err != nil || p.Met != want {
			t.Errorf("%s: met is %v (%v), want %v", text, p.Met, err, want)
		}
	}
	for _, text := range []string{"catchup.busy_share>1%", "catchup.busy_share<1ms", "catchup.busy_share<0", "catchup.catchup_bytes_per_s<1MiB", "catchup.busy<1%"} {
		if _, err := parseCondition(text, "append"); err == nil {
			t.Errorf("%s was accepted", text)
		}
	}
}
