package measure

import (
	"runtime"
	"slices"
	"time"

	"commitlab/bench/pace"
	"commitlab/bench/result"
)

const (
	// slowAfter is the service time above which an operation is inspected: the worker reads its
	// thread's accounting and derives the operation's own time from it. For a shorter operation,
	// own time equals service time.
	slowAfter = 20 * time.Microsecond
	// maxReadingAge is how old the last accounting reading may be when an operation starts. An
	// older reading is refreshed first, which costs 0.35 µs once every 200 µs.
	maxReadingAge = 200 * time.Microsecond
	// A worker that is waiting for a due time refreshes its accounting reading if the reading is
	// older than idleRefreshAge and the due time is more than idleRefreshMargin away.
	idleRefreshAge    = maxReadingAge / 2
	idleRefreshMargin = 3 * time.Microsecond
	// readingError is the measurement error between the monotonic clock and the thread's CPU clock.
	// Smaller differences between the two are ignored.
	readingError = 2 * time.Microsecond
)

// reading is a snapshot of the kernel's accounting for one thread, taken at one time on the run's
// clock. All counters are totals since the thread started.
type reading struct {
	at                     time.Duration
	cpu                    time.Duration
	voluntary, involuntary int64 // context switches due to blocking and to preemption
	minor, major           int64 // page faults
	delay                  time.Duration
	hasDelay               bool // whether the kernel reports the run delay
}

// minus returns the difference between r and an earlier reading. In the result, the field at holds
// the time between the two readings.
func (r reading) minus(o reading) reading {
	return reading{
		at: r.at - o.at, cpu: r.cpu - o.cpu,
		voluntary: r.voluntary - o.voluntary, involuntary: r.involuntary - o.involuntary,
		minor: r.minor - o.minor, major: r.major - o.major,
		delay: r.delay - o.delay, hasDelay: r.hasDelay && o.hasDelay,
	}
}

// ownTime returns an operation's own time: its service time minus the time that its thread lost to
// preemption or to the hypervisor. d is the change in the thread's accounting over a period that
// contains the operation and little else. The result never exceeds service.
//
// A thread without a voluntary context switch never blocked, so any time that is not CPU time was
// lost. If the thread did block, CPU time cannot distinguish blocking from waiting for a CPU
// afterwards. In that case only the run delay is subtracted, if the kernel reports it.
func ownTime(service time.Duration, d reading) time.Duration {
	var lost time.Duration
	switch {
	case d.voluntary == 0:
		lost = d.at - d.cpu
	case d.hasDelay:
		lost = d.delay
	}
	if lost < readingError {
		return service
	}
	return max(service-lost, 0)
}

// threadSource reads the kernel's accounting for the calling thread. Each worker has its own
// threadSource, and the worker's goroutine must stay locked to one thread between two readings that
// are compared.
type threadSource interface {
	// read returns a new reading. before is the previous reading, whose run delay is reused if the
	// thread has had no context switch since.
	read(clock *pace.Clock, before reading) reading
	close()
}

// account tracks the CPU time, context switches and page faults of one worker's thread.
type account struct {
	clock    *pace.Clock
	source   threadSource // nil if own time is not available
	last     reading
	seen     time.Duration     // when the worker last read the clock
	bind     func(worker bool) // Plan.Bind; may be nil
	readings uint64            // readings taken for operations and not yet recorded
	cost     time.Duration     // duration of one reading

	// spun is how long the worker has spun while waiting for due times, and stalls lists the gaps
	// longer than readingError that it saw while spinning. Both are reset when they are recorded. A
	// gap longer than slowAfter counts as a stall only if the thread's accounting shows neither a
	// context switch nor steal time.
	spun   time.Duration
	stalls []time.Duration
	idle   bool // whether the worker has only spun since it last read the clock
}

// maxStalls is the maximum number of stalls that a worker keeps between two operations.
const maxStalls = 16

// lock locks the goroutine to its OS thread. The kernel's accounting is per thread, so the
// goroutine must resume on the same thread after the Go scheduler preempts it.
func (a *account) lock() {
	runtime.LockOSThread()
	a.last, a.seen, a.idle = reading{}, -time.Hour, false // they may describe another thread
	if a.bind != nil {
		a.bind(true)
	}
}

// unlock undoes lock, so that the goroutine does not occupy a thread while it waits.
func (a *account) unlock() {
	if a.bind != nil {
		a.bind(false)
	}
	runtime.UnlockOSThread()
}

// open locks the calling goroutine to its thread until close is called, and measures how long it
// takes to read the thread's accounting.
func (a *account) open(source threadSource) {
	a.lock()
	a.source = source
	a.stalls = make([]time.Duration, 0, maxStalls)
	var took [15]time.Duration
	for i := range took {
		start := a.clock.Now()
		a.read()
		took[i] = a.clock.Now() - start
	}
	slices.Sort(took[:])
	a.cost, a.readings = took[len(took)/2], 0
}

func (a *account) close() {
	a.source.close()
	a.unlock()
}

func (a *account) read() {
	a.last = a.source.read(a.clock, a.last)
	a.readings++
}

// ready prepares the accounting for an operation that is about to start, and returns the
// operation's start time. It takes a new reading if force is set, if the last reading is too old,
// or if the worker has not read the clock recently. This keeps an earlier preemption from being
// subtracted from the operation.
func (a *account) ready(start time.Duration, force bool) time.Duration {
	if a.source == nil {
		return start
	}
	gap := start - a.seen
	if !force && gap <= slowAfter && start-a.last.at <= maxReadingAge {
		a.noteWait(gap, &a.last)
		return start
	}
	before := a.last
	for range 3 { // retry if the thread was preempted just after the reading
		a.read()
		start = a.clock.Now()
		if start-a.last.at <= slowAfter {
			break
		}
	}
	a.noteWait(gap, &before)
	return start
}

// waiting is called on each iteration while the worker spins. left is the time remaining until the
// next operation is due.
func (a *account) waiting(now, left time.Duration) {
	before, gap := a.last, now-a.seen
	renew := left > idleRefreshMargin && (gap > slowAfter || now-before.at > idleRefreshAge)
	if renew {
		a.last = a.source.read(a.clock, a.last) // not charged to any operation
	}
	a.noteWait(gap, &before)
	a.seen, a.idle = now, !renew
}

// noteWait records the gap between two clock readings, provided that the worker only spun between
// them. before is the accounting reading from before the gap.
//
// The last iteration of a spin is recorded too, because a stall that is longer than the interval
// between two operations always ends in that iteration.
func (a *account) noteWait(gap time.Duration, before *reading) {
	if !a.idle {
		return
	}
	stall := gap > readingError
	if gap <= slowAfter {
		a.spun += gap
	} else {
		d := a.last.minus(*before)
		stolen := ownTime(gap, d) <= gap/2 // steal time is a separate tail class
		stall = before.at > 0 && d.at > 0 && d.voluntary+d.involuntary == 0 && !stolen
	}
	if stall && len(a.stalls) < maxStalls {
		a.stalls = append(a.stalls, gap)
	}
}

// own returns the own time of the operation that has just ended. inspected reports whether the
// operation was slow enough to be inspected, and d is the change in the thread's accounting. If
// always is set, d is also filled in for a fast operation.
func (a *account) own(start, end time.Duration, always bool) (own time.Duration, d reading, inspected bool) {
	a.seen, a.idle = end, false
	service := end - start
	if a.source == nil || service <= slowAfter && !always {
		return service, d, false
	}
	before := a.last
	a.read()
	a.seen = a.last.at
	d = a.last.minus(before)
	if service <= slowAfter {
		return service, d, false
	}
	return ownTime(service, d), d, true
}

// account describes how the run measured own times, or why it could not.
func (r *run) account() *result.Accounting {
	switch {
	case r.tally != nil && r.tally.Accounting != nil:
		return r.tally.Accounting
	case r.tally != nil:
		return &result.Accounting{Why: "the measured program does not record own time"}
	case !r.accounting:
		return &result.Accounting{Why: r.plan.noOwnReason}
	}
	a := &result.Accounting{
		Own: true, Sources: []string{"thread CPU clock", "rusage"},
		SlowAfterNs: int64(slowAfter), Inspected: r.sum.inspected, TakenOutNs: int64(r.sum.takenOut),
		ErrorNs: int64(readingError),
	}
	if r.sum.hasDelay {
		a.Sources = append(a.Sources, "run delay")
	}
	if done := r.sum.done + r.sum.late; done > 0 {
		a.CostNs = float64(r.sum.accounted) / float64(done)
	}
	return a
}
