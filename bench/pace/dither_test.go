package pace

import (
	"testing"
	"time"
)

// hitByTicks simulates half a second of timer interrupts, one every 4 ms starting at first. It
// returns how many of them fall within an operation that takes 400 ns.
func hitByTicks(p Pacer, first time.Duration) (hits int) {
	for tick := first; tick < first+500*time.Millisecond; tick += 4 * time.Millisecond {
		if tick-p.Due(Count(p, tick)-1) <= 400*time.Nanosecond {
			hits++
		}
	}
	return hits
}

// With dither, the fraction of timer interrupts that hit an operation must match the fraction of
// time spent in operations (10 of 125), whenever the run starts. Without dither, either all of them
// hit or none does.
func TestDither_AvoidsLockstepWithTimerInterrupts(t *testing.T) {
	plain := Constant{rate: 200_000}
	for first := time.Millisecond + 50; first < time.Millisecond+5*time.Microsecond; first += 100 {
		if hits := hitByTicks(plain, first); hits != 0 && hits != 125 {
			t.Errorf("first tick at %v: %d hits without dither, want 0 or 125", first, hits)
		}
		if hits := hitByTicks(Dither(plain), first); hits < 5 || hits > 15 {
			t.Errorf("first tick at %v: %d hits, want about 10", first, hits)
		}
	}
}

// Dither must not change the rate or the stages of a schedule.
func TestDither_KeepsRateAndStages(t *testing.T) {
	for _, text := range []string{"1", "1000", "200k", "1000000000", "step:20k,100k/1s"} {
		plain, err := Parse(text)
		if err != nil {
			t.Fatal(err)
		}
		p := Dither(plain)
		for n := range uint64(30_000) {
			if late := p.Due(n) - plain.Due(n); late < 0 || late > maxDither || p.Due(n) > plain.Due(n+1) {
				t.Fatalf("%s: operation %d is due %v later, want 0 to 100µs and not after the next", text, n, late)
			}
		}
		if got, want := Count(p, 2*time.Second), Count(plain, 2*time.Second); got != want {
			t.Errorf("%s: %d operations in 2 s, want %d", text, got, want)
		}
		if got, want := len(Stages(p, 0, 2*time.Second)), len(Stages(plain, 0, 2*time.Second)); got != want || p.String() != plain.String() {
			t.Errorf("%s: %s has %d stages, want %d", text, p, got, want)
		}
	}
	if !IsClosed(Dither(Closed{})) {
		t.Error("Dither turned a closed loop into an open one")
	}
}
