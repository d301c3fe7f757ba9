package explain

import (
	"bytes"
	"cmp"
	"strings"
)

const (
	// joinGap is the longest work between two waits of one stall. Fifty page faults in a row stall a
	// thread even if the disk answers each in 0.1 ms.
	joinGap = 100_000
	// maxParts is the number of spans after which a stall is counted, even if it continues.
	maxParts = 4096
)

// threadStalls joins the spans of each thread into stalls.
type threadStalls struct {
	tally   *tally
	current map[*thread]*threadStall
	pause   period // of a JVM; the latest
}

type threadStall struct {
	parts []span
	lost  int64
	inGo  *site // of its last part with Go functions, or nil
}

func newThreadStalls(to *tally) *threadStalls {
	return &threadStalls{tally: to, current: make(map[*thread]*threadStall)}
}

// add takes the next span of a thread. A wait extends the thread's stall, and sleep ends it.
func (ts *threadStalls) add(t *thread, s span) {
	if pausesJVM(t.name) {
		ts.extendPause(s)
	}
	stall := ts.current[t]
	if stall == nil {
		stall = new(threadStall)
		ts.current[t] = stall
	}
	switch {
	case s.site.state == unknown:
		ts.finish(t, stall)
		delete(ts.current, t)
	case s.site.isAsleep():
		ts.finish(t, stall)
	case !s.site.isWork():
		if stall.endsBefore(s) {
			ts.finish(t, stall)
		}
		stall.parts = append(stall.parts, s)
		stall.lost += s.length()
		if s.site.inGo {
			stall.inGo = s.site
		}
	}
}

// endsBefore reports whether a span begins a new stall. A loop of slow syncs has many stalls, not one.
func (stall *threadStall) endsBefore(s span) bool {
	if len(stall.parts) == 0 {
		return false
	}
	if s.site.inGo && stall.inGo != nil && s.site.operation != stall.inGo.operation {
		return true // the thread has moved on to other work
	}
	last := stall.parts[len(stall.parts)-1]
	worked := s.from-last.to > joinGap
	blocksAgain := stall.lost > int64(Threshold) && s.site.state == blocked
	return worked || blocksAgain || len(stall.parts) == maxParts
}

// finish counts a thread's stall if it is long enough, and resets it.
func (ts *threadStalls) finish(t *thread, stall *threadStall) {
	if stall.lost > int64(Threshold) {
		operation := threadGroup(t.name)
		if stall.inGo != nil {
			operation = cmp.Or(stall.inGo.operation, operation)
		}
		ts.tally.add(operation, stall.parts)
	}
	*stall = threadStall{parts: stall.parts[:0]}
}

// pausesJVM reports whether a thread is one of those that HotSpot runs while it has stopped all Java
// threads. The stopped threads themselves look idle.
func pausesJVM(name taskName) bool {
	return bytes.HasPrefix(name[:], []byte("GC Thread#")) || bytes.HasPrefix(name[:], []byte("VM Thread\x00"))
}

// extendPause joins the spans of the threads of pausesJVM. A pause begins when one of them runs.
func (ts *threadStalls) extendPause(s span) {
	switch {
	case s.site.isAsleep(): // not part of a pause
	case s.site.state == unknown:
		ts.finishPause()
	case s.from <= ts.pause.to+joinGap:
		ts.pause.to = max(ts.pause.to, s.to)
	case s.site.state == running:
		ts.finishPause()
		ts.pause = s.period
	}
}

func (ts *threadStalls) finishPause() {
	ts.tally.addToMachine(span{ts.pause, gcSite})
	ts.pause = period{}
}

// threadGroup returns a thread's name without its number, so that a pool has one row.
func threadGroup(name taskName) string {
	full := name.String()
	if strings.HasPrefix(full, "kworker/") {
		return "kworker"
	}
	return cmp.Or(strings.TrimRight(full, "0123456789-_#/: "), full, "unnamed thread")
}
