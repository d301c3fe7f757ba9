package generator

import (
	"math"
	"slices"
	"testing"
	"time"
)

func dueTimes(s schedule) (times []time.Duration) {
	for ; !s.done(); s.nextOp++ {
		times = append(times, s.nextDue())
	}
	return times
}

func TestSchedule_HasAnExactRateAndNoRhythm(t *testing.T) {
	const length, tick = 20 * time.Second, 4 * time.Millisecond
	for _, rate := range []float64{100, 250, 700, 1000, 1500, 20_000} {
		for _, burst := range []time.Duration{0, time.Millisecond} {
			times := dueTimes(newSchedule(0, length, rate, burst, 1))
			if len(times) != int(rate*length.Seconds()) || !slices.IsSorted(times) || slices.Max(times) >= length {
				t.Fatalf("%v/s, bursts of %v: got %d times up to %v, want all of them in order", rate, burst, len(times), slices.Max(times))
			}
			interval := max(burst.Seconds(), 1/rate)
			var phases [8]int // the eighths of the kernel's tick
			for i, due := range times {
				if even := float64(i) / rate; math.Abs(due.Seconds()-even) > interval {
					t.Fatalf("%v/s, bursts of %v: operation %d is due at %v, outside its interval", rate, burst, i, due)
				}
			}
			instants := slices.Compact(times)
			for _, due := range instants {
				phases[due%tick*8/tick]++
			}
			if 2*slices.Min(phases[:]) < slices.Max(phases[:]) {
				t.Errorf("%v/s, bursts of %v: the bursts keep step with the tick: %v", rate, burst, phases)
			}
			if want := int(length / time.Millisecond); burst > 0 && rate >= 1000 && len(instants) != want {
				t.Errorf("%v/s: want %d bursts", rate, want)
			}
		}
	}
}

func TestSchedule_DependsOnTheSeedAndTheActor(t *testing.T) {
	times := func(seed uint64, actor int64) []time.Duration {
		s := Session{plan: Plan{Seed: seed}}
		return dueTimes(newSchedule(0, time.Second, 10, 0, s.jitterOf(actor)))
	}
	puts := times(1, producerActor)
	if !slices.Equal(puts, times(1, producerActor)) {
		t.Error("one seed gave different times")
	}
	if slices.Equal(puts, times(2, producerActor)) || slices.Equal(puts, times(1, lookupActor)) {
		t.Error("another seed or actor gave the same times")
	}
}
