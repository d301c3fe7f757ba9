package compare

import (
	"math"

	"commitlab/bench/hist"
)

// Statistic is one column of a latency table.
type Statistic struct {
	Name    string  // p50 … max
	Percent float64 // 100 is the maximum
}

// Statistics are the columns in their order.
var Statistics = []Statistic{{"p50", 50}, {"p99", 99}, {"p99.9", 99.9}, {"p99.99", 99.99}, {"max", 100}}

// at returns the latency in nanoseconds that percent of the operations did not
// exceed, NaN without operations; see package hist.
func Percentile(d *hist.Dist, percent float64) float64 {
	v, ok := d.Percentile(percent)
	if !ok {
		return math.NaN()
	}
	return float64(v)
}

// mean returns the mean latency in nanoseconds, NaN without operations.
func mean(d *hist.Dist) float64 {
	v, ok := d.Mean()
	if !ok {
		return math.NaN()
	}
	return v
}

// values returns the latency at each of Statistics.
func Percentiles(d *hist.Dist) []float64 {
	out := make([]float64, len(Statistics))
	for i, s := range Statistics {
		out[i] = Percentile(d, s.Percent)
	}
	return out
}

// tailsPerDecade is how finely a curve is drawn.
const tailsPerDecade = 20

// tailAt returns the i-th tail of a curve: 1, 1.12, 1.26, … 10, … A tail of t
// is the percentile that one of t operations exceeds.
func TailAt(i int) float64 { return math.Pow(10, float64(i)/tailsPerDecade) }

// curve returns the latency at each tail that the distribution is large enough
// for: a tail of t needs t operations.
func Curve(d *hist.Dist) []float64 {
	n := float64(d.Count())
	if n == 0 {
		return nil
	}
	var out []float64
	percentile := d.Ascend()
	for i := 0; TailAt(i) <= n*(1+1e-9); i++ {
		out = append(out, float64(percentile(100*(1-1/TailAt(i)))))
	}
	return out
}

// spread returns the smallest and largest value of a statistic over the shown
// runs, one of Statistics by its index.
func (c *Cell) Range(tag string, statistic int) (low, high float64, n int) {
	for _, r := range c.ShownRuns() {
		l := r.Latency[tag]
		if l == nil || l.Count == 0 {
			continue
		}
		v := l.Values[statistic]
		if n == 0 {
			low, high = v, v
		}
		low, high = min(low, v), max(high, v)
		n++
	}
	return low, high, n
}

// thin reports whether a percentile rests on fewer independent samples than it takes.
// Runs are independent of each other, so their samples add up. Of a run that is too short
// to measure how its slow operations cluster, all operations count.
func (c *Cell) TooFewSamples(tag, percentile string) bool {
	var have, need float64
	for _, r := range c.ShownRuns() {
		l := r.Latency[tag]
		if l == nil || l.Count == 0 {
			continue
		}
		s, ok := l.Samples[percentile]
		if !ok {
			continue
		}
		need = s.Need
		if s.NEff != nil {
			have += *s.NEff
		} else {
			have += float64(l.Count)
		}
	}
	return have < need
}
