package measure

import (
	"runtime"
	"slices"
	"time"

	"commitlab/bench/pace"
	"commitlab/bench/result"
)

const (
	// slowAfter is the duration above which an operation counts as slow. After a slow operation,
	// the worker reads its thread's kernel counters to find out how long it waited for a CPU.
	// Faster operations are assumed not to have waited.
	slowAfter = 20 * time.Microsecond
	// maxReadingAge is the maximum age of a worker's snapshot of its thread's kernel counters when
	// an operation starts. An older snapshot is refreshed first, which takes 0.35 µs.
	maxReadingAge = 200 * time.Microsecond
	// A worker uses idle time to refresh the snapshot of its thread's kernel counters. It does so
	// if the snapshot is older than idleRefreshAge and the next operation is more than
	// idleRefreshMargin away.
	idleRefreshAge    = maxReadingAge / 2
	idleRefreshMargin = 3 * time.Microsecond
	// readingError is the measurement error between the monotonic clock and the thread's CPU clock.
	// Smaller differences between the two are ignored.
	readingError = 2 * time.Microsecond
)

// reading is a snapshot of the kernel's counters for one thread: CPU time, context switches, page
// faults and time spent waiting for a CPU. All are totals since the thread started.
type reading struct {
	at                     time.Duration
	cpu                    time.Duration
	voluntary, involuntary int64 // context switches due to blocking and to preemption
	minor, major           int64 // page faults
	delay                  time.Duration
	hasDelay               bool // whether the kernel reports time spent waiting for a CPU
}

// minus returns the change in each counter, and in the timestamp, since the earlier snapshot o.
func (r reading) minus(o reading) reading {
	return reading{
		at: r.at - o.at, cpu: r.cpu - o.cpu,
		voluntary: r.voluntary - o.voluntary, involuntary: r.involuntary - o.involuntary,
		minor: r.minor - o.minor, major: r.major - o.major,
		delay: r.delay - o.delay, hasDelay: r.hasDelay && o.hasDelay,
	}
}

// ownTime returns an operation's own time, which is its duration minus the time lost to preemption
// or to the hypervisor. d is the change in the thread's kernel counters across the operation. The
// result never exceeds the duration.
//
// If the thread never blocked, all time that is not CPU time was lost. If it did block, only the
// time spent waiting on the run queue is subtracted, provided that the kernel reports it.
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

// threadSource reads the kernel's counters (CPU time, context switches, page faults) for the
// calling thread. Each worker has its own. Two snapshots are comparable only if the goroutine
// stayed locked to one thread between them.
type threadSource interface {
	// read returns a new snapshot of the thread's counters. If there has been no context switch
	// since the previous snapshot, which the caller passes in, the run queue wait time is copied
	// from it.
	read(clock *pace.Clock, before reading) reading
	close()
}

// account tracks the CPU time, context switches and page faults of one worker's thread.
type account struct {
	clock    *pace.Clock
	source   threadSource // nil if per-thread kernel counters are not used
	last     reading
	seen     time.Duration     // when the worker last read the clock
	bind     func(worker bool) // Plan.Bind; may be nil
	readings uint64            // snapshots taken whose overhead is not yet recorded
	cost     time.Duration     // time needed to take one snapshot

	// spun is how long the worker has busy-waited for its next operation. stalls lists the
	// unexpected gaps between consecutive clock reads during that wait, which indicate brief pauses
	// of the machine. Gaps longer than slowAfter are left out if a context switch or steal time
	// explains them. Both fields are reset once recorded.
	spun   time.Duration
	stalls []time.Duration
	idle   bool // whether the worker has only spun since it last read the clock
}

// maxStalls is the maximum number of brief machine pauses that a worker remembers while it
// busy-waits for its next operation.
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

// unlock releases the goroutine from its OS thread, so that it does not occupy the thread while it
// waits.
func (a *account) unlock() {
	if a.bind != nil {
		a.bind(false)
	}
	runtime.UnlockOSThread()
}

// open locks the calling goroutine to its OS thread until the close method is called. It also
// measures the overhead of reading the thread's kernel counters.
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

// ready is called just before an operation and returns the operation's start time. It refreshes the
// snapshot of the thread's kernel counters if the snapshot may be stale or the parameter "force" is
// true. Otherwise an earlier preemption could be attributed to this operation.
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

// waiting is called repeatedly while the worker busy-waits for its next operation. It keeps the
// snapshot of the thread's kernel counters fresh. The parameter "left" is the remaining wait.
func (a *account) waiting(now, left time.Duration) {
	before, gap := a.last, now-a.seen
	renew := left > idleRefreshMargin && (gap > slowAfter || now-before.at > idleRefreshAge)
	if renew {
		a.last = a.source.read(a.clock, a.last) // not charged to any operation
	}
	a.noteWait(gap, &before)
	a.seen, a.idle = now, !renew
}

// noteWait records the time between two clock reads of a busy-waiting worker. A long gap is stored
// as a brief pause of the machine. The parameter "before" holds the thread's kernel counters from
// before the gap.
//
// The final iteration of a wait must be recorded too, because a long pause always ends in that
// iteration.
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

// own returns the own time (duration excluding waits for a CPU) of the operation that has just
// ended. For a slow operation it reads the thread's kernel counters, returns their change in d and
// sets inspected. If the parameter "always" is true, d is filled in for fast operations too.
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

// account describes how the benchmark run separated waits for a CPU from operation latency, or why
// it could not.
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
