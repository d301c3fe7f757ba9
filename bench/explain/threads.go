package explain

import (
	"cmp"
	"strings"
	"time"
)

const (
	// maxJoinGapNs is the longest work between two waits of one stall. Fifty page faults in a row
	// stall a thread even if the disk answers each in 0.1 ms.
	maxJoinGapNs = 100_000
	// maxStallSpans is the number of spans after which a stall is counted, even if it continues.
	maxStallSpans = 4096
)

// threadStalls joins the spans of each thread into stalls.
type threadStalls struct {
	tally      *tally
	openStalls map[*thread]*threadStall
}

// A threadStall is a series of waits of one thread, with little work between them.
type threadStall struct {
	parts      []span
	lostNs     int64
	lastGoSite *site // of its last part with Go functions, or nil
}

func newThreadStalls(to *tally) *threadStalls {
	return &threadStalls{tally: to, openStalls: make(map[*thread]*threadStall)}
}

// add takes the next span of a thread, and joins waits that follow each other closely into one
// stall. The stall is kept in ts.openStalls between calls, and is counted when it finishes. Work on
// a CPU is not part of a stall.
func (ts *threadStalls) add(t *thread, s span) {
	stall := ts.openStalls[t]
	if stall == nil {
		stall = new(threadStall)
		ts.openStalls[t] = stall
	}
	switch {
	case s.endsThread():
		ts.finish(t, stall)
		delete(ts.openStalls, t)
	case s.site.isAsleep():
		ts.finish(t, stall)
	case !s.site.isCPUWork(): // a wait
		if stall.endsBefore(s) {
			ts.finish(t, stall)
		}
		stall.parts = append(stall.parts, s)
		stall.lostNs += s.length()
		if s.site.hasGoFrames {
			stall.lastGoSite = s.site
		}
	}
}

// endsBefore reports whether the thread's next wait begins a new stall instead of extending this
// one.
func (stall *threadStall) endsBefore(next span) bool {
	if len(stall.parts) == 0 {
		return false
	}
	bothHaveGoStacks := next.site.hasGoFrames && stall.lastGoSite != nil
	if bothHaveGoStacks && next.site.operation != stall.lastGoSite.operation {
		return true // the thread has moved on to other work
	}
	last := stall.parts[len(stall.parts)-1]
	workedBetween := next.from-last.to > maxJoinGapNs
	// Once a stall is long enough to be reported, blocking again begins a new one. Otherwise a loop
	// of slow syncs would appear as a single stall.
	blocksAgain := stall.lostNs > int64(Threshold) && next.site.state == blocked
	return workedBetween || blocksAgain || len(stall.parts) == maxStallSpans
}

// finish adds a thread's stall to the tally if the stall exceeds its threshold, and then resets the
// stall. The operation comes from the Go stack, or else is the name of the thread's group.
func (ts *threadStalls) finish(t *thread, stall *threadStall) {
	if stall.lostNs > int64(ts.tally.threshold) {
		operation := threadGroup(t.name)
		if stall.lastGoSite != nil {
			operation = cmp.Or(stall.lastGoSite.operation, operation)
		}
		ts.tally.addStall(operation, stall.parts)
		for _, s := range stall.parts {
			if s.site.cause.isCPUWait() && !matchesAny(operation, backgroundThreads) {
				t.cpuWaitNs += s.length()
			}
		}
		ts.tally.mostCPUWait = max(ts.tally.mostCPUWait, time.Duration(t.cpuWaitNs))
	}
	*stall = threadStall{parts: stall.parts[:0]} // reuses the slice
}

// threadGroup returns a thread's name without its number, so that a pool has one row.
func threadGroup(name taskName) string {
	full := name.String()
	if strings.HasPrefix(full, "kworker/") { // such as kworker/u8:2, whose suffix also has letters
		return "kworker"
	}
	if full == "" {
		return "unnamed thread"
	}
	withoutNumber := strings.TrimRight(full, "0123456789-_#/: ")
	if withoutNumber == "" { // the name is only a number
		return full
	}
	return withoutNumber
}
