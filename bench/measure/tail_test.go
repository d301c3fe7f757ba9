package measure

import (
	"maps"
	"math"
	"slices"
	"testing"
	"time"

	"commitlab/bench/hist"
	"commitlab/bench/pace"
	"commitlab/bench/result"
)

const (
	ms = time.Millisecond
	us = time.Microsecond
)

func TestTail_ClassifiesEachCause(t *testing.T) {
	busy := &concurrentEvents{during: map[string][]timeRange{
		result.GarbageCollection: {{100 * ms, 101 * ms}}, result.DestroyStep: {{200 * ms, 210 * ms}},
		result.SyncInProgress: {{300 * ms, 310 * ms}}, result.Overtaken: {{400 * ms, 410 * ms}},
		result.MachineHiccup: {{0, 600 * ms}},
	}}
	at := func(start time.Duration, own time.Duration, a reading) slowOp {
		return slowOp{times: times{start: start, end: start + ms, own: own, account: a}}
	}
	roll := at(0, ms, reading{voluntary: 1})
	roll.roll = true
	for _, c := range []struct {
		want string
		m    concurrentEvents
		op   slowOp
	}{
		{result.Throttled, concurrentEvents{throttled: true}, at(0, ms/10, reading{involuntary: 1})},
		{result.Stolen, *busy, at(100*ms, ms/10, reading{})},
		{result.Preempted, *busy, at(100*ms, ms/10, reading{involuntary: 3, minor: 1})},
		{result.FileRoll, *busy, roll},
		{result.BlockedDisk, *busy, at(100*ms, ms, reading{voluntary: 1, major: 1})},
		{result.BlockedDisk, *busy, at(0, ms, reading{voluntary: 1, minor: 1})},
		{result.GarbageCollection, *busy, at(101*ms, ms, reading{voluntary: 1})},
		{result.DestroyStep, *busy, at(205*ms, ms, reading{voluntary: 1})},
		{result.BlockedLock, *busy, at(150*ms, ms, reading{voluntary: 1})},
		{result.SyncInProgress, *busy, at(305*ms, ms, reading{voluntary: 1})},
		{result.SyncInProgress, *busy, at(305*ms, ms, reading{minor: 1})},
		{result.Overtaken, *busy, at(405*ms, ms, reading{minor: 3})},
		{result.MinorFaults, *busy, at(150*ms, ms, reading{minor: 12})},
		{result.MachineHiccup, *busy, at(405*ms, ms, reading{})},
		{result.Unexplained, *busy, at(900*ms, ms, reading{})},
	} {
		if got := c.m.class(&c.op); got != c.want {
			t.Errorf("%+v: %q, want %q", c.op, got, c.want)
		}
	}
}

// Slow operations are attributed to the machine to the extent that a spinning worker stalls just as
// often.
func TestTail_EstimatesShortStallsFromSpinning(t *testing.T) {
	for name, c := range map[string]struct {
		spun time.Duration
		want map[string]int64
	}{
		"as often": {time.Second, map[string]int64{result.ShortStall: 10}},
		"half":     {2 * time.Second, map[string]int64{result.ShortStall: 5, result.Unexplained: 5}},
		"no waits": {0, map[string]int64{result.Unexplained: 10}},
	} {
		var sums tail
		service := new(hist.Dist)
		service.Record(10_000, 99_990) // one second in total
		for range 10 {
			sums.add(&slowOp{times: times{end: 30 * us, own: 30 * us}}, &concurrentEvents{})
			service.Record(30_000, 1)
		}
		b := &buffer{spun: c.spun}
		for range 10 {
			b.stalls = append(b.stalls, 30*us)
		}
		sums.addWaits(b)
		got := map[string]int64{}
		for _, class := range sums.result(service).Classes {
			got[class.Cause] = class.Count
		}
		if !maps.Equal(got, c.want) {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}

// The time above p99.9 is split by cause, and each cause has the base rate at which it applies to
// ordinary operations.
func TestTail_SplitsTimeAboveThresholdByCause(t *testing.T) {
	var sums tail
	service := new(hist.Dist)
	service.Record(1000, 99_900)
	add := func(n int, d time.Duration, a reading) {
		for range n {
			sums.add(&slowOp{times: times{end: d, own: d, account: a}}, &concurrentEvents{})
			service.Record(int64(d), 1)
		}
	}
	add(75, ms, reading{minor: 1})
	add(25, ms, reading{voluntary: 1})
	for i := range 100 {
		sums.add(&slowOp{times: times{end: 1000, own: 1000, account: reading{minor: int64(i % 2)}, sampled: true}}, &concurrentEvents{})
	}
	got := sums.result(service)
	if got.ThresholdNs != 1000 || got.Count != 100 || got.Sampled != 100 || len(got.Classes) != 2 {
		t.Fatalf("tail is %+v, want 100 operations beyond 1 µs in two classes", *got)
	}
	for i, want := range []struct {
		cause string
		count int64
		share float64
		base  float64
	}{{result.BlockedLock, 25, 0.25, 0}, {result.MinorFaults, 75, 0.75, 0.5}} {
		if c := got.Classes[i]; c.Cause != want.cause || c.Count != want.count || c.Share != want.share || *c.Base != want.base {
			t.Errorf("class %d is %+v with base rate %v, want %+v", i, c, *c.Base, want)
		}
	}
	if new(tail).result(nil) != nil {
		t.Error("got a tail for a run without operations, want nil")
	}
}

// CPU throttling must be detected the first time it happens, when the cgroup's counter rises from
// zero.
func TestTail_DetectsFirstThrottling(t *testing.T) {
	r := &run{clock: pace.NewClock(), plan: Plan{Wall: time.Now}}
	for i, c := range []struct {
		sum  time.Duration
		want bool
	}{{0, false}, {time.Millisecond, true}, {time.Millisecond, false}} {
		now := sampled{machine: Machine{quota: quota{throttled: c.sum}}}
		m := r.updateConcurrentEvents(nil, now)
		r.sampled = now
		if got := m.throttled; got != c.want {
			t.Errorf("tick %d: throttled is %v, want %v", i, got, c.want)
		}
	}
}

// Operations above p99.9 that are too short to be inspected must count as unexplained. Their time
// must not be attributed to the causes of other operations.
func TestTail_UninspectedOperationsAreUnexplained(t *testing.T) {
	var sums tail
	service := new(hist.Dist)
	service.Record(1000, 99_989)
	service.Record(11_000, 10)
	service.Record(101_000, 1)
	sums.add(&slowOp{times: times{end: 101 * us, own: 101 * us, account: reading{minor: 1}}}, &concurrentEvents{})
	// A long stall cannot explain a short operation.
	sums.addWaits(&buffer{spun: time.Millisecond, stalls: []time.Duration{ms}})
	got := sums.result(service).Classes
	if len(got) != 2 || got[1].Cause != result.Unexplained || got[1].Count != 10 || math.Abs(got[1].Share-0.5) > 0.01 {
		t.Errorf("classes are %+v, want half of the time unexplained, in 10 operations", got)
	}
}

// Only the first operation after a yield counts as cold, and its time must not also count as
// unexplained.
func TestTail_FirstOperationAfterYieldIsCold(t *testing.T) {
	for name, c := range map[string]struct {
		free, start, took time.Duration // the worker yielded at 10 ms
		want              bool
	}{
		"first":        {9 * ms, 10*ms + 20*us, 5 * us, true},
		"second":       {10*ms + 25*us, 10*ms + 26*us, 5 * us, false},
		"after a wait": {9 * ms, 11 * ms, 5 * us, false},
		"too slow":     {9 * ms, 10*ms + 20*us, 30 * us, false},
	} {
		if w := (&Worker{yielded: 10 * ms, free: c.free}); w.isCold(c.start, c.start+c.took) != c.want {
			t.Errorf("%s: want cold %v", name, c.want)
		}
	}
	var sums tail
	service := new(hist.Dist)
	service.Record(1000, 99_990)
	service.Record(5000, 10)
	for range 3 {
		sums.add(&slowOp{times: times{end: 5 * us, own: 5 * us, cold: true}}, &concurrentEvents{})
	}
	got := sums.result(service).Classes
	if len(got) != 2 || got[0].Cause != result.AfterYield || got[0].Count != 3 || got[1].Count != 7 || math.Abs(got[1].Share-0.7) > 0.01 {
		t.Errorf("classes are %+v, want 3 cold and 7 unexplained operations", got)
	}
}

// A gap of several microseconds between two iterations of a spin is a stall, unless the worker ran
// an operation in between.
func TestSpin_DetectsShortStalls(t *testing.T) {
	a := account{last: reading{at: 1}}
	for _, now := range []time.Duration{5 * us, 6 * us, 14 * us} {
		a.waiting(now, 0)
	}
	a.own(14*us, 15*us, false)
	if a.waiting(25*us, 0); !slices.Equal(a.stalls, []time.Duration{8 * us}) {
		t.Errorf("stalls are %v, want one of 8µs", a.stalls)
	}
}

// A stall that extends past the due time must be counted. At 200,000 operations per second, this
// applies to every stall longer than 5 µs.
func TestSpin_DetectsStallAcrossTheDueTime(t *testing.T) {
	a := account{source: newThreads()(), last: reading{at: 1}}
	if a.source == nil {
		t.Skip("the kernel keeps no accounting of a thread")
	}
	defer a.source.close()
	a.waiting(5*us, 2*us)
	a.waiting(6*us, us)
	if a.ready(18*us, false); !slices.Equal(a.stalls, []time.Duration{12 * us}) || a.spun != 13*us {
		t.Errorf("stalls are %v in %v, want one of 12µs in 13µs", a.stalls, a.spun)
	}
}

// A stall that is missing from the thread's CPU time is steal time. Steal time has its own class,
// so it must not also count as a short stall.
func TestSpin_DoesNotCountStealTimeAsStall(t *testing.T) {
	for cpu, want := range map[time.Duration]int{ms: 1, ms / 10: 0} {
		a := account{last: reading{at: 2 * ms, cpu: cpu}, idle: true}
		if a.noteWait(ms, &reading{at: ms}); len(a.stalls) != want {
			t.Errorf("%v of 1ms on the CPU clock: %d stalls, want %d", cpu, len(a.stalls), want)
		}
	}
}
