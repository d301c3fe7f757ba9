package compare

import (
	"math"

	"commitlab/bench/hist"
)

// Statistic is a percentile that is reported and compared for every latency distribution.
type Statistic struct {
	Name    string  // such as "p50" or "max"
	Percent float64 // 100 is the maximum
}

// Statistics lists the reported percentiles in ascending order.
var Statistics = []Statistic{{"p50", 50}, {"p99", 99}, {"p99.9", 99.9}, {"p99.99", 99.99}, {"max", 100}}

// Percentile returns the given percentile of d in nanoseconds, or NaN if d is empty.
func Percentile(d *hist.Dist, percent float64) float64 {
	v, ok := d.Percentile(percent)
	if !ok {
		return math.NaN()
	}
	return float64(v)
}

// mean returns the mean of d in nanoseconds, or NaN if d is empty.
func mean(d *hist.Dist) float64 {
	v, ok := d.Mean()
	if !ok {
		return math.NaN()
	}
	return v
}

// Percentiles returns the value of d at each of Statistics, in nanoseconds.
func Percentiles(d *hist.Dist) []float64 {
	out := make([]float64, len(Statistics))
	for i, s := range Statistics {
		out[i] = Percentile(d, s.Percent)
	}
	return out
}

// tailsPerDecade is the number of points that a percentile curve has per power of ten.
const tailsPerDecade = 20

// TailAt returns the position t of the i-th point of a percentile curve: 1, 1.12, 1.26 and so on.
// At position t, one in t operations is slower, so 1000 corresponds to p99.9.
func TailAt(i int) float64 { return math.Pow(10, float64(i)/tailsPerDecade) }

// Curve returns the latencies of d in nanoseconds at TailAt(0), TailAt(1) and so on, up to the
// position that equals the number of operations in d.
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

// Range returns the smallest and largest per-run value of a percentile, in nanoseconds, and the
// number of runs that have one. The argument statistic is an index into Statistics.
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

// TooFewSamples reports whether a percentile of the cell is based on too few independent samples to
// be reliable. Runs are independent, so their sample counts add up. If a run is too short to
// measure how its slow operations cluster, all its operations count as independent.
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
