package service

import (
	"errors"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/goleak"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// job is a service with a fixed number of work items. It completes one per step.
type job struct {
	left  atomic.Int64
	steps atomic.Int64
	fail  atomic.Pointer[error]
	ran   chan struct{}
}

func (j *job) Name() string { return "job" }

func (j *job) Step(time.Time) (int, error) {
	j.steps.Add(1)
	defer func() {
		select {
		case j.ran <- struct{}{}:
		default:
		}
	}()
	if p := j.fail.Load(); p != nil {
		return 0, *p
	}
	if j.left.Load() == 0 {
		return 0, nil
	}
	j.left.Add(-1)
	return 1, nil
}

// start creates and starts a loop.
func start(svc Service, opt Options) *Loop {
	l := New(svc, opt)
	l.Start()
	return l
}

func TestWake_RunsAllWorkImmediately(t *testing.T) {
	j := &job{ran: make(chan struct{}, 64)}
	l := start(j, Options{Interval: time.Hour})
	defer l.Stop()
	j.left.Store(5)
	l.Wake()
	for range 6 { // five steps that work and one that is idle
		<-j.ran
	}
	if got := j.left.Load(); got != 0 {
		t.Fatalf("work left: got %d, want 0", got)
	}
}

func TestStop_DrainsRemainingWork(t *testing.T) {
	j := &job{ran: make(chan struct{}, 64)}
	l := start(j, Options{Interval: time.Hour})
	j.left.Store(7)
	l.Stop()
	if got := j.left.Load(); got != 0 {
		t.Fatalf("work left after Stop: got %d, want 0", got)
	}
	l.Stop() // a second Stop only waits
}

func TestLoop_ReportsErrorsAndContinues(t *testing.T) {
	boom := errors.New("boom")
	j := &job{ran: make(chan struct{}, 64)}
	j.fail.Store(&boom)
	var seen atomic.Int64
	l := start(j, Options{Interval: time.Hour, OnError: func(name string, err error) {
		if name != "job" || !errors.Is(err, boom) {
			t.Errorf("reported %q %v", name, err)
		}
		seen.Add(1)
	}})
	l.Wake()
	<-j.ran
	j.fail.Store(nil)
	j.left.Store(1)
	l.Wake()
	<-j.ran
	l.Stop()
	if seen.Load() == 0 {
		t.Fatal("error was not reported")
	}
	if j.left.Load() != 0 {
		t.Fatal("the loop stopped working after an error")
	}
}

// An idle loop runs once per tick, and at once when it is woken. A loop that is not idle runs once
// per interval.
func TestLoop_SleepsWhileIdle(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		j, w := &job{}, NewWaker()
		var idle atomic.Int64
		idle.Store(int64(Forever))
		l := start(j, Options{
			Interval: tick / 100,
			Waker:    w,
			Idle:     func() time.Duration { return time.Duration(idle.Load()) },
		})
		defer l.Stop()
		expect := func(what string, after time.Duration, want int64) {
			t.Helper()
			time.Sleep(after)
			synctest.Wait()
			if got := j.steps.Swap(0); got != want {
				t.Errorf("%s: %d steps, want %d", what, got, want)
			}
		}
		expect("idle", 3*tick+tick/2, 3)
		w.Wake()
		expect("woken", 0, 1)
		idle.Store(int64(tick / 10))
		expect("the tick is not shifted by the wake-up", tick/2, 1)
		expect("idle for a limited time", tick/2, 5)
		idle.Store(0)
		expect("busy", tick/10+tick/2, 51)
	})
}

func TestWake_IsRememberedUntilStart(t *testing.T) {
	j := &job{ran: make(chan struct{}, 64)}
	w := NewWaker()
	l := New(j, Options{Interval: time.Hour, Waker: w})
	w.Wake()
	if j.steps.Load() != 0 {
		t.Error("a loop that was not started runs")
	}
	l.Start()
	<-j.ran
	l.Stop()
}

func TestLoop_CallsBeforeForEachStep(t *testing.T) {
	j := &job{}
	j.left.Store(3)
	var seen []int64
	start(j, Options{Interval: time.Hour, BeforeStep: func() { seen = append(seen, j.steps.Load()) }}).Stop()
	if want := []int64{0, 1, 2, 3}; !slices.Equal(seen, want) {
		t.Errorf("BeforeStep saw %v steps done, want %v", seen, want)
	}
}

// slow is a service whose steps take a millisecond. It records their times.
type slow struct{ times []time.Time }

func (s *slow) Name() string { return "slow" }

func (s *slow) Step(now time.Time) (int, error) {
	s.times = append(s.times, now)
	time.Sleep(time.Millisecond)
	return 0, nil
}

// Periodic loops that drifted apart would each wake the process. A wake-up shifts only one step.
func TestLoop_KeepsItsPhase(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, began := &slow{}, time.Now()
		l := start(s, Options{Interval: 100 * time.Millisecond})
		time.Sleep(250 * time.Millisecond)
		l.Wake()
		time.Sleep(270 * time.Millisecond)
		l.Stop()
		var got []int64
		for _, at := range s.times {
			got = append(got, at.Sub(began).Milliseconds())
		}
		if want := []int64{100, 200, 250, 351, 400, 500, 520}; !slices.Equal(got, want) {
			t.Errorf("steps at %v ms, want %v", got, want)
		}
	})
}

func TestLoop_PausesAfterAnErrorWhateverItsInterval(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var failures atomic.Int64
		l := New(broken{}, Options{Interval: time.Millisecond, OnError: func(string, error) { failures.Add(1) }})
		l.Start()
		defer l.Stop()
		time.Sleep(10 * errorPause)
		if got := failures.Load(); got < 2 || got > 10 {
			t.Errorf("%d attempts in the time of 10 pauses", got)
		}
	})
}

type broken struct{}

func (broken) Name() string                { return "broken" }
func (broken) Step(time.Time) (int, error) { return 0, errors.New("boom") }
