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
	// maxHolders is how many holders of a lock are followed, if each has waited for the one before.
	maxHolders = 16
)

// A history is the recent past of a Go process.
type history struct {
	goroutines map[trace.GoID]*goroutine
	threads    map[uint32][]span // by thread ID
	pauses     []span            // of the garbage collector
}

func newHistory() *history {
	return &history{goroutines: make(map[trace.GoID]*goroutine), threads: make(map[uint32][]span)}
}

type goroutine struct {
	phases []phase

	// These describe its last slow call.
	operation string
	call      []span // until the tally has it
	callEnd   int64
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
	partition(h.threads[ph.tid], whole, emitAsNotExplained(emit), func(threadSpan span, part period) {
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

// splitRunnable emits spans that say what kept a runnable goroutine from running: a pause of the
// garbage collector, a stall of the thread that ran the goroutine next, or else Go's scheduler.
func (h *history) splitRunnable(ph phase, whole period, emit func(span)) {
	emitThreadPart := func(threadSpan span, part period) {
		if threadSpan.site.state == idle || threadSpan.site.isWork() { // the thread was not stalled
			emit(span{part, schedulerSite})
		} else {
			emit(span{part, threadSpan.site})
		}
	}
	outsidePause := func(part period) { partition(h.threads[ph.tid], part, emitAsNotExplained(emit), emitThreadPart) }
	duringPause := func(_ span, part period) { emit(span{part, gcSite}) }
	partition(h.pauses, whole, outsidePause, duringPause)
}

// splitWaiting emits the spans for a period in which a goroutine waited. A wait for a lock is
// attributed to whatever stalled the lock's holder: if one append waits for the journal, so do the
// appends queued after it. Any other wait is emitted as a single span.
func (h *history) splitWaiting(ph phase, whole period, holdersLeft int, emit func(span)) {
	holder := h.goroutines[ph.waker] // a lock's holder wakes the waiter when it unlocks
	canFollowHolder := holder != nil && holdersLeft > 0
	if ph.site.cause != StoreLock || !canFollowHolder {
		emit(span{whole, ph.site})
		return
	}
	h.split(holder, whole, holdersLeft-1, func(s span) {
		// If the holder ran or waited for something else, it may not have held the lock yet.
		// Report that time as a plain wait for the lock.
		unrelated := s.site.cause == Other || s.site.cause == StorePause
		waitedElsewhere := s.site.state == parked && unrelated
		if waitedElsewhere || s.site.cause == Running || s.site.cause == NotExplained {
			s.site = ph.site
		}
		emit(s)
	})
}

// emitAsNotExplained returns a function that emits a period as time without a known cause.
func emitAsNotExplained(emit func(span)) func(period) {
	return func(p period) { emit(span{p, notExplainedSite}) }
}

func (p period) bounds() period { return p }

// partition walks through the period rest from start to end. It calls onItem for each part that
// overlaps an item, and onGap for each part that overlaps none. The items must be sorted by time.
func partition[T interface{ bounds() period }](items []T, rest period, onGap func(period), onItem func(T, period)) {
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

// appendRecent appends an item. If the slice has grown to a quarter more than historyLength, it is
// first trimmed to its last historyLength items. That margin makes the copying rare.
func appendRecent[T any](items []T, item T) []T {
	if len(items) >= historyLength+historyLength/4 {
		items = append(items[:0], items[len(items)-historyLength:]...)
	}
	return append(items, item)
}

// lastN returns the last n items, or all if there are fewer.
func lastN[T any](items []T, n int) []T { return items[max(len(items)-n, 0):] }
