package capacity

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"commitlab/bench/result"
	"commitlab/bench/stat"
)

// Condition is the requirement that a benchmark run must meet: a latency metric stays below a
// bound, and the requested load is delivered.
type Condition struct {
	Metric result.Metric
	Below  time.Duration
}

// parseCondition parses a condition such as append.sojourn.p99<1ms. If the metric does not include
// an operation name, op is used.
func parseCondition(text, op string) (Condition, error) {
	name, bound, _ := strings.Cut(strings.ReplaceAll(text, " ", ""), "<")
	if kind, _, _ := strings.Cut(name, "."); slices.Contains(result.Kinds[:], result.Kind(kind)) {
		name = op + "." + name
	}
	m, metricErr := result.ParseMetric(name)
	below, boundErr := time.ParseDuration(bound)
	if metricErr != nil || boundErr != nil || m.Op == "" || m.Statistic == "" || below <= 0 {
		return Condition{}, fmt.Errorf("invalid condition %q: want a latency metric and an upper bound, such as 'sojourn.p99<1ms'", text)
	}
	return Condition{m, below}, nil
}

func (c Condition) String() string { return fmt.Sprintf("%s<%s", c.Metric, c.Below) }

// minRate returns the lowest rate, in operations per second, at which the measurement window has
// enough samples for the condition's percentile. It returns at least 10.
func (c Condition) minRate(window time.Duration) float64 {
	need := 1.0
	if percent, ok := result.Percent(c.Metric.Statistic); ok && percent < 100 {
		need = stat.SamplesNeeded(percent)
	}
	return max(math.Ceil(need/window.Seconds()), 10)
}

// minDelivered is the fraction of the scheduled operations that must complete during the
// measurement. It is below 1 so that a brief machine stall at the very end does not fail the run.
const minDelivered = 0.9

// evaluate checks whether a run at the given rate met the condition. It returns an error if the run
// completed operations but did not record the condition's metric.
func (c Condition) evaluate(rate float64, s result.Summary) (Probe, error) {
	ns, ok := s.Value(c.Metric)
	if !ok && s.Done > 0 {
		return Probe{}, fmt.Errorf("the run of configuration %s did not record the metric %s", s.Config, c.Metric)
	}
	below := ok && ns < float64(c.Below)
	onSchedule := s.Status == result.OK && s.NeverSent == 0 && float64(s.Done) >= minDelivered*float64(s.Due)
	return Probe{Rate: rate, Met: below && onSchedule, LatencyNs: ns, Lagging: below && !onSchedule}, nil
}
