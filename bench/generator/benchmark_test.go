package generator

import (
	"fmt"
	"testing"
	"time"

	"commitlab/bench/result"
	"commitlab/bench/target/targettest"
	"commitlab/bench/workload"
)

// BenchmarkGenerator measures the lab itself: its CPU time per message, and the latency that it
// reports for a store that only keeps messages in memory.
func BenchmarkGenerator(b *testing.B) {
	for _, c := range []struct {
		groups int // without one, the store does next to nothing
		rate   float64
	}{{1, 5_000}, {1, 50_000}, {1, 250_000}, {0, 250_000}} {
		b.Run(fmt.Sprintf("groups=%d/rate=%.0f", c.groups, c.rate), func(b *testing.B) {
			plan := tinyPlan(b, targettest.Store{}, func(s *workload.Spec) {
				*s = workload.Spec{
					Topics: 16, QueuesPerTopic: 4, LookupRate: 100, LogSize: 8 << 20, FileSize: 2 << 20,
					Groups: make([]workload.Group, c.groups),
				}
			}, c.rate)
			plan.Steps[0].Duration = 3 * time.Second
			var step result.Step
			for b.Loop() {
				step = mustRun(b, plan).Steps[0]
			}
			b.ReportMetric(float64(step.Usage.GeneratorCPU)/float64(step.Usage.Messages), "ns/op")
			b.ReportMetric(float64(step.Usage.StoreCPU)/float64(step.Usage.Messages), "store-ns/op")
			b.ReportMetric(step.Achieved, "appends/s")
			b.ReportMetric(float64(step.Latency[result.Append].P99), "put-p99-ns")
			b.ReportMetric(float64(step.Latency[result.EndToEnd].P99), "end-to-end-p99-ns")
			b.ReportMetric(float64(step.Latency[result.Lateness].P99), "lateness-p99-ns")
		})
	}
}
