package measure

import (
	"runtime"
	"slices"
	"time"

	"commitlab/bench/pace"
	"commitlab/bench/result"
)

const (
	// SlowAfter is the service time from which an operation is looked into: its
	// thread's accounting is read and its own time derived. The own time of a
	// shorter one is its service time.
	slowAfter = 20 * time.Microsecond
	// snapshotAge is how old the reading before an operation may be. One that is
	// older is taken anew before the operation starts: 0.35 µs for each 200 µs.
	maxReadingAge = 200 * time.Microsecond
	// spareAge and spareTime are the age from which a reading is renewed while a
	// worker waits for a due time, and how far that must be off.
	idleRefreshAge    = maxReadingAge / 2
	idleRefreshMargin = 3 * time.Microsecond
	// readingError is the disagreement of the clock and the thread's CPU clock that
	// proves nothing.
	readingError = 2 * time.Microsecond
)

// reading is the accounting of a thread by the kernel, all of it since the thread
// began, at one time of the run's clock.
type reading struct {
	at                     time.Duration
	cpu                    time.Duration
	voluntary, involuntary int64 // context switches: blocked, and preempted
	minor, major           int64 // page faults
	delay                  time.Duration
	hasDelay               bool // the kernel keeps the run delay
}

// minus is what happened since an earlier reading; at is then the time between the two.
func (r reading) minus(o reading) reading {
	return reading{
		at: r.at - o.at, cpu: r.cpu - o.cpu,
		voluntary: r.voluntary - o.voluntary, involuntary: r.involuntary - o.involuntary,
		minor: r.minor - o.minor, major: r.major - o.major,
		delay: r.delay - o.delay, hasDelay: r.hasDelay && o.hasDelay,
	}
}

// ownTime is the own time of an operation by what its thread's accounting shows of
// the stretch d, which holds the operation and little else; see the package
// comment. It is never more than service.
//
// Without a voluntary switch the thread was never blocked: what is not CPU time is
// time in which it was runnable and did not run, or was stolen from it. With one,
// blocked time looks like the wait for a processor after it, so that only
// the run delay is taken out, and without a run delay nothing.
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

// threadSource reads the accounting of the calling thread. It belongs to one
// worker, whose goroutine is locked to its thread while the readings are compared.
type threadSource interface {
	// read takes a reading. It is called with that of before, whose run delay still
	// holds if the thread was not switched since.
	read(clock *pace.Clock, before reading) reading
	close()
}

// account keeps the accounting of one worker's thread.
type account struct {
	clock    *pace.Clock
	source   threadSource // nil where own time is not available
	last     reading
	seen     time.Duration     // the worker's latest reading of the clock
	bind     func(worker bool) // Plan.Bind; may be nil
	readings uint64            // for operations, since they were last counted
	cost     time.Duration     // of one reading

	// What happens to a thread that only waits, since it was last counted: how long the
	// worker spun, and its stalls of more than readingError. Those of more than SlowAfter
	// count only if the accounting shows nothing: no switch, and no steal.
	spun   time.Duration
	stalls []time.Duration
	idle   bool // the worker has done nothing but spin since seen
}

// mostStalls is how many stalls are kept from one operation to the next.
const maxStalls = 16

// lock binds the goroutine to its thread, since the kernel accounts for threads: a
// goroutine that the Go scheduler preempts continues on the same one.
func (a *account) lock() {
	runtime.LockOSThread()
	a.last, a.seen, a.idle = reading{}, -time.Hour, false // of another thread
	if a.bind != nil {
		a.bind(true)
	}
}

// unlock is the opposite of lock, for a wait.
func (a *account) unlock() {
	if a.bind != nil {
		a.bind(false)
	}
	runtime.UnlockOSThread()
}

// open locks the calling goroutine to its thread, until close, and measures what a reading
// of its accounting costs.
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

// ready takes a reading where the last one is too old for an operation that starts
// now, and where the worker did not see the clock for a while: whatever took the
// thread's processor meanwhile is then no part of the stretch that the operation is
// judged by. It returns the start of the operation.
//
// anew takes a reading in any case.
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
	for range 3 { // again if the thread was preempted right there
		a.read()
		start = a.clock.Now()
		if start-a.last.at <= slowAfter {
			break
		}
	}
	a.noteWait(gap, &before)
	return start
}

// waiting is called while the worker spins, left before the due time.
func (a *account) waiting(now, left time.Duration) {
	before, gap := a.last, now-a.seen
	renew := left > idleRefreshMargin && (gap > slowAfter || now-before.at > idleRefreshAge)
	if renew {
		a.last = a.source.read(a.clock, a.last) // costs no operation anything
	}
	a.noteWait(gap, &before)
	a.seen, a.idle = now, !renew
}

// noteWait notes the time between two readings of the clock, if the worker did nothing but spin
// in it. before is the reading of its accounting before that.
//
// Note: the last turn of a spin counts too. A stall that is longer than the time between two
// operations always ends there.
func (a *account) noteWait(gap time.Duration, before *reading) {
	if !a.idle {
		return
	}
	stall := gap > readingError
	if gap <= slowAfter {
		a.spun += gap
	} else {
		d := a.last.minus(*before)
		stolen := ownTime(gap, d) <= gap/2 // an operation would have that as its class
		stall = before.at > 0 && d.at > 0 && d.voluntary+d.involuntary == 0 && !stolen
	}
	if stall && len(a.stalls) < maxStalls {
		a.stalls = append(a.stalls, gap)
	}
}

// own is the own time of an operation that ended just now. looked reports that it
// was slow and looked into, and d what the accounting showed: also of an ordinary one if
// anyway is set.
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

// account is where the run's own times come from.
func (r *run) account() *result.Accounting {
	switch {
	case r.tally != nil && r.tally.Accounting != nil:
		return r.tally.Accounting
	case r.tally != nil:
		return &result.Accounting{Why: "the program that was measured does not record it"}
	case !r.accounting:
		return &result.Accounting{Why: r.plan.noOwnReason}
	}
	a := &result.Accounting{
		Own: true, Sources: []string{"thread CPU clock", "rusage"},
		SlowAfterNs: int64(slowAfter), LookedInto: r.sum.inspected, TakenOutNs: int64(r.sum.takenOut),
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
