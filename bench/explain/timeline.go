package explain

import (
	"bytes"
	"cmp"
)

const (
	// tickPeriodNs is the time between two samples of a CPU. It is below Threshold, so that one
	// sample is never a stall, and it is out of step with round timers.
	tickPeriodNs = 811_000
	// maxTickDelayNs is how late a tick may be before its CPU counts as stopped.
	maxTickDelayNs = 200_000
	// minSpanNs is the duration below which a span is not worth its processing.
	minSpanNs = 10_000
	// noTick is the value of cpu.lastTickAt while ticks cannot be expected.
	noTick = 0
	// idleTask is the ID of what an idle CPU runs.
	idleTask = 0
)

type eventKind uint8

const (
	switched       eventKind = iota // the CPU goes from prev to next
	woken                           // next becomes runnable
	ticked                          // a sample of the running thread
	clockThrottled                  // the kernel pauses or resumes the ticks
	eventsLost
)

// An event is something that the kernel reports about one CPU.
type event struct {
	kind       eventKind
	at         int64
	cpu        int      // an index
	pid, tid   uint32   // of the running thread, in this process's PID namespace
	chain      []uint64 // its stack, if the subscription has one
	prev, next task
	prevState  state
	lost       uint64 // number of events
}

// A task is a thread as tracepoints identify it: by its number in the machine's first PID
// namespace.
type task struct {
	id   uint32
	name taskName
}

type taskName [16]byte

func (n taskName) String() string {
	name, _, _ := bytes.Cut(n[:], []byte{0})
	return string(name)
}

// A period lasts from one time until just before another.
type period struct{ from, to int64 }

func (p period) length() int64 { return p.to - p.from }

// clippedTo returns the part of p inside limits. Its length is not positive if there is none.
func (p period) clippedTo(limits period) period {
	return period{max(p.from, limits.from), min(p.to, limits.to)}
}

// A span is a period that a thread or a goroutine spent at one site.
type span struct {
	period
	site *site
}

// endsThread reports whether s is the empty span that follows all others of its thread.
func (s span) endsThread() bool { return s.site.state == unknown }

// A thread is one thread of the traced process.
type thread struct {
	tid              uint32
	name             taskName
	state            state
	stateSince       int64
	chain            []uint64 // its stack in this state, if known
	initialStack     []string // replaces chain for a thread that was blocked before the trace began
	wokenBeforeSleep bool     // a wake-up came while it was still on its way to sleep
	cpuWaitNs        int64    // in all of its stalls
}

// A cpu is what the timeline remembers about one CPU.
type cpu struct {
	current                 task
	currentSince            int64
	lastEventAt, lastTickAt int64    // lastTickAt may be noTick
	ticksWhenIdle           bool     // not every kernel samples an idle CPU
	stops                   []period // the latest in which the CPU did not run
	ranUserCode             []period // the latest in which all ticks hit traced threads outside the kernel
	sampledTask             task     // the thread of the last tick
	sampledChain            []uint64 // its stack, if it is traced
}

// A timeline follows the threads of a process through the events of the whole machine.
type timeline struct {
	symbols  *symbols
	sites    *siteTable
	isTraced func(pid uint32) bool
	// emit gets the spans of each thread in order. The last one has the state unknown and no length.
	emit         func(*thread, span)
	cpuStopState state // cpuStolen or cpuFrozen
	traceStart   int64 // spans do not begin earlier
	quotas       quotas
	// readThreads returns the threads and their present states; see existingThreads.
	readThreads func() map[uint32]*thread

	threads    map[uint32]*thread // by task.id or provisionalID
	cpus       []cpu
	nameBuffer []string // reused to resolve stacks
}

// add updates the states of the threads and CPUs with the kernel's next event. Events must come in
// the order of their times.
func (l *timeline) add(e *event) {
	for e.cpu >= len(l.cpus) {
		l.cpus = append(l.cpus, cpu{})
	}
	c := &l.cpus[e.cpu]
	switch e.kind {
	case eventsLost:
		l.restart()
	case clockThrottled:
		c.lastTickAt = noTick // so that the missing ticks do not look like a stopped CPU
	case woken:
		c.detectStop(e.at)
		l.wake(e, c)
	case ticked:
		c.detectStop(e.at)
		l.endInitialWait(e, c)
		l.tick(e, c)
	case switched:
		c.detectStop(e.at)
		l.endInitialWait(e, c)
		l.switchOut(e, c)
		l.switchIn(e, c)
	}
}

// restart forgets the states of the threads after events were lost, and reads them again. A thread
// that hangs has no further event that would reveal it.
func (l *timeline) restart() {
	var lastEventAt int64
	for _, c := range l.cpus {
		lastEventAt = max(lastEventAt, c.lastEventAt)
	}
	l.endAllThreads(lastEventAt)
	l.threads = l.readThreads()
}

// detectStop checks whether the CPU was stopped, for example by the hypervisor, before its event at
// the time now. It is called for every tick, wake-up and context switch.
//
// A running CPU reports a clock tick every tickPeriodNs. If the tick is more than maxTickDelayNs
// late, the time since it was due is added to c.stops.
func (c *cpu) detectStop(now int64) {
	const keptStops = 32
	tickDue := c.lastTickAt + tickPeriodNs
	if tickDue < c.lastEventAt { // the CPU has run since then, so count from that event instead
		tickDue = c.lastEventAt + tickPeriodNs
	}
	isSampled := c.current.id != idleTask || c.ticksWhenIdle // some kernels omit an idle CPU's ticks
	tickExpected := c.lastTickAt != noTick && isSampled
	if tickExpected && now-tickDue > maxTickDelayNs {
		c.stops = append(lastN(c.stops, keptStops), period{tickDue, now})
	}
	c.lastEventAt = now
}

// provisionalID returns a temporary key in timeline.threads for a thread that has not run yet. The
// usual key is the thread's ID on the host, which a tracer in a container learns only when the
// thread runs. No real ID has the high bit set.
func provisionalID(tid uint32) uint32 { return tid | 1<<31 }

// endInitialWait ends a wait that began before the trace, once the event e shows that the thread is
// running.
//
// In a container, such a thread is kept under a provisional ID, because its ID on the host is not
// yet known. endInitialWait emits the wait and removes that entry. For other threads it does
// nothing.
func (l *timeline) endInitialWait(e *event, c *cpu) {
	id := provisionalID(e.tid)
	t := l.threads[id]
	if t != nil {
		l.changeState(t, unknown, c.currentSince, c) // the wait ended when it got this CPU
		l.endThread(id)
	}
}

// wake handles a wake-up event from the CPU c, and makes the woken thread runnable.
//
// If the hypervisor had stopped c until just now, the wake-up is probably late. An idle thread's
// sleep since the start of that stop is then reported as wokenLate, which blames the hypervisor.
func (l *timeline) wake(e *event, c *cpu) {
	t := l.threads[e.next.id]
	if t == nil { // not a traced thread
		return
	}
	if t.state == running || t.state == runnable {
		t.wokenBeforeSleep = true
		return
	}
	hypervisorStoppedCPU := l.cpuStopState == cpuStolen && len(c.stops) > 0
	if t.state == idle && hypervisorStoppedCPU {
		lastStop := c.stops[len(c.stops)-1]
		justResumed := e.at-lastStop.to < maxTickDelayNs
		if justResumed {
			l.changeState(t, wokenLate, lastStop.from, c)
		}
	}
	l.changeState(t, runnable, e.at, c)
}

// tick handles a clock tick, which samples the stack that is running on a CPU. If the thread is
// traced, its time since the previous tick or context switch is emitted as a span with that stack.
// The sample is also kept in c, to explain later what other threads were waiting for.
func (l *timeline) tick(e *event, c *cpu) {
	previousTickAt := c.lastTickAt
	c.lastTickAt = e.at
	c.sampledTask = c.current
	// c.current is not known before the first switch. e.pid alone does not show an idle CPU either,
	// because in a container it is 0 for all processes of the host.
	if c.currentSince != 0 && c.current.id == idleTask && e.pid == idleTask {
		c.ticksWhenIdle = true // not every kernel samples an idle CPU, but this one does
	}
	c.sampledChain = c.sampledChain[:0]
	t := l.threads[c.current.id]
	if t == nil || t.state != running {
		return
	}
	if len(userFrames(e.chain)) == len(e.chain) { // a throttled thread may still run in the kernel
		c.addUserCode(period{max(previousTickAt, c.currentSince), e.at})
	}
	c.sampledChain = append(c.sampledChain, e.chain...)
	t.chain = append(t.chain[:0], e.chain...)
	l.changeState(t, running, e.at, c) // the state stays the same, but a new span begins
}

// addUserCode adds p to c.ranUserCode, and closes a gap that is too short for a tick.
func (c *cpu) addUserCode(p period) {
	if n := len(c.ranUserCode); n > 0 && p.from-c.ranUserCode[n-1].to < tickPeriodNs {
		c.ranUserCode[n-1].to = p.to
		return
	}
	c.ranUserCode = appendRecent(c.ranUserCode, p)
}

// switchOut ends the running span of the thread that leaves the CPU, and records its new state and
// stack. A thread of a traced process is added to l.threads when it is first seen here.
func (l *timeline) switchOut(e *event, c *cpu) {
	t := l.threads[e.prev.id]
	if t == nil {
		if !l.isTraced(e.pid) {
			return
		}
		t = &thread{tid: e.tid}
		l.threads[e.prev.id] = t
	}
	t.name = e.prev.name
	if t.state != running {
		t.state = unknown // its switch onto this CPU was missed, so emit no span for that time
	}
	l.changeState(t, e.prevState, e.at, c)
	t.chain = append(t.chain[:0], e.chain...)
	if e.prevState == unknown { // the thread has exited
		l.endThread(e.prev.id)
	}
}

// switchIn records which thread gets the CPU. If the thread is traced, its wait ends and it becomes
// running.
func (l *timeline) switchIn(e *event, c *cpu) {
	c.current = e.next
	c.currentSince = e.at
	t := l.threads[e.next.id]
	if t == nil {
		return
	}
	if t.state == running {
		t.state = unknown // its switch off the previous CPU was missed, so emit no span for that time
	} else if t.wokenBeforeSleep { // it has only waited for a CPU
		t.state = runnable
	}
	l.changeState(t, running, e.at, c)
	t.chain = t.chain[:0] // its stack is unknown until the next tick
	t.wokenBeforeSleep = false
}

// changeState puts t into the state next at the time now, and emits the time that t spent in its
// old state as a span.
//
// If t was running or runnable, it was also delayed whenever the CPU c was stopped, for example by
// the hypervisor. Each such stop gets its own span: running, stopped, running. So does each part
// of a wait for a CPU in which t was throttled.
func (l *timeline) changeState(t *thread, next state, now int64, c *cpu) {
	whole := period{max(t.stateSince, l.traceStart), now}
	var stops, throttledParts []period
	if t.state == running || t.state == runnable {
		stops = c.stops
	}
	cpuUser := noCPUUser
	if t.state == runnable && whole.length() > tickPeriodNs {
		throttledParts = l.quotas.throttledParts(whole, c)
		if len(throttledParts) == 0 { // otherwise, that program only took a CPU that t could not use
			cpuUser = l.cpuUserSince(whole.from, c)
		}
	}
	emitOwn := func(p period) { l.emitSpan(t, t.state, p, cpuUser) }
	emitStopped := func(_, p period) { l.emitSpan(t, l.cpuStopState, p, noCPUUser) }
	emitThrottled := func(_, p period) { l.emitSpan(t, throttled, p, noCPUUser) }
	partition(throttledParts, whole, func(p period) { partition(stops, p, emitOwn, emitStopped) }, emitThrottled)
	t.state = next
	t.stateSince = max(now, t.stateSince) // some callers pass a time in the past
	t.initialStack = nil
}

// emitSpan reports to l.emit that t spent the period p in the state st, together with the function
// names of t's stack. It skips very short periods and the state unknown.
func (l *timeline) emitSpan(t *thread, st state, p period, cpuUser string) {
	if st == unknown || p.length() < minSpanNs {
		return
	}
	chain := t.chain
	if st != blocked && st != running {
		chain = userFrames(chain) // kernel frames do not explain the other states
	}
	l.nameBuffer = append(l.nameBuffer[:0], t.initialStack...)
	l.nameBuffer = l.symbols.appendNames(l.nameBuffer, chain)
	l.emit(t, span{p, l.sites.intern(st, l.nameBuffer, cpuUser)})
}

// cpuUserSince returns the name of the goroutine or thread in the last sample of the CPU c. It
// returns noCPUUser if the CPU was idle then, or has not been sampled since the given time.
func (l *timeline) cpuUserSince(since int64, c *cpu) string {
	if c.lastTickAt <= since || c.sampledTask.id == idleTask {
		return noCPUUser
	}
	l.nameBuffer = l.symbols.appendNames(l.nameBuffer[:0], userFrames(c.sampledChain))
	return cmp.Or(goroutineJob(l.nameBuffer), threadGroup(c.sampledTask.name))
}

// endAllThreads emits the waits that are still in progress at the time now, and then forgets all
// threads and CPUs.
func (l *timeline) endAllThreads(now int64) {
	for id, t := range l.threads {
		end := now
		if t.state == runnable {
			end = l.quotas.knownUntil(now)
		}
		if t.state != running {
			// The thread's CPU is unknown. An empty cpu attributes no time to a stopped CPU.
			l.changeState(t, unknown, end, new(cpu))
		}
		l.endThread(id)
	}
	clear(l.cpus)
}

// endThread emits an empty span with the state unknown, which marks the end of a thread, and
// forgets the thread.
func (l *timeline) endThread(id uint32) {
	l.emit(l.threads[id], span{site: l.sites.intern(unknown, nil, noCPUUser)})
	delete(l.threads, id)
}
