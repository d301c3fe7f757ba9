package explain

import (
	"bufio"
	"io"
	"strings"

	"golang.org/x/exp/trace"

	"commitlab/bench/explain/calltrace"
)

// spanLead is how far the kernel's spans are read beyond the end of a call. The span in which the
// call ends lasts until the next tick, which the hypervisor can delay.
const spanLead = 200_000_000

// A replay reads Go's execution trace and the kernel's spans side by side. It keeps the recent
// history, and splits each slow call when it reaches its mark.
type replay struct {
	*history
	tally  *tally
	traced period

	spans      *bufio.Reader
	spansUntil int64
	offset     int64 // from the trace's clock to CLOCK_MONOTONIC
	pauseStart int64 // of the garbage collector, or 0
	stackSites map[trace.Stack]*site
	goSites    *siteTable
	spanSites  *siteTable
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
		history:    newHistory(),
		tally:      t.tally,
		traced:     t.traced,
		stackSites: make(map[trace.Stack]*site),
		goSites:    newSiteTable(),
		spanSites:  t.timeline.sites,
	}
	defer r.finishCalls() // even after an error, because a killed store leaves an incomplete trace
	r.spans, err = spans.rewind()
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
		if err := r.add(&e); err != nil {
			return err
		}
	}
}

// add processes the next event of the execution trace.
func (r *replay) add(e *trace.Event) error {
	at := int64(e.Time()) + r.offset // in CLOCK_MONOTONIC, like the kernel's spans
	switch e.Kind() {
	case trace.EventSync: // a new generation (section) of the trace begins
		if clocks := e.Sync().ClockSnapshot; clocks != nil {
			r.offset = int64(clocks.Mono) - int64(clocks.Trace)
		}
		clear(r.stackSites) // a stack is valid for one generation of the trace
	case trace.EventStateTransition:
		r.transition(e, at)
	case trace.EventRangeBegin, trace.EventRangeEnd:
		r.markPause(e, at)
	case trace.EventLog:
		log := e.Log()
		if operation, from, to, ok := calltrace.ParseMark(log.Category, log.Message); ok {
			return r.addCall(e.Goroutine(), operation, period{from, to})
		}
	}
	return nil
}

// transition begins a new phase of the goroutine whose state changes. If the goroutine has exited,
// its last slow call is counted, and the goroutine is forgotten.
func (r *replay) transition(e *trace.Event, at int64) {
	change := e.StateTransition()
	if change.Resource.Kind != trace.ResourceGoroutine {
		return
	}
	oldState, newState := change.Goroutine()
	if oldState == newState {
		return // repeated at the start of each generation
	}
	id := change.Resource.Goroutine()
	g := r.goroutines[id]
	if g == nil {
		g = new(goroutine)
		r.goroutines[id] = g
	}
	// The phase is open-ended until the goroutine's next transition.
	next := phase{period: period{at, forever}, state: newState, tid: uint32(e.Thread())}
	if newState == trace.GoWaiting || newState == trace.GoSyscall {
		next.site = r.siteOf(change)
	}
	g.beginPhase(next, e.Goroutine())
	if newState == trace.GoNotExist {
		r.finishCall(g)
		delete(r.goroutines, id)
	}
}

// siteOf returns the site at which a goroutine begins to wait or makes a system call.
func (r *replay) siteOf(change trace.StateTransition) *site {
	if change.Reason == "preempted" { // the runtime inspects the goroutine's stack
		return schedulerSite
	}
	if change.Stack == trace.NoStack {
		return notExplainedSite
	}
	if r.stackSites[change.Stack] == nil {
		var names []string
		for frame := range change.Stack.Frames() {
			names = append(names, frame.Func)
		}
		r.stackSites[change.Stack] = r.goSites.intern(parked, names, noCPUUser)
	}
	return r.stackSites[change.Stack]
}

// markPause records the start or the end of a pause of the garbage collector.
func (r *replay) markPause(e *trace.Event, at int64) {
	if !strings.HasPrefix(e.Range().Name, "stop-the-world (GC") {
		return
	}
	if e.Kind() == trace.EventRangeBegin {
		r.pauseStart = at
	} else if r.pauseStart != 0 { // 0 if the pause began before the trace
		pause := span{period{r.pauseStart, at}.clippedTo(r.traced), gcSite}
		r.pauses = appendRecent(r.pauses, pause)
		r.tally.addToMachine(pause)
	}
}

// addCall splits a slow call into spans, and collects them in the goroutine until finishCall counts
// them. Overlapping calls of the same operation are joined into one stall. Calls overlap when
// several messages wait for the dispatcher.
func (r *replay) addCall(id trace.GoID, operation string, call period) error {
	g := r.goroutines[id]
	if g == nil { // without its history, the call cannot be split
		return nil
	}
	extendsLastCall := call.from < g.callEnd && operation == g.operation
	if !extendsLastCall || len(g.call) >= maxParts {
		r.finishCall(g)
	}
	notYetCounted := period{g.callEnd, forever}
	call = call.clippedTo(r.traced).clippedTo(notYetCounted)
	if call.length() <= 0 {
		return nil
	}
	if err := r.readSpans(call.to + spanLead); err != nil {
		return err
	}
	g.operation = operation
	g.callEnd = call.to
	r.split(g, call, maxHolders, func(s span) {
		isPacing := operation == Destroy && s.site.cause == StorePause // not part of the destroy latency
		if !isPacing {
			g.call = append(g.call, s)
		}
	})
	return nil
}

// finishCall adds the collected spans of g's last slow call to the tally, and clears them.
func (r *replay) finishCall(g *goroutine) {
	if len(g.call) > 0 {
		r.tally.addCall(g.operation, g.call)
		g.call = g.call[:0]
	}
}

func (r *replay) finishCalls() {
	for _, g := range r.goroutines {
		r.finishCall(g)
	}
}

// readSpans adds the kernel's spans up to the given time to the history.
func (r *replay) readSpans(until int64) error {
	for r.spansUntil < until {
		tid, s, err := readSpan(r.spans, r.spanSites)
		if err == io.EOF { // the trace ended before that time
			return nil
		}
		if err != nil {
			return err
		}
		r.threads[tid] = appendRecent(r.threads[tid], s)
		r.spansUntil = s.to
	}
	return nil
}
