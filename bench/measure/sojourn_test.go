package measure_test

// Sojourn must include the stalls of the target but not those of the load generator, whereas
// response time includes both. These tests run in virtual time.

import (
	"fmt"
	"testing"
	"time"

	"commitlab/bench/hist"
	"commitlab/bench/measure"
	"commitlab/bench/pace"
	"commitlab/bench/result"
)

// stallingPacer simulates a load generator that stalls for the first part of every second.
type stallingPacer struct {
	pace.Pacer
	zero time.Time
	part time.Duration
}

func (s *stallingPacer) Due(n uint64) time.Duration {
	if s.zero.IsZero() {
		s.zero = time.Now()
	}
	if into := time.Since(s.zero) % time.Second; into < s.part {
		time.Sleep(s.part - into)
	}
	return s.Pacer.Due(n)
}

// within checks that a percentile of d equals want within the relative tolerance share.
func within(t *testing.T, name string, d *hist.Dist, percent float64, want time.Duration, share float64) {
	t.Helper()
	got := percentile(d, percent)
	if diff := float64(got - want); diff > share*float64(want) || diff < -share*float64(want) {
		t.Errorf("%s p%v is %v, want %v to %v %%", name, percent, got, want, 100*share)
	}
}

// The load generator stalls for 100 ms every second, and the target never stalls.
func TestSojourn_ExcludesGeneratorStalls(t *testing.T) {
	inst := &target{op: serving(time.Microsecond)}
	plan := measure.Plan{Pacer: &stallingPacer{Pacer: constant(t, 1000), part: 100 * time.Millisecond}, Duration: 20 * time.Second}
	runInVirtualTime(t, inst, plan, nil, func(t *testing.T, o measure.Outcome, err error) {
		op := o.Ops[0]
		if err != nil || o.Status != result.OK || op.Sojourn.Count() != 20_000 {
			t.Fatalf("status %s: %s, %d operations, error %v: want ok with 20000", o.Status, o.Reason, op.Sojourn.Count(), err)
		}
		within(t, "response", op.Response, 99.9, 100*time.Millisecond, 0.02)
		if got := percentile(op.Sojourn, 99.9); got > 5*time.Microsecond {
			t.Errorf("sojourn p99.9 is %v, want less than 5µs", got)
		}
		for name, d := range map[string]*hist.Dist{"service": op.Service, "own": op.Own} {
			if got := percentile(d, 100); got != time.Microsecond {
				t.Errorf("%s is at most %v, want 1µs: it does not wait for the generator", name, got)
			}
		}
		if l := o.Load; *l.StartedLate < 0.09 || *l.StartedLate > 0.11 || l.ResponseComparable || l.ResponseWhy == "" || !l.Made {
			t.Errorf("load is %+v, want a valid run with 10 %% started late and response times not comparable", *l)
		}
	})
}

// Both the generator and the target stall. Sojourn must reflect only the target's stall. The
// tolerance allows for operations that the generator sent up to 100 ms late into that stall.
func TestSojourn_IncludesOnlyTargetStalls(t *testing.T) {
	inst := &target{op: stallingOp(5*time.Second, 10*time.Second)}
	plan := measure.Plan{Workers: 150, Pacer: &stallingPacer{Pacer: constant(t, 1000), part: 100 * time.Millisecond}, Duration: 20 * time.Second}
	runInVirtualTime(t, inst, plan, nil, func(t *testing.T, o measure.Outcome, err error) {
		if err != nil {
			t.Fatal(err)
		}
		op := o.Ops[0]
		within(t, "sojourn", op.Sojourn, 70, time.Millisecond, 0.05)
		within(t, "sojourn", op.Sojourn, 90, 3*time.Second, 0.035)
		within(t, "sojourn", op.Sojourn, 99, 4800*time.Millisecond, 0.02)
		if got := percentile(op.Response, 70); got < 2*time.Millisecond {
			t.Errorf("response p70 is %v, want both stalls in it", got)
		}
	})
}

// If the generator never stalls, sojourn equals response time.
func TestSojourn_EqualsResponseTimeWithoutStalls(t *testing.T) {
	inst := &target{op: serving(700 * time.Microsecond)}
	runInVirtualTime(t, inst, measure.Plan{Pacer: constant(t, 1000), Duration: 5 * time.Second}, nil, func(t *testing.T, o measure.Outcome, err error) {
		op := o.Ops[0]
		if err != nil || op.Sojourn.Count() != 5000 || op.Sojourn.Extremes != op.Response.Extremes || percentile(op.Sojourn, 50) != percentile(op.Response, 50) {
			t.Errorf("sojourn %+v, response %+v, error %v: want the same", op.Sojourn.Extremes, op.Response.Extremes, err)
		}
		if l := o.Load; *l.StartedLate != 0 || !l.ResponseComparable {
			t.Errorf("load is %+v, want nothing late", *l)
		}
	})
}

// The validity of a run must not depend on the target's speed. Each generator is run against
// targets ranging from instant to too slow for the rate, and must get the same verdict every time.
func TestValidity_DoesNotDependOnTheTarget(t *testing.T) {
	for _, generator := range []struct {
		part                time.Duration // how long the generator stalls in each second
		made, responseValid bool
	}{{0, true, true}, {500 * time.Microsecond, true, true}, {100 * time.Millisecond, true, false}, {900 * time.Millisecond, true, false}} {
		for _, serve := range []time.Duration{0, 10 * time.Microsecond, 300 * time.Microsecond, 900 * time.Microsecond, 5 * time.Millisecond} {
			t.Run(fmt.Sprintf("stalls=%v/service=%v", generator.part, serve), func(t *testing.T) {
				plan := measure.Plan{
					Pacer:    &stallingPacer{Pacer: constant(t, 1000), part: generator.part},
					Duration: 2 * time.Second, Drain: time.Minute,
				}
				runInVirtualTime(t, &target{op: serving(serve)}, plan, nil, func(t *testing.T, o measure.Outcome, err error) {
					if l := o.Load; err != nil || l.Made != generator.made || l.ResponseComparable != generator.responseValid || (o.Status == result.OK) != generator.made {
						t.Errorf("status %s, made %v, response comparable %v (%s), started late %.3f, held back %.3f, error %v: want made %v, comparable %v for every target",
							o.Status, l.Made, l.ResponseComparable, l.ResponseWhy, *l.StartedLate, *l.HeldBack, err, generator.made, generator.responseValid)
					}
				})
			})
		}
	}
	// A generator that cannot reach the rate at all makes the run invalid for every target.
	for _, serve := range []time.Duration{0, 100 * time.Microsecond, 2 * time.Millisecond} {
		plan := measure.Plan{Pacer: slowPacer{constant(t, 10_000)}, Duration: time.Second, Drain: -1}
		runInVirtualTime(t, &target{op: serving(serve)}, plan, nil, func(t *testing.T, o measure.Outcome, err error) {
			if o.Load.Made || o.Load.ResponseComparable || o.Status != result.Invalid {
				t.Errorf("service %v: status %s, load %+v: want invalid by the generator", serve, o.Status, *o.Load)
			}
		})
	}
}
