// Package service gives every background job of the store the same shape: a
// named Step that does a bounded piece of work, and a Loop that owns the
// goroutine, the wait between steps, the wake-up and the shutdown.
//
//	            ┌────────────── Wake ──────────────┐
//	            ▼                                  │
//	Start ─► wait (interval, or until woken) ─► Step(now) ┬─ worked > 0 ─► Step again
//	            │                                         └─ worked = 0 ─► nap, Step, … ─► wait
//	          Stop ─► Step until worked = 0 (drain) ─► goroutine ends
//
// Tests call Step themselves with a time of their choice; a Loop is only the
// thin shell around it. Services know nothing of each other: they meet in
// watermarks and wakers.
package service

import (
	"context"
	"log/slog"
	"runtime"
	"runtime/pprof"
	"sync"
	"time"
)

// A Service is one background job.
type Service interface {
	// Name labels the goroutine in profiles (svc=name) and errors.
	Name() string
	// Step does one bounded piece of work as of now and reports how much it
	// did, in units of its own; zero means that there was nothing to do. Step
	// is never called concurrently with itself.
	Step(now time.Time) (worked int, err error)
}

// Options are when and how a Loop calls Step.
type Options struct {
	// Interval is the longest wait between two steps.
	Interval time.Duration
	// Timed makes wake-ups not shorten the wait: Step runs once per Interval.
	Timed bool
	// Nap, if positive, is for a service that follows others who do not wake it. After
	// a Step that worked and one that did not, the loop waits only this long, then twice
	// as long, until the wait reaches Interval. So the service follows closely while
	// there is something to follow, and its wake-ups cost next to nothing when there is
	// not. Below a millisecond a nap holds the thread: a timer of the runtime would fire
	// up to a millisecond late.
	Nap time.Duration
	// Waker wakes the loop. It is for a service that has to be constructed with what
	// wakes it. Nil: the loop has one of its own.
	Waker *Waker
	// Nice, if positive, runs the service on a thread of its own with so much
	// less priority (see nice(2)), for work that must not take a processor from
	// those who wait for it. Where threads have no priority nothing happens.
	Nice int
	// Before, if not nil, is called before each Step, and may yield to other goroutines. Within
	// a Step that would cost two switches of threads, since OnStep locks it to one.
	Before func()
	// OnError gets the error that a Step returned. The loop then pauses, even if it is
	// woken, so that a lasting fault is not tried at full speed. With a nil OnError the
	// first error panics: a service that can fail must set it.
	OnError func(name string, err error)
	// OnStep, if not nil, is called after each Step, by the goroutine of the loop. It
	// must not block. The thread's CPU time is read twice for it, 0.3 µs each.
	OnStep func(StepReport)
}

// A StepReport is what one Step took.
type StepReport struct {
	Service string
	Start   time.Time
	Took    time.Duration
	CPU     time.Duration // of the thread; 0 where the system does not count it
	Worked  int
	// Overtaken is by how much others overtook a Follower since its last Step.
	Overtaken int64
}

// A Follower is a Service that is to keep ahead of others.
type Follower interface {
	// Overtaken is by how much others overtook it so far, in units of its own.
	Overtaken() int64
}

// A Loop runs one Service on one goroutine.
type Loop struct {
	svc   Service
	opt   Options
	waker *Waker

	overtaken int64 // of a Follower after its last Step; belongs to the loop's goroutine

	stopOnce sync.Once
	stop     chan struct{}
	done     chan struct{}
}

// New returns a loop that runs svc once it is started. It may be woken before: the
// first Step then follows Start at once.
func New(svc Service, opt Options) *Loop {
	l := &Loop{svc: svc, opt: opt, waker: opt.Waker, stop: make(chan struct{}), done: make(chan struct{})}
	if l.waker == nil {
		l.waker = NewWaker()
	}
	return l
}

// Name is the name of the service.
func (l *Loop) Name() string { return l.svc.Name() }

// Start begins to run the service and returns at once. It is called once.
func (l *Loop) Start() {
	go pprof.Do(context.Background(), pprof.Labels("svc", l.svc.Name()), func(context.Context) { l.run() })
}

// Wake asks for a Step soon. Safe for concurrent use; never blocks.
func (l *Loop) Wake() { l.waker.Wake() }

// Stop drains the service of a loop that was started, waits for its goroutine to end
// and returns. Further calls only wait.
func (l *Loop) Stop() {
	l.stopOnce.Do(func() { close(l.stop) })
	<-l.done
}

func (l *Loop) run() {
	defer close(l.done)
	if l.opt.Nice > 0 {
		// The thread ends with the goroutine, so its priority is never given
		// to another one.
		runtime.LockOSThread()
		lowerPriority(l.opt.Nice)
	}
	timer := time.NewTimer(l.opt.Interval)
	defer timer.Stop()
	for {
		wake := l.waker.C()
		if l.opt.Timed {
			wake = nil
		}
		select {
		case <-l.stop:
			l.drain()
			return
		case <-timer.C:
		case <-wake:
		}
		if l.work() == failed {
			l.pause()
		}
		timer.Reset(l.opt.Interval)
	}
}

// work runs the service until there is nothing to do, naps included, and returns what
// the last Step did.
func (l *Loop) work() (worked int) {
	worked = l.step()
	if l.opt.Timed {
		return worked
	}
	for wait := l.opt.Interval; worked != failed && !l.stopping(); worked = l.step() {
		switch {
		case worked > 0:
			wait = l.opt.Nap
		case wait > 0 && wait < l.opt.Interval:
			nap(wait)
			wait *= 2
		default:
			return worked
		}
	}
	return worked
}

// errorPause is how long a loop leaves a service alone after an error.
const errorPause = 50 * time.Millisecond

func (l *Loop) pause() {
	select {
	case <-time.After(min(errorPause, l.opt.Interval)):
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

// failed is what step returns in place of the work done, after an error.
const failed = -1

// step runs one Step and returns the work done.
func (l *Loop) step() int {
	if l.opt.Before != nil {
		l.opt.Before()
	}
	worked, err := l.report(time.Now())
	if err != nil {
		if l.opt.OnError == nil {
			panic("service " + l.svc.Name() + " failed without an OnError: " + err.Error())
		}
		l.opt.OnError(l.svc.Name(), err)
		return failed
	}
	return worked
}

// report runs one Step and reports it to OnStep.
func (l *Loop) report(now time.Time) (int, error) {
	if l.opt.OnStep == nil {
		return l.svc.Step(now)
	}
	runtime.LockOSThread() // the system counts CPU time by thread
	defer runtime.UnlockOSThread()
	cpu, before := threadCPU(), l.overtaken
	worked, err := l.svc.Step(now)
	if f, ok := l.svc.(Follower); ok {
		l.overtaken = f.Overtaken()
	}
	l.opt.OnStep(StepReport{
		Service: l.svc.Name(), Start: now, Took: time.Since(now), CPU: threadCPU() - cpu,
		Worked: worked, Overtaken: l.overtaken - before,
	})
	return worked, err
}

// WarnOnce returns an OnError that logs a warning whenever a service fails in
// another way than the last time, so that a lasting fault is one line.
func WarnOnce(logger *slog.Logger) func(name string, err error) {
	var mu sync.Mutex
	last := make(map[string]string)
	return func(name string, err error) {
		mu.Lock()
		defer mu.Unlock()
		if text := err.Error(); last[name] != text {
			last[name] = text
			logger.Warn("background service failed; it goes on", "service", name, "err", err)
		}
	}
}

func (l *Loop) drain() {
	for l.step() > 0 {
	}
}
