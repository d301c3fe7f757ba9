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

// Percentiles returns the percentiles of d that are listed in Statistics, in nanoseconds.
func Percentiles(d *hist.Dist) []float64 {
	out := make([]float64, len(Statistics))
	for i, s := range Statistics {
		out[i] = Percentile(d, s.Percent)
	}
	return out
}

// tailsPerDecade is the number of points on a percentile curve for each additional nine, for
// example from p99 to p99.9.
const tailsPerDecade = 20

// TailAt returns the x coordinate of the i-th point of a percentile curve. A coordinate of N means
// that one in N operations is slower, so 1000 is p99.9. The coordinates are spaced logarithmically:
// 1, 1.12, 1.26 and so on.
func TailAt(i int) float64 { return math.Pow(10, float64(i)/tailsPerDecade) }

// Curve returns the percentile curve of d, in nanoseconds. Element i is the latency at the
// percentile given by TailAt(i). The curve ends at the highest percentile for which d has enough
// operations.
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

// Range returns the smallest and largest value of one percentile among the configuration's runs, in
// nanoseconds. It also returns the number of runs that have a value. The parameter "statistic" is
// an index into Statistics.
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

// TooFewSamples reports whether a percentile is based on too few independent samples to be
// reliable. Slow operations often come in clusters, so each run estimates its effective sample
// size, and these are summed. A run that is too short for an estimate contributes its number of
// operations.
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
