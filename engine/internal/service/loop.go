// Package service runs the background jobs of the store. A job implements [Service], whose Step
// method does a bounded amount of work. A [Loop] provides the goroutine, the waiting between steps,
// wake-ups and shutdown.
//
//	            ┌────────────── Wake ──────────────┐
//	            ▼                                  │
//	Start ─► wait (interval, or until woken) ─► Step(now) ┬─ worked > 0 ─► Step again
//	            │                                         └─ worked = 0 ─► wait
//	          Stop ─► Step until worked = 0 (drain) ─► goroutine ends
//
// Tests call Step directly with a time of their choice. Services do not refer to each other; they
// communicate through shared offsets and a [Waker].
package service

import (
	"context"
	"log/slog"
	"math"
	"runtime"
	"runtime/pprof"
	"sync"
	"time"
)

// A Service is one background job.
type Service interface {
	// Name identifies the service in errors and in profiles, as the pprof label svc.
	Name() string
	// Step does a bounded amount of work, taking now as the current time. It returns the amount
	// done, in a unit that the service chooses, or zero if there was nothing to do. Calls to Step
	// never overlap.
	Step(now time.Time) (worked int, err error)
}

// Forever is the result of Options.Idle for a service that has no work until it is woken.
const Forever = time.Duration(math.MaxInt64)

// tick is the longest sleep of an idle loop.
const tick = time.Second

// Options control when and how a Loop calls Step.
type Options struct {
	// Interval is the longest wait between two steps, unless the service is idle. If it is zero,
	// the service is always idle: it runs when it is woken, and once per second.
	Interval time.Duration
	// Idle, if not nil, returns for how long the service will have no work. If that is more than
	// Interval, the loop sleeps that long, but at most a second. Whoever creates work earlier must
	// then call [Waker.Wake]. Idle is called between steps.
	Idle func() time.Duration
	// Waker wakes the loop. Set it if the Waker must exist before the Loop does. If it is nil, the
	// loop creates its own.
	Waker *Waker
	// Nice, if positive, runs the service on a dedicated thread with this nice value, so that it
	// does not take CPU time from latency-sensitive work. It has no effect on platforms without
	// thread priorities.
	Nice int
	// BeforeStep, if not nil, is called before each Step. It is the place to yield or to wait.
	BeforeStep func()
	// OnError receives each error that Step returns. The loop then pauses and ignores wake-ups, so
	// that a persistent failure is not retried at full speed. If OnError is nil, an error causes a
	// panic.
	OnError func(name string, err error)
}

// A Loop runs one Service on one goroutine.
type Loop struct {
	svc   Service
	opt   Options
	waker *Waker

	stopOnce sync.Once
	stop     chan struct{}
	running  sync.WaitGroup
}

// New returns a Loop for svc. If Wake is called before Start, the first Step runs as soon as the
// loop starts.
func New(svc Service, opt Options) *Loop {
	l := &Loop{svc: svc, opt: opt, waker: opt.Waker, stop: make(chan struct{})}
	if l.waker == nil {
		l.waker = NewWaker()
	}
	if opt.Interval == 0 { // always idle; even an idle service runs once per tick, and when woken
		l.opt.Interval = tick
		l.opt.Idle = func() time.Duration { return Forever }
	}
	return l
}

// Name returns the name of the service.
func (l *Loop) Name() string { return l.svc.Name() }

// Start runs the service on a new goroutine. It must be called only once.
func (l *Loop) Start() {
	l.running.Add(1)
	go pprof.Do(context.Background(), pprof.Labels("svc", l.svc.Name()), func(context.Context) { l.run() })
}

// Wake asks the loop to call Step soon. It never blocks and is safe for concurrent use.
func (l *Loop) Wake() { l.waker.Wake() }

// Stop calls Step until the service has no more work or fails, and waits for the loop to exit.
// It does nothing if the loop was not started. Stop may be called more than once.
func (l *Loop) Stop() {
	l.stopOnce.Do(func() { close(l.stop) })
	l.running.Wait()
}

// run alternates between waiting and working until the loop is stopped.
//
// A loop without Options.Idle is periodic. Its timer is normally aligned: it fires at multiples of
// the interval, counted from a whole second. Different loops thus run at the same moments, which
// saves wake-ups. After a failure, or after Wake has woken a periodic loop, the next wait is one
// whole interval instead.
func (l *Loop) run() {
	defer l.running.Done()
	if l.opt.Nice > 0 {
		// The thread is never unlocked and exits with this goroutine, so no other goroutine
		// inherits its lower priority.
		runtime.LockOSThread()
		lowerPriority(l.opt.Nice)
	}
	began := time.Now()
	sinceTick := time.Duration(began.UnixNano()) % tick
	startTick := began.Add(-sinceTick) // the last whole second
	periodic := l.opt.Idle == nil
	timerAligned := false
	timer := time.NewTimer(l.nextWait(0)) // the first wait is a whole interval or tick
	defer timer.Stop()
	for {
		woken := false
		select {
		case <-l.stop:
			l.drain()
			return
		case <-timer.C:
		case <-l.waker.C():
			woken = true
		}
		now := time.Now()
		if timerAligned && !woken {
			// Give the service the time at which the timer was due, so that it sees whole
			// intervals pass.
			late := now.Sub(startTick) % l.opt.Interval
			now = now.Add(-late)
		}
		worked := l.work(now)
		if worked == stepFailed {
			l.pauseAfterError()
		}
		wokenEarly := woken && periodic
		if worked == stepFailed || wokenEarly {
			timerAligned = false
			timer.Reset(l.opt.Interval)
		} else {
			timerAligned = periodic
			timer.Reset(l.nextWait(time.Since(startTick)))
		}
	}
}

// nextWait returns how long the loop waits before its next step. sinceStartTick is the time since
// the whole second (tick) from which the loop counts its intervals.
//
//   - Without Options.Idle, the loop waits until the next multiple of its interval.
//   - If Idle expects no work for more than an interval, the loop waits that long, but at most
//     until the next tick.
//   - Otherwise it waits one interval.
func (l *Loop) nextWait(sinceStartTick time.Duration) time.Duration {
	if l.opt.Idle == nil {
		return l.opt.Interval - sinceStartTick%l.opt.Interval
	}
	if idleFor := l.opt.Idle(); idleFor > l.opt.Interval {
		untilNextTick := tick - sinceStartTick%tick
		return min(idleFor, untilNextTick)
	}
	return l.opt.Interval
}

// NextMultiple returns the first multiple of interval after now. A service that schedules its own
// work uses it to run at the same moments as the other services, which saves wake-ups.
func NextMultiple(now time.Time, interval time.Duration) time.Time {
	return now.Add(interval - time.Duration(now.UnixNano())%interval) // keeps the monotonic reading
}

// work calls Step until the service has nothing to do, a step fails, or the loop is stopped. It
// returns the result of the last step.
func (l *Loop) work(now time.Time) (worked int) {
	worked = l.step(now)
	for worked > 0 && !l.stopping() {
		worked = l.step(time.Now())
	}
	return worked
}

// errorPause is how long a loop waits before it retries a failed Step.
const errorPause = 50 * time.Millisecond

func (l *Loop) pauseAfterError() {
	select {
	case <-time.After(errorPause):
	case <-l.stop:
	}
}

func (l *Loop) stopping() bool {
	select {
	case <-l.stop:
		return true
	default:
		return false
	}
}

// stepFailed is the value that Loop.step returns when the service reports an error.
const stepFailed = -1

// step calls the service's Step method once, and returns the amount of work done. It passes an
// error to Options.OnError and then returns stepFailed.
func (l *Loop) step(now time.Time) int {
	if l.opt.BeforeStep != nil {
		l.opt.BeforeStep()
	}
	worked, err := l.svc.Step(now)
	if err != nil {
		if l.opt.OnError == nil {
			panic("service " + l.svc.Name() + " failed and has no OnError handler: " + err.Error())
		}
		l.opt.OnError(l.svc.Name(), err)
		return stepFailed
	}
	return worked
}

// WarnOnce returns an OnError handler that logs a warning only if the error differs from the
// service's previous error, so that a persistent failure is logged once.
func WarnOnce(logger *slog.Logger) func(name string, err error) {
	var mu sync.Mutex
	lastError := make(map[string]string)
	return func(name string, err error) {
		mu.Lock()
		defer mu.Unlock()
		if text := err.Error(); lastError[name] != text {
			lastError[name] = text
			logger.Warn("background service failed and will retry", "service", name, "err", err)
		}
	}
}

// drain calls Step until the service has no more work, or fails.
func (l *Loop) drain() {
	for {
		worked := l.step(time.Now())
		if worked <= 0 {
			return
		}
	}
}
