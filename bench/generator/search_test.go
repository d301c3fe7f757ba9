package generator

import (
	"math"
	"testing"
	"time"

	"commitlab/bench/result"
	"commitlab/bench/target/targettest"
)

// The simulated store meets short steps up to a multiple of its capacity, and holds only up to
// that.
func TestSearch_EndsJustBelowTheCapacity(t *testing.T) {
	for _, short := range []float64{0.7, 1, 1.6, 3} {
		for capacity := 1000.0; capacity < 2000; capacity += 13 {
			var steps []result.Step
			try := func(rate, limit float64, hold bool) bool {
				got := min(rate, limit)
				steps = append(steps, result.Step{
					Load: result.Load{Offered: rate}, IsHold: hold,
					Achieved: got, Dispatched: got, MetObjective: rate <= limit,
				})
				return rate <= limit
			}
			for rate := 300.0; try(rate, short*capacity, false); {
				rate *= 1.5
			}
			for range SearchTime(LeastHold) / LeastHold {
				if rate := nextHoldRate(steps); rate > 0 {
					try(rate, capacity, true)
				}
			}
			held, _ := result.BracketHighestRate(steps)
			unfinished := short >= 1 && nextHoldRate(steps) != 0
			if held == nil || held.Offered < capacity/resolution || unfinished {
				t.Fatalf("capacity %v, %v times that in short steps: held %+v, next %v",
					capacity, short, held, nextHoldRate(steps))
			}
		}
	}
}

func TestHold_WritesThreeTimesTheMemoryWithinItsBounds(t *testing.T) {
	p := tinyPlan(t, targettest.Store{}, nil)
	p.MinHoldTime, p.MemoryLimit = LeastHold, int64(10_000*p.Workload.RecordBytes())
	for rate, want := range map[float64]time.Duration{1: time.Minute, 1000: 30 * time.Second, 1e6: LeastHold} {
		if got := p.holdTime(rate); got != want {
			t.Errorf("%v/s: got %v, want %v", rate, got, want)
		}
	}
}

func TestHold_EndsOnceItHasFailed(t *testing.T) {
	if testing.Short() {
		t.Skip("too slow for -short")
	}
	t.Parallel()
	plan := tinyPlan(t, targettest.Store{Fault: targettest.Reject, FaultAt: 20}, nil, 200)
	s, err := Start(t.Context(), plan)
	if err != nil {
		t.Fatal(err)
	}
	hold := &result.Step{Load: result.Load{Duration: time.Minute, Offered: 200}, IsHold: true}
	step, err := s.runStep(t.Context(), hold)
	if run := s.Close(t.Context(), err); run.Status != result.OK || step.MetObjective || step.Duration == time.Minute {
		t.Errorf("got %s (%s), met %t after %v", run.Status, run.Error, step.MetObjective, step.Duration)
	}
}

func TestBacklog_GrowsEvenIfEarlySamplesAreMissing(t *testing.T) {
	step := result.Step{
		Load:    result.Load{Duration: time.Minute},
		Usage:   result.Usage{StoredBytes: 1 << 30},
		Backlog: []result.Backlog{{At: 0}, {At: 50 * time.Second, Unflushed: 1 << 29}},
	}
	if !backlogKeptGrowing(&step, 16<<20) {
		t.Error("a backlog that grew by half of the written bytes counts as steady")
	}
}

func TestBacklog_GrowsOnlyIfItsMinimumRises(t *testing.T) {
	const perSecond, file = 50e6, 16 << 20
	for name, c := range map[string]struct {
		seconds func(at float64) float64 // of writes
		want    bool
	}{
		"frequent flushes": {func(at float64) float64 { return math.Mod(at, 0.503) }, false},
		"rare flushes":     {func(at float64) float64 { return math.Mod(at, 6.1) }, false},
		"levels off":       {func(at float64) float64 { return min(at, 3) }, false},
		"stall at the end": {func(at float64) float64 { return max(at-17, 0) }, false},
		"8 % too much":     {func(at float64) float64 { return 0.08*at + math.Mod(at, 0.503) }, true},
		"grows from half":  {func(at float64) float64 { return max(at-10, 0) / 3 }, true},
	} {
		for part := range 4 {
			step := result.Step{
				Load:  result.Load{Duration: LeastHold},
				Usage: result.Usage{StoredBytes: int64(perSecond * LeastHold.Seconds())},
			}
			for at := time.Duration(0); at < LeastHold; at += sampleEvery {
				var bytes [4]int64
				bytes[part] = int64(perSecond * c.seconds(at.Seconds()))
				step.Backlog = append(step.Backlog, result.Backlog{
					At:           time.Hour + at,
					Unanswered:   bytes[0],
					Unflushed:    bytes[1],
					Undispatched: bytes[2],
					Undeleted:    bytes[3] / file * file,
				})
			}
			if got := backlogKeptGrowing(&step, file); got != c.want {
				t.Errorf("%s, part %d: got %t", name, part, got)
			}
		}
	}
}
