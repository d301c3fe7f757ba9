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

// Steadiness is whether the measured window was a steady state. It is a label,
// not a filter.
type Steadiness struct {
	// Verdict is "steady", "too short", "steady after 3s", or what moved: "p99 rises
	// 12 %, rate falls 7 %" (from the first half of the window to the second). It is "load
	// changes" where the schedule moves it.
	Verdict   string
	Intervals int // full intervals with operations that it rests on
	// Settled is when the window became steady; 0 if it was from the start, or never.
	Settled   time.Duration
	P99, Rate Trend
}

// Trend is the movement of one quantity over the window, in relative terms.
type Trend struct {
	// Slope is the Theil-Sen estimate of d ln(quantity) / dt per minute; Low and
	// High are its 95 % interval.
	Slope, Low, High float64
	// Halves is the quantity's median in the second half over that in the first,
	// minus 1.
	Halves float64
}

const (
	minIntervals = 8 // below, the normal approximation of the interval is poor
	minDrift     = 0.05
)

// interval is what steadiness needs of a tick, or of several neighbouring ones.
type interval struct {
	at   time.Duration // middle of the interval
	p99  float64       // natural logarithm of nanoseconds
	rate float64       // natural logarithm of operations per second
}

// drift keeps the intervals of a run. Its memory does not grow with the run: beyond
// mostIntervals neighbours become one, with the mean of their logarithms.
type drift struct {
	kept    []interval
	merged  int      // ticks in one interval, a power of two; 0 before the first
	partial interval // sum of the ticks that do not yet make an interval
	ticks   int      // in partial
	all     int      // ticks with operations
}

// mostIntervals bounds the pairs of which a trend takes the median: 0.1 s for two
// trends.
const maxIntervals = 512

// add takes a tick in; one in which nothing ended is left out.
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

// steadiness judges the window, unless its load is meant to change. Bursts are judged: each is
// like the one before.
func (r *run) steadiness() Steadiness {
	_, bursts := r.plan.Pacer.(pace.Burst)
	if !bursts && pace.Stages(r.plan.Pacer, r.opened, time.Duration(r.end.Load())) != nil {
		return Steadiness{Verdict: "load changes", Intervals: r.drift.all}
	}
	return r.drift.evaluate()
}

// judge judges the run. The state is steady when, for both log p99 and log rate, the
// interval of the slope contains 0 or the halves differ by less than 5 %: a slope
// too small to matter is no drift, nor is a difference that noise explains. A run
// that is steady without its beginning began too early: its warm-up was too short.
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

// beginning returns how many intervals the run took to become steady, 0 if it was steady from
// the start, or never. It looks for a change of level in the first half of the run; if there
// is none and the run as a whole is not steady, it leaves out up to a third.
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

// series returns the quantities of the intervals.
func (d *drift) series() (p99, rate []float64) {
	for _, i := range d.kept {
		p99, rate = append(p99, i.p99), append(rate, i.rate)
	}
	return p99, rate
}

// change returns after how many values, up to half of them, the level of y changed; 0 if it
// did not. It is where the rank sums of the two sides differ most (Pettitt 1979), if that is
// more than chance does once in a thousand times and the medians differ enough to matter.
func change(y []float64) int {
	n, at, maxZ := len(y), 0, 3.29
	sum := 0 // over pairs with one value on each side, by which of them is larger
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

// steadiness judges a sequence of intervals.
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

// trend estimates the slope of y over x as the median of the slopes of all pairs
// of points (Theil), with the interval that follows from the distribution of
// Kendall's tau (Sen 1968). len(x) >= 2, x strictly rising in seconds.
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

// median of a sorted, non-empty slice.
func median(v []float64) float64 {
	return (v[(len(v)-1)/2] + v[len(v)/2]) / 2
}
