package measure

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"commitlab/bench/pace"
)

// Steadiness describes whether latency and throughput were stable during the measured window. It is
// informational, and an unsteady run is still valid.
type Steadiness struct {
	// Verdict is "steady", "too short", "steady after 3s", or a description of the change from the
	// first half of the window to the second, such as "p99 rises 12 %, rate falls 7 %". It is "load
	// changes" if the schedule varies the rate on purpose.
	Verdict   string
	Intervals int // number of intervals that the verdict is based on
	// Settled is the time at which the run became steady. It is 0 if the run was steady from the
	// start or never became steady.
	Settled   time.Duration
	P99, Rate Trend
}

// Trend describes the relative change of one metric over the measured window.
type Trend struct {
	// Slope is the Theil-Sen estimate of the change per minute in the natural logarithm of the
	// metric. Low and High are the bounds of its 95 % confidence interval.
	Slope, Low, High float64
	// Halves is the relative change of the metric's median from the first half of the window to the
	// second. For example, 0.1 is an increase of 10 %.
	Halves float64
}

const (
	minIntervals = 8 // with fewer, the normal approximation of the confidence interval is poor
	minDrift     = 0.05
)

// interval holds the p99 latency and the throughput of one tick, or the mean of several consecutive
// ticks.
type interval struct {
	at   time.Duration // middle of the interval
	p99  float64       // natural logarithm of nanoseconds
	rate float64       // natural logarithm of operations per second
}

// drift holds the time series from which a run's steadiness is evaluated. To keep its memory
// bounded, it averages adjacent intervals whenever it reaches maxIntervals.
type drift struct {
	kept    []interval
	merged  int      // ticks per interval, a power of two; 0 before the first tick
	partial interval // sum of the ticks that do not yet fill an interval
	ticks   int      // number of ticks in partial
	all     int      // total number of ticks with operations
}

// maxIntervals limits the length of the time series, because the trend estimate examines every pair
// of intervals. At this size, estimating both trends takes 0.1 s.
const maxIntervals = 512

// add appends one tick to the time series. Ticks without completed operations are ignored.
func (d *drift) add(at time.Duration, p99, rate float64) {
	if p99 <= 0 || rate <= 0 {
		return
	}
	d.all++
	d.merged = max(d.merged, 1)
	d.partial.at += at
	d.partial.p99 += math.Log(p99)
	d.partial.rate += math.Log(rate)
	if d.ticks++; d.ticks < d.merged {
		return
	}
	n := float64(d.ticks)
	d.kept = append(d.kept, interval{d.partial.at / time.Duration(d.ticks), d.partial.p99 / n, d.partial.rate / n})
	d.partial, d.ticks = interval{}, 0
	if len(d.kept) < maxIntervals {
		return
	}
	for i := range maxIntervals / 2 {
		x, y := d.kept[2*i], d.kept[2*i+1]
		d.kept[i] = interval{(x.at + y.at) / 2, (x.p99 + y.p99) / 2, (x.rate + y.rate) / 2}
	}
	d.kept = d.kept[:maxIntervals/2]
	d.merged *= 2
}

// steadiness evaluates whether the run was steady, unless the schedule varies the rate on purpose.
// Burst schedules are evaluated, because all bursts are alike.
func (r *run) steadiness() Steadiness {
	_, bursts := r.plan.Pacer.(pace.Burst)
	if !bursts && pace.Stages(r.plan.Pacer, r.opened, time.Duration(r.end.Load())) != nil {
		return Steadiness{Verdict: "load changes", Intervals: r.drift.all}
	}
	return r.drift.evaluate()
}

// evaluate decides whether the run was steady. A metric is steady if the confidence interval of its
// slope contains 0, or if the two halves of the window differ by less than 5 %. Both p99 latency
// and throughput must be steady. If the run is steady only after its first intervals, the warm-up
// was too short, and the verdict says when the run settled.
func (d *drift) evaluate() Steadiness {
	s := steadiness(d.kept)
	s.Intervals = d.all
	if s.Verdict == "too short" {
		return s
	}
	if first := d.beginning(s.Verdict == "steady"); first > 0 {
		s.Settled = (d.kept[first-1].at + d.kept[first].at) / 2
		s.Verdict = fmt.Sprintf("steady after %v", s.Settled.Round(100*time.Millisecond))
	}
	return s
}

// beginning returns the number of intervals that the run took to become steady, or 0 if it was
// steady from the start or never became steady. It first searches for a change of level in the
// first half of the run. If there is none and the run is not steady, it tries dropping up to a
// third of the intervals from the start.
func (d *drift) beginning(steady bool) int {
	settles := func(first int) bool {
		return first > 0 && len(d.kept)-first >= minIntervals && steadiness(d.kept[first:]).Verdict == "steady"
	}
	p99, rate := d.series()
	if first := max(change(p99), change(rate)); settles(first) {
		return first
	}
	const steps = 8
	for step := 1; step <= steps && !steady; step++ {
		if first := len(d.kept) * step / (3 * steps); settles(first) {
			return first
		}
	}
	return 0
}

// series returns the logarithms of the p99 latency and the throughput of each interval.
func (d *drift) series() (p99, rate []float64) {
	for _, i := range d.kept {
		p99, rate = append(p99, i.p99), append(rate, i.rate)
	}
	return p99, rate
}

// change returns the index in the first half of y at which the level changes, or 0 if there is no
// such point. It picks the point where the rank sums of the two sides differ most (Pettitt 1979),
// and accepts it if it is significant at the 0.1 % level and the medians differ by at least 5 %.
func change(y []float64) int {
	n, at, maxZ := len(y), 0, 3.29
	sum := 0 // sum of the signs of the differences between all pairs across the split
	for i := range n / 2 {
		for j := range y {
			sum += cmp.Compare(y[i], y[j])
		}
		before, after := float64(i+1), float64(n-i-1)
		if z := math.Abs(float64(sum)) / math.Sqrt(before*after*float64(n+1)/3); z > maxZ {
			at, maxZ = i+1, z
		}
	}
	if at == 0 || math.Abs(median(sorted(y[:at]))-median(sorted(y[at:]))) < math.Log1p(minDrift) {
		return 0
	}
	return at
}

// steadiness estimates the latency and throughput trends over the given intervals and returns the
// verdict.
func steadiness(all []interval) Steadiness {
	var seconds, p99s, rates []float64
	for _, i := range all {
		seconds = append(seconds, i.at.Seconds())
		p99s = append(p99s, i.p99)
		rates = append(rates, i.rate)
	}
	s := Steadiness{Intervals: len(seconds)}
	if s.Intervals < minIntervals {
		s.Verdict = "too short"
		return s
	}
	s.P99, s.Rate = trend(seconds, p99s), trend(seconds, rates)
	var moved []string
	for _, m := range []struct {
		name  string
		trend Trend
	}{{"p99", s.P99}, {"rate", s.Rate}} {
		if m.trend.drifts() {
			moved = append(moved, m.name+" "+m.trend.direction())
		}
	}
	s.Verdict = "steady"
	if len(moved) > 0 {
		s.Verdict = strings.Join(moved, ", ")
	}
	return s
}

func (t Trend) drifts() bool {
	return (t.Low > 0 || t.High < 0) && math.Abs(t.Halves) >= minDrift
}

func (t Trend) direction() string {
	verb := "rises"
	if t.Halves < 0 {
		verb = "falls"
	}
	return fmt.Sprintf("%s %.0f %%", verb, math.Abs(t.Halves)*100)
}

// trend estimates the slope of y over x as the median of the slopes between all pairs of points
// (Theil). The confidence interval comes from the distribution of Kendall's tau (Sen 1968). x is in
// seconds, must be strictly increasing and must have at least two elements.
func trend(x, y []float64) Trend {
	n := len(x)
	slopes := make([]float64, 0, n*(n-1)/2)
	for i := range n {
		for j := i + 1; j < n; j++ {
			slopes = append(slopes, (y[j]-y[i])/(x[j]-x[i])*60)
		}
	}
	slices.Sort(slopes)
	pairs := float64(len(slopes))
	const z95 = 1.959964
	spread := z95 * math.Sqrt(float64(n)*float64(n-1)*float64(2*n+5)/18)
	low := int(math.Floor((pairs - spread) / 2))
	high := int(math.Ceil((pairs + spread) / 2))
	return Trend{
		Slope:  median(slopes),
		Low:    slopes[max(low, 0)],
		High:   slopes[min(high, len(slopes)-1)],
		Halves: math.Exp(median(sorted(y[n-n/2:]))-median(sorted(y[:n/2]))) - 1,
	}
}

func sorted(v []float64) []float64 { return slices.Sorted(slices.Values(v)) }

// median returns the median of a sorted, non-empty slice.
func median(v []float64) float64 {
	return (v[(len(v)-1)/2] + v[len(v)/2]) / 2
}
