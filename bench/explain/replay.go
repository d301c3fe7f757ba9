package explain

import (
	"bufio"
	"io"
	"strings"

	"golang.org/x/exp/trace"

	"commitlab/bench/internal/calltrace"
)

// spanLookaheadNs is how far the kernel's spans are read beyond the end of a call. The span in
// which the call ends lasts until the next tick, which the hypervisor can delay.
const spanLookaheadNs = 200_000_000

// A replay reads Go's execution trace and the kernel's spans side by side. It keeps the recent
// history, and splits each slow call when it reaches its mark.
type replay struct {
	*history
	tally        *tally
	tracedPeriod period

	spanReader     *bufio.Reader
	spansReadUntil int64
	clockOffset    int64 // from the trace's clock to CLOCK_MONOTONIC
	gcPauseStart   int64 // 0 before the first pause
	siteByStack    map[trace.Stack]*site
	goSites        *siteTable
	spanSites      *siteTable
}

// splitSlowCalls replays Go's execution trace together with the kernel's spans, splits each slow
// call into its causes, and adds the calls to t.tally. The tracer must have stopped.
func splitSlowCalls(goTrace, spans *spool, t *tracer) error {
	stream, err := goTrace.rewind()
	if err != nil {
		return err
	}
	events, err := trace.NewReader(stream)
	if err != nil {
		return err
	}
	r := &replay{
		history:      newHistory(),
		tally:        t.tally,
		tracedPeriod: t.tracedPeriod,
		siteByStack:  make(map[trace.Stack]*site),
		goSites:      newSiteTable(),
		spanSites:    t.timeline.sites,
	}
	defer r.tallyPendingCalls() // even after an error, because a killed store leaves an incomplete trace
	r.spanReader, err = spans.rewind()
	if err != nil {
		return err
	}
	for {
		e, err := events.ReadEvent()
		if err == io.EOF {
			return nil
		}
		if err != nil {
			return err
		}
		if err := r.addEvent(&e); err != nil {
			return err
		}
	}
}

func (r *replay) addEvent(e *trace.Event) error {
	at := int64(e.Time()) + r.clockOffset // in CLOCK_MONOTONIC, like the kernel's spans
	switch e.Kind() {
	case trace.EventSync: // a new generation (section) of the trace begins
		if clocks := e.Sync().ClockSnapshot; clocks != nil {
			r.clockOffset = int64(clocks.Mono) - int64(clocks.Trace)
		}
		clear(r.siteByStack) // a stack is valid for one generation of the trace
	case trace.EventStateTransition:
		r.addTransition(e, at)
	case trace.EventRangeBegin, trace.EventRangeEnd:
		r.recordGCPause(e, at)
	case trace.EventLog:
		log := e.Log()
		operation, from, to, ok := calltrace.ParseMark(log.Category, log.Message)
		if ok && to-from > int64(r.tally.threshold) {
			return r.addCall(e.Goroutine(), operation, period{from, to})
		}
	}
	return nil
}

// addTransition records a goroutine's change of scheduler state in its history, which has one phase
// for each period in a state. If the goroutine has exited, its last slow call is counted, and the
// goroutine is forgotten.
func (r *replay) addTransition(e *trace.Event, at int64) {
	change := e.StateTransition()
	if change.Resource.Kind != trace.ResourceGoroutine {
		return
	}
	oldState, newState := change.Goroutine()
	if oldState == newState {
		return // not a change: the trace periodically repeats the state of each goroutine
	}
	id := change.Resource.Goroutine()
	g := r.goroutines[id]
	if g == nil {
		g = new(goroutine)
		r.goroutines[id] = g
	}
	next := phase{period: period{at, forever}, state: newState, tid: uint32(e.Thread())}
	if newState == trace.GoWaiting || newState == trace.GoSyscall {
		next.site = r.siteOf(change)
	}
	g.beginPhase(next, e.Goroutine())
	if newState == trace.GoNotExist {
		r.tallyPendingCall(g)
		delete(r.goroutines, id)
	}
}

// siteOf returns the site (the stack and its cause) at which a goroutine begins to wait or makes a
// system call. It caches the sites by stack.
func (r *replay) siteOf(change trace.StateTransition) *site {
	if change.Reason == "preempted" { // the runtime has suspended the goroutine to inspect its stack
		return schedulerSite
	}
	if change.Stack == trace.NoStack {
		return notExplainedSite
	}
	if r.siteByStack[change.Stack] == nil {
		var names []string
		for frame := range change.Stack.Frames() {
			names = append(names, frame.Func)
		}
		r.siteByStack[change.Stack] = r.goSites.intern(parked, names, noCPUUser)
	}
	return r.siteByStack[change.Stack]
}

// recordGCPause records the start or the end of a stop-the-world pause. It ignores other ranges.
func (r *replay) recordGCPause(e *trace.Event, at int64) {
	if !strings.HasPrefix(e.Range().Name, "stop-the-world (GC") {
		return
	}
	if e.Kind() == trace.EventRangeBegin {
		r.gcPauseStart = at
	} else if r.gcPauseStart != 0 { // 0 if the pause began before the trace
		pause := span{period{r.gcPauseStart, at}.clippedTo(r.tracedPeriod), gcSite}
		r.gcPauses = appendRecent(r.gcPauses, pause)
		r.tally.addMachineStall(pause)
	}
}

// addCall explains a slow call of a goroutine by splitting it into spans, each with one cause.
//
// The spans are kept in the goroutine's pendingSpans until tallyPendingCall counts them, because
// the next call may overlap this one. Overlapping calls of the same operation form one stall. They
// occur when several messages wait for the dispatcher.
func (r *replay) addCall(id trace.GoID, operation string, call period) error {
	g := r.goroutines[id]
	if g == nil { // without its history, the call cannot be split
		return nil
	}
	extendsLastCall := call.from < g.lastCallEnd && operation == g.lastOperation
	if !extendsLastCall || len(g.pendingSpans) >= maxStallSpans {
		r.tallyPendingCall(g)
	}
	afterLastCall := period{g.lastCallEnd, forever} // so that an overlap is not counted twice
	call = call.clippedTo(r.tracedPeriod).clippedTo(afterLastCall)
	if call.length() <= 0 {
		return nil
	}
	if err := r.loadSpansUntil(call.to + spanLookaheadNs); err != nil {
		return err
	}
	g.lastOperation = operation
	g.lastCallEnd = call.to
	r.split(g, call, maxHolderChain, func(s span) {
		// The store pauses on purpose while it destroys a file. That is not lost time.
		isPacing := operation == Destroy && s.site.cause == StorePause
		if !isPacing {
			g.pendingSpans = append(g.pendingSpans, s)
		}
	})
	return nil
}

// tallyPendingCall adds the collected spans of g's last slow call to the tally, and clears them.
func (r *replay) tallyPendingCall(g *goroutine) {
	if len(g.pendingSpans) > 0 {
		r.tally.addCall(g.lastOperation, g.pendingSpans)
		g.pendingSpans = g.pendingSpans[:0]
	}
}

func (r *replay) tallyPendingCalls() {
	for _, g := range r.goroutines {
		r.tallyPendingCall(g)
	}
}

// loadSpansUntil loads the kernel's saved spans into r.threadSpans, until a span ends at or after
// the given time. Each call continues where the previous one stopped.
func (r *replay) loadSpansUntil(until int64) error {
	for r.spansReadUntil < until {
		tid, s, err := readSpan(r.spanReader, r.spanSites)
		if err == io.EOF { // the trace ended before that time
			return nil
		}
		if err != nil {
			return err
		}
		r.threadSpans[tid] = appendRecent(r.threadSpans[tid], s)
		r.spansReadUntil = s.to
	}
	return nil
}
