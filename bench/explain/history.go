package explain

import (
	"math"
	"sort"

	"golang.org/x/exp/trace"
)

const (
	forever = math.MaxInt64
	// historyLength is the least number of spans that is kept of each thread and goroutine. What a call
	// did before them is not explained.
	historyLength = 1 << 14
	// maxHolderChain is how many holders of a lock are followed, if each has waited for the one
	// before.
	maxHolderChain = 16
)

// A history is the recent past of a Go process.
type history struct {
	goroutines  map[trace.GoID]*goroutine
	threadSpans map[uint32][]span // by thread ID
	gcPauses    []span
}

func newHistory() *history {
	return &history{goroutines: make(map[trace.GoID]*goroutine), threadSpans: make(map[uint32][]span)}
}

type goroutine struct {
	phases []phase

	// These describe its last slow call.
	lastOperation string
	lastCallEnd   int64
	pendingSpans  []span // not yet added to the tally
}

// A phase is a period that a goroutine spent in one state of Go's scheduler.
type phase struct {
	period
	state trace.GoState
	tid   uint32     // the thread that ran it; for a runnable goroutine, the one that ran it next
	site  *site      // where it waited or made a system call
	waker trace.GoID // the goroutine that ended its wait
}

// beginPhase ends the current phase of g, and appends next. waker is the goroutine that caused
// the change of state.
func (g *goroutine) beginPhase(next phase, waker trace.GoID) {
	if len(g.phases) > 0 {
		current := &g.phases[len(g.phases)-1]
		// A correction of the clock's offset must not give the current phase a negative length.
		next.from = max(next.from, current.from)
		current.to = next.from
		current.waker = waker
		if current.state == trace.GoRunnable {
			current.tid = next.tid // only now is it known which thread it was waiting for
		}
	}
	g.phases = appendRecent(g.phases, next)
}

// split divides the period whole into spans that say what g was doing, and emits them in order. A
// wait for a lock is attributed to the lock's holder, through a chain of at most holdersLeft
// goroutines.
func (h *history) split(g *goroutine, whole period, holdersLeft int, emit func(span)) {
	partition(g.phases, whole, emitAsNotExplained(emit), func(ph phase, part period) {
		switch ph.state {
		case trace.GoRunnable:
			h.splitRunnable(ph, part, emit)
		case trace.GoWaiting:
			h.splitWaiting(ph, part, holdersLeft, emit)
		default: // running or in a system call
			h.splitOnThread(ph, part, emit)
		}
	})
}

// splitOnThread emits the spans for a period in which a goroutine was running or in a system call.
// The causes come from the kernel's spans for the goroutine's thread.
func (h *history) splitOnThread(ph phase, whole period, emit func(span)) {
	partition(h.threadSpans[ph.tid], whole, emitAsNotExplained(emit), func(threadSpan span, part period) {
		switch {
		case threadSpan.site.state != idle: // the kernel knows the cause
			emit(span{part, threadSpan.site})
		case ph.state == trace.GoSyscall: // asleep in a system call, which the Go stack explains
			emit(span{part, ph.site})
		default: // asleep outside a system call, so Go's runtime has suspended the goroutine
			h.splitRunnable(ph, part, emit)
		}
	})
}

// splitRunnable explains why a runnable goroutine did not run during the period whole. It emits
// each part of that period with the first cause that applies:
//
//   - The garbage collector had paused the program.
//   - The thread that ran the goroutine next (ph.tid) was stalled. The part gets that stall's
//     cause.
//   - That thread was idle or working, so the goroutine waited for Go's scheduler.
func (h *history) splitRunnable(ph phase, whole period, emit func(span)) {
	emitThreadPart := func(threadSpan span, part period) {
		if threadSpan.site.state == idle || threadSpan.site.isCPUWork() { // the thread was not stalled
			emit(span{part, schedulerSite})
		} else {
			emit(span{part, threadSpan.site})
		}
	}
	outsidePause := func(part period) {
		partition(h.threadSpans[ph.tid], part, emitAsNotExplained(emit), emitThreadPart)
	}
	duringPause := func(_ span, part period) { emit(span{part, gcSite}) }
	partition(h.gcPauses, whole, outsidePause, duringPause)
}

// splitWaiting emits spans that explain why a goroutine waited during the period whole.
//
// Most waits become a single span. A wait for a lock instead gets the causes that stalled the
// lock's holder: if one append waits for the journal, so do the appends queued after it. The holder
// may itself wait for a lock, and holdersLeft limits that recursion.
func (h *history) splitWaiting(ph phase, whole period, holdersLeft int, emit func(span)) {
	holder := h.goroutines[ph.waker] // a lock's holder wakes the waiter when it unlocks
	canFollowHolder := holder != nil && holdersLeft > 0
	if ph.site.cause != StoreLock || !canFollowHolder {
		emit(span{whole, ph.site})
		return
	}
	h.split(holder, whole, holdersLeft-1, func(s span) {
		// The holder may not have had the lock yet during s, so blame it only for a clear stall.
		if !s.site.isClearStall() {
			s.site = ph.site // report a plain wait for the lock
		}
		emit(s)
	})
}

// emitAsNotExplained returns a function that emits a period as time without a known cause.
func emitAsNotExplained(emit func(span)) func(period) {
	return func(p period) { emit(span{p, notExplainedSite}) }
}

func (p period) bounds() period { return p }

// partition walks through a period from start to end. It calls onItem for each part that
// overlaps an item, and onGap for each part that overlaps none. The items must be sorted by time.
func partition[T interface{ bounds() period }](items []T, whole period, onGap func(period), onItem func(T, period)) {
	rest := whole
	first := sort.Search(len(items), func(i int) bool { return items[i].bounds().to > rest.from })
	for _, item := range items[first:] {
		part := item.bounds().clippedTo(rest)
		if part.from >= rest.to { // this item and all later ones begin after rest
			break
		}
		if part.length() <= 0 {
			continue
		}
		if part.from > rest.from {
			onGap(period{rest.from, part.from})
		}
		onItem(item, part)
		rest.from = part.to
	}
	if rest.length() > 0 {
		onGap(rest)
	}
}

// appendRecent appends an item to a history of bounded size, which keeps at least the last
// historyLength items. Older items are dropped in batches, so that copying is rare.
func appendRecent[T any](items []T, item T) []T {
	if len(items) >= historyLength+historyLength/4 {
		items = append(items[:0], items[len(items)-historyLength:]...)
	}
	return append(items, item)
}

// lastN returns the last n items, or all if there are fewer.
func lastN[T any](items []T, n int) []T { return items[max(len(items)-n, 0):] }
