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

// begin ends the current phase. The given goroutine has caused the change.
func (g *goroutine) begin(next phase, by trace.GoID) {
	if len(g.phases) > 0 {
		last := &g.phases[len(g.phases)-1]
		next.from = max(next.from, last.from) // the clock's offset is corrected now and then
		last.to = next.from
		last.waker = by
		if last.state == trace.GoRunnable {
			last.tid = next.tid
		}
	}
	g.phases = appendRecent(g.phases, next)
}

// split emits spans that cover a period of a goroutine exactly. It follows a wait for a lock through
// at most the given number of holders.
func (h *history) split(g *goroutine, whole period, holders int, emit func(span)) {
	cover(g.phases, whole, notExplained(emit), func(ph phase, p period) {
		switch ph.state {
		case trace.GoRunnable:
			h.splitRunnable(ph, p, emit)
		case trace.GoWaiting:
			h.splitWaiting(ph, p, holders, emit)
		default:
			h.splitOnThread(ph, p, emit)
		}
	})
}

// splitOnThread gives a running goroutine the spans of its thread.
func (h *history) splitOnThread(ph phase, whole period, emit func(span)) {
	cover(h.threads[ph.tid], whole, notExplained(emit), func(s span, p period) {
		switch {
		case s.site.state != idle:
			emit(span{p, s.site})
		case ph.state == trace.GoSyscall:
			emit(span{p, ph.site})
		default: // only the runtime sleeps without announcing a system call
			h.splitRunnable(ph, p, emit)
		}
	})
}

// splitRunnable finds what kept a goroutine from running: the garbage collector, a stall of the
// thread that ran it next, or else Go's scheduler.
func (h *history) splitRunnable(ph phase, whole period, emit func(span)) {
	outsidePause := func(rest period) {
		cover(h.threads[ph.tid], rest, notExplained(emit), func(s span, p period) {
			if s.site.state == idle || s.site.isWork() {
				s.site = schedulerSite
			}
			emit(span{p, s.site})
		})
	}
	cover(h.pauses, whole, outsidePause, func(_ span, p period) { emit(span{p, gcSite}) })
}

// splitWaiting charges the wait for a lock to whatever stalled the goroutine that released it. If one
// append waits for the journal, the others wait for the journal too.
func (h *history) splitWaiting(ph phase, whole period, holders int, emit func(span)) {
	holder := h.goroutines[ph.waker]
	if ph.site.cause != StoreLock || holder == nil || holders == 0 {
		emit(span{whole, ph.site})
		return
	}
	h.split(holder, whole, holders-1, func(s span) {
		// If the holder ran or waited for something else, it may not have held the lock yet.
		unrelated := s.site.cause == Other || s.site.cause == StorePause
		waitedElsewhere := s.site.state == parked && unrelated
		if waitedElsewhere || s.site.cause == Running || s.site.cause == NotExplained {
			s.site = ph.site
		}
		emit(s)
	})
}

// notExplained returns a function that emits a period as time without a known cause.
func notExplained(emit func(span)) func(period) {
	return func(p period) { emit(span{p, notExplainedSite}) }
}

func (p period) bounds() period { return p }

// cover divides a period among some items, which are in order. It calls found for the part of each
// item, and missing for the parts without one.
func cover[T interface{ bounds() period }](items []T, rest period, missing func(period), found func(T, period)) {
	first := sort.Search(len(items), func(i int) bool { return items[i].bounds().to > rest.from })
	for _, item := range items[first:] {
		part := item.bounds().within(rest)
		if part.from >= rest.to {
			break
		}
		if part.length() <= 0 {
			continue
		}
		if part.from > rest.from {
			missing(period{rest.from, part.from})
		}
		found(item, part)
		rest.from = part.to
	}
	if rest.length() > 0 {
		missing(rest)
	}
}

// appendRecent appends an item, and now and then drops all but the last historyLength.
func appendRecent[T any](items []T, item T) []T {
	if len(items) >= historyLength+historyLength/4 {
		items = append(items[:0], items[len(items)-historyLength:]...)
	}
	return append(items, item)
}

// lastN returns the last n items, or all if there are fewer.
func lastN[T any](items []T, n int) []T { return items[max(len(items)-n, 0):] }
