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

// Condition is what a run must meet: a latency below a bound, with its load delivered.
type Condition struct {
	Metric result.Metric
	Below  time.Duration
}

// parseCondition reads append.sojourn.p99<1ms. A metric without an operation is one of op.
func parseCondition(text, op string) (Condition, error) {
	name, bound, _ := strings.Cut(strings.ReplaceAll(text, " ", ""), "<")
	if kind, _, _ := strings.Cut(name, "."); slices.Contains(result.Kinds[:], result.Kind(kind)) {
		name = op + "." + name
	}
	m, metricErr := result.ParseMetric(name)
	below, boundErr := time.ParseDuration(bound)
	if metricErr != nil || boundErr != nil || m.Op == "" || m.Statistic == "" || below <= 0 {
		return Condition{}, fmt.Errorf("condition: got %q, want a latency below a time, such as 'sojourn.p99<1ms'", text)
	}
	return Condition{m, below}, nil
}

func (c Condition) String() string { return fmt.Sprintf("%s<%s", c.Metric, c.Below) }

// leastRate is the rate at which a window has enough operations for the percentile, and at
// least ten per second.
func (c Condition) minRate(window time.Duration) float64 {
	need := 1.0
	for _, p := range result.Percentiles {
		if p.Name == c.Metric.Statistic {
			need = stat.SamplesNeeded(p.P)
		}
	}
	return max(math.Ceil(need/window.Seconds()), 10)
}

// delivered is the share of the operations that must end within the window. The rest allows for
// a stall of the machine just before its end.
const minDelivered = 0.9

// judge returns the outcome of a run at a rate. It is an error if operations ended and the run
// lacks the metric.
func (c Condition) evaluate(rate float64, s result.Summary) (Probe, error) {
	ns, ok := s.Figure(c.Metric)
	if !ok && s.Done > 0 {
		return Probe{}, fmt.Errorf("the run of %s has no %s", s.Config, c.Metric)
	}
	below := ok && ns < float64(c.Below)
	onSchedule := s.Status == result.OK && s.NeverSent == 0 && float64(s.Done) >= minDelivered*float64(s.Due)
	return Probe{Rate: rate, Met: below && onSchedule, LatencyNs: ns, Lagging: below && !onSchedule}, nil
}
