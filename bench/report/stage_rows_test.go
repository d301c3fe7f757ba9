package report

import (
	"testing"
	"time"
)

// In grafana/k6#204, a stepped load was reported as a single row.
func TestText_ShowsRowsForEachStage(t *testing.T) {
	s := two(3, always(time.Millisecond), always(2*time.Millisecond))
	s.ticks, s.steps = 4, 2
	wantText(t, text(t, s.load(t), false),
		// Load table.
		"    step1, 0s–200ms         1,000         500    600    600\n    step2, 200ms–400ms      1,000         500    600    600\n",
		// Latencies of b; too few samples for p99.9.
		"    step2, 200ms–400ms       2.00 ms       2.00 ms      2.00 ms†",
		// Tail table.
		"    step2: preempted             9          100 %",
	)
}
