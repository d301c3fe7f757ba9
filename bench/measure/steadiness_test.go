package measure

import (
	"math"
	"math/rand/v2"
	"strings"
	"testing"
	"time"
)

// intervals builds a series of n one-second intervals. The functions p99 and rate receive the
// relative position in the series, from 0 to 1.
func intervals(n int, p99, rate func(x float64) float64) *drift {
	d := new(drift)
	for i := range n {
		x := float64(i) / float64(n-1)
		d.add(time.Duration(i)*time.Second+time.Second/2, p99(x), rate(x))
	}
	return d
}

// before returns first for the first n of 20 intervals, and later for the rest.
func before(x float64, n int, first, later float64) float64 {
	if x*19 < float64(n)-0.5 {
		return first
	}
	return later
}

func TestSteadiness_Verdicts(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	flat := func(float64) float64 { return 1000 }
	noisy := func(float64) float64 { return 1000 * math.Exp(0.2*random.NormFloat64()) }
	for name, c := range map[string]struct {
		all  *drift
		want string
	}{
		"constant":              {intervals(20, flat, flat), "steady"},
		"noise":                 {intervals(20, noisy, noisy), "steady"},
		"drift within 5 %":      {intervals(20, func(x float64) float64 { return 1000 + 60*x }, flat), "steady"},
		"latency doubles":       {intervals(20, func(x float64) float64 { return 1000 * (1 + x) }, flat), "p99 rises 43 %"},
		"rate halves":           {intervals(20, flat, func(x float64) float64 { return 1000 * (2 - x) }), "rate falls 30 %"},
		"both":                  {intervals(20, func(x float64) float64 { return 2000 - 1000*x }, func(x float64) float64 { return 1000 * (1 + x) }), "p99 falls 30 %, rate rises 43 %"},
		"one interval is off":   {intervals(20, func(x float64) float64 { return 1000 + 1e6*max(0, x-0.99) }, flat), "steady"},
		"slow in the beginning": {intervals(40, func(x float64) float64 { return 1000 + 5000*max(0, 1-10*x) }, flat), "steady"},
		"warm-up in the window": {intervals(20, func(x float64) float64 { return before(x, 6, 10_000, 1000) }, func(x float64) float64 { return before(x, 6, 500, 1000) }), "steady after 6s"},
		"seven intervals":       {intervals(7, flat, flat), "too short"},
		"nothing happened":      {intervals(20, func(float64) float64 { return 0 }, flat), "too short"},
	} {
		if got := c.all.evaluate(); got.Verdict != c.want {
			t.Errorf("%s: %q, want %q (%+v)", name, got.Verdict, c.want, got)
		}
	}
}

func TestTrend_IsRobustToOutliers(t *testing.T) {
	// The logarithm grows by 1 per minute. Two outliers must not change the estimated slope.
	all := intervals(61, func(x float64) float64 { return 1000 * math.Exp(x) }, func(float64) float64 { return 1 })
	all.kept[10].p99, all.kept[50].p99 = math.Log(1e9), 0
	got := all.evaluate().P99
	if math.Abs(got.Slope-1) > 0.01 || got.Low > got.Slope || got.High < got.Slope || got.Low < 0.9 || got.High > 1.1 {
		t.Errorf("%+v, want a slope of 1 within a narrow interval", got)
	}
}

// A day of ticks must fit in bounded memory, and a slow drift over that day must still be detected.
func TestSteadiness_UsesBoundedMemoryForADay(t *testing.T) {
	day := intervals(86_400, func(x float64) float64 { return 1000 * math.Exp(x) }, func(float64) float64 { return 1000 })
	if got := len(day.kept); got >= maxIntervals || cap(day.kept) > 2*maxIntervals {
		t.Errorf("%d intervals are kept, want less than %d", got, maxIntervals)
	}
	got := day.evaluate()
	// The logarithm grows by 1 per day, which is 1/1440 per minute.
	if got.Intervals != 86_400 || math.Abs(got.P99.Slope*1440-1) > 0.01 || got.Verdict != "p99 rises 65 %" {
		t.Errorf("%d intervals, slope %g a day, %q: want all of them, 1, and a rise", got.Intervals, got.P99.Slope*1440, got.Verdict)
	}
}

// A run that settles within its first third must be reported as steady from that point on.
func TestSteadiness_DetectsLateSettling(t *testing.T) {
	flat := func(float64) float64 { return 1000 }
	got := intervals(40, func(x float64) float64 { return 1000 * math.Exp(5*max(0, 0.3-x)) * (1 - 0.02*x) }, flat).evaluate()
	if !strings.HasPrefix(got.Verdict, "steady after ") {
		t.Errorf("%q, want steady after the first seconds (%+v)", got.Verdict, got)
	}
}

func TestWarnings_SuggestALongerWarmup(t *testing.T) {
	o := Outcome{Warmup: time.Second, Steadiness: Steadiness{Settled: 2 * time.Second}}
	want := "the run was not steady during the first 2s of the measured window, which affects all results; repeat it with a warm-up of 3.5s"
	if got := o.warnings(); len(got) != 1 || got[0] != want {
		t.Errorf("warnings %q, want %q", got, want)
	}
}
