package capacity

import (
	"math"
	"math/rand/v2"
	"testing"

	"commitlab/bench/stat"
)

// find runs a complete search over the rates from 100 to 10 million per second.
func find(t *testing.T, meets func(rate float64) bool) Answer {
	t.Helper()
	s := newSearch(100, Range{1e5, 1e7, 1.2})
	for rate, ok := s.next(); ok; rate, ok = s.next() {
		if a := s.answer(""); a.Ended || a.Rate != 0 || rate < s.minRate || rate > s.Max || len(a.Probes) > 500 {
			t.Fatalf("the next rate is %v after %+v", rate, a)
		}
		s.observe(Probe{Rate: rate, Met: meets(rate)})
	}
	return s.answer("")
}

// The interval must contain the true capacity, and noise must make it wider, not wrong. The
// simulated targets have a log-normal capacity that varies from run to run, and some also give the
// opposite outcome in a fraction of their runs.
func TestSearch_IntervalContainsTheCapacityOfNoisyTargets(t *testing.T) {
	for _, c := range []struct {
		name                  string
		sigma, reversed       float64
		coverage, width, runs float64 // minimum coverage; maximum median width and run count
	}{
		{"exact", 0, 0, 1, 1.2, 17},
		{"quiet", 0.05, 0, 0.95, 1.5, 20},
		{"noisy", 0.3, 0, 0.95, 3, 30},
		{"nearly flat", 1, 0, 0.95, 10, 35},
		{"one run in ten misleads", 0.1, 0.1, 0.95, 3, 30},
	} {
		const trials = 1000
		random := rand.New(rand.NewPCG(1, 2))
		var held float64
		var widths, runs, errs []float64
		for range trials {
			capacity := 1e4 * math.Pow(100, random.Float64())
			a := find(t, func(rate float64) bool {
				return (rate < capacity*math.Exp(c.sigma*random.NormFloat64())) != (random.Float64() < c.reversed)
			})
			if a.Low <= capacity && capacity <= a.High {
				held++
			}
			widths, runs = append(widths, a.High/a.Low), append(runs, float64(len(a.Probes)))
			errs = append(errs, math.Abs(math.Log(a.Rate/capacity)))
		}
		coverage, width, n, off := held/trials, stat.Median(widths), stat.Median(runs), stat.Median(errs)
		t.Logf("%s: coverage %.3f, width ×%.2f, %.0f runs, estimate off by %.2f", c.name, coverage, width, n, off)
		if coverage < c.coverage || width > c.width || n > c.runs || off > 0.06+c.sigma/2 {
			t.Errorf("want %+v, and an estimate more accurate than a single run", c)
		}
	}
}

// The documented error rate must hold in the worst case, in which each run is a coin toss.
func TestSearch_RandomOutcomesRarelyConfirmALimit(t *testing.T) {
	const trials = 10_000
	random := rand.New(rand.NewPCG(3, 4))
	confirmed := 0
	for range trials {
		s := newSearch(100, Range{100, 100, 1.2})
		for rate, ok := s.next(); ok; rate, ok = s.next() {
			s.observe(Probe{Rate: rate, Met: random.IntN(2) == 0})
		}
		if s.answer("").Low > 0 {
			confirmed++
		}
	}
	if confirmed == 0 || confirmed >= trials/20 {
		t.Errorf("%d of %d attempts confirmed the lower limit, want more than none and fewer than 1 in 20", confirmed, trials)
	}
}

func TestSearch_CapacityOutOfRangeLeavesOneLimitUnconfirmed(t *testing.T) {
	for meets, want := range map[bool][3]float64{true: {1e7, 0, 0}, false: {0, 0, 100}} {
		a := find(t, func(float64) bool { return meets })
		if got := [3]float64{a.Low, a.Rate, a.High}; got != want || !a.Ended {
			t.Errorf("every run is %v: low, estimate and high are %v, want %v", meets, got, want)
		}
	}
}
