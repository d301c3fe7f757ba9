package measure

import (
	"slices"
	"sort"
	"sync"
	"time"

	"commitlab/bench/hist"
	"commitlab/bench/result"
)

// This file measures how file deletions affect the latency of concurrent operations, such as
// appends. With Plan.Bystanders, each operation is recorded as "inside" if it overlapped a
// deletion or a short margin after it, and as "outside" otherwise:
//
//	deletion         ├──────────┤··margin··┤
//	operations    ├─┤  ├─┤    ├──────┤   ├─┤    ├─┤
//	              out  inside   inside   inside  outside
//
// The store reports a deletion only after it has ended (Events.Disturb), so operations are held for
// classifyDelay before they are classified. If a deletion takes longer than that, the operations at
// its start are wrongly counted as outside. The result reports how much time was affected.
//
// The main operation's latency is also grouped into before, during and after each type of event,
// such as a file roll (result.Phase).

// timeRange is a period within a benchmark run, such as an operation or a file deletion.
type timeRange struct{ start, end time.Duration }

const (
	sortPeriod = 20 * time.Millisecond
	// classifyDelay is how long to wait before checking whether an operation overlapped a file
	// deletion. The wait is needed because the store reports a deletion only after it has ended.
	classifyDelay = time.Second
	// spansKept is the total number of operations that the workers can buffer for the check for
	// overlap with file deletions. The buffers are emptied every sortPeriod. Operations that do not
	// fit are counted as lost.
	spansKept    = 1 << 16
	minSpansKept = 1 << 10
	// batchSpans is the number of operations that one batch holds. It is fixed because batches are
	// reused: if they could grow, each would eventually be as large as the largest burst.
	batchSpans = 1 << 8
	// disturbancesKept is how many old background events of each type, such as file deletions, are
	// remembered. An operation that is recorded late can then still be checked for overlap with
	// them.
	disturbancesKept = 64
)

// sorter splits operation latencies into two groups: operations that overlapped a file deletion and
// those that did not. It runs in its own goroutine during measurement.
type sorter struct {
	workers []*Worker // immutable, like all fields above mu
	events  *Events   // nil if the target reports no events
	margin  time.Duration
	op      string // name of the primary operation

	mu              sync.Mutex    // guards all fields below
	waiting         []batch       // oldest first
	free            [][]timeRange // buffers available for new batches
	windows         []timeRange   // file deletion steps plus a margin; sorted and disjoint
	near            []timeRange   // all events plus a margin on both sides; sorted and disjoint
	eventPhases     []*eventPhases
	classifiedUntil time.Duration // operations that ended before this time are classified
	inside, outside hist.Dist     // latencies of the current reporting interval
	unsorted        time.Duration
	lost            uint64
	past            pastWindows
}

// pastWindows holds the count and total duration of old file deletion steps whose individual time
// ranges have been discarded.
type pastWindows struct {
	count int
	time  time.Duration
	end   time.Duration // end of the latest deletion step
}

func (p *pastWindows) add(windows []timeRange) {
	for _, w := range windows {
		if p.count > 0 {
			w.start = max(w.start, p.end) // a long step may overlap discarded ones
		}
		p.count, p.time, p.end = p.count+1, p.time+max(w.end-w.start, 0), max(w.end, p.end)
	}
}

// batch is a group of completed operations waiting to be checked for overlap with file deletions.
// Its until field is the time at which they were collected.
type batch struct {
	until time.Duration
	spans []timeRange
}

// eventPhases holds the latency of the benchmark's main operation before, during and after one type
// of background event, such as a file roll.
type eventPhases struct {
	name   string
	times  []timeRange // sorted and disjoint
	phases [len(result.Phases)]hist.Dist
}

// newSorter returns a sorter for the given workers, and allocates their buffers for it.
func newSorter(workers []*Worker, events *Events, plan Plan) *sorter {
	for _, w := range workers {
		w.rec.keepSpans(max(spansKept/len(workers), minSpansKept))
	}
	return &sorter{workers: workers, events: events, margin: plan.Margin, op: plan.Primary}
}

// run periodically collects completed operations and checks them for overlap with file deletions,
// until the stop channel is closed.
func (s *sorter) run(now func() time.Duration, stop <-chan struct{}) {
	ticker := time.NewTicker(sortPeriod)
	defer ticker.Stop()
	for {
		select {
		case <-stop:
			return
		case <-ticker.C:
			t := now()
			s.gather(t)
			s.classify(t - classifyDelay)
		}
	}
}

// gather collects the operations and background events, such as file deletions, that were recorded
// since the last call.
func (s *sorter) gather(now time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.beginBatch(now)
	for _, w := range s.workers {
		taken := w.rec.exchangeSpans()
		s.keep(taken.spans)
		s.lost += taken.lost
		taken.reset()
	}
	if s.events != nil {
		for _, d := range s.events.takeUnsorted() {
			s.disturb(d)
		}
	}
}

// beginBatch appends an empty batch to the queue of operations awaiting classification. The caller
// must hold mu.
func (s *sorter) beginBatch(until time.Duration) {
	b := batch{until: until}
	if n := len(s.free); n > 0 {
		b.spans = s.free[n-1]
		s.free = slices.Delete(s.free, n-1, n)
	} else {
		b.spans = make([]timeRange, 0, batchSpans)
	}
	s.waiting = append(s.waiting, b)
}

// keep queues operations for classification, starting a new batch whenever the last one is full.
// The caller must hold mu.
func (s *sorter) keep(spans []timeRange) {
	for {
		b := &s.waiting[len(s.waiting)-1]
		n := min(len(spans), batchSpans-len(b.spans))
		b.spans, spans = append(b.spans, spans[:n]...), spans[n:]
		if len(spans) == 0 {
			return
		}
		s.beginBatch(b.until)
	}
}

// disturb records the time range of a file deletion step or file roll that the store reported. The
// caller must hold mu.
func (s *sorter) disturb(d disturbance) {
	if d.cause == result.DestroyStep {
		if d.start < s.classifiedUntil {
			s.unsorted += min(d.end, s.classifiedUntil) - d.start
		}
		s.windows = join(s.windows, timeRange{d.start, d.end + s.margin})
	}
	s.near = join(s.near, timeRange{d.start - s.margin, d.end + s.margin})
	i := slices.IndexFunc(s.eventPhases, func(e *eventPhases) bool { return e.name == d.name })
	if i < 0 {
		i = len(s.eventPhases)
		s.eventPhases = append(s.eventPhases, &eventPhases{name: d.name})
		for phase := range result.Phases {
			s.eventPhases[i].phases[phase].Prefault()
		}
	}
	s.eventPhases[i].times = join(s.eventPhases[i].times, d.timeRange)
}

// join inserts d into a sorted list of time ranges and merges ranges that overlap or touch.
func join(all []timeRange, d timeRange) []timeRange {
	first := after(all, d.start)
	last := first
	for last < len(all) && all[last].start <= d.end {
		d.start, d.end = min(d.start, all[last].start), max(d.end, all[last].end)
		last++
	}
	return slices.Replace(all, first, last, d)
}

// after returns the index of the first range in a sorted list that ends at or after t.
func after(all []timeRange, t time.Duration) int {
	return sort.Search(len(all), func(i int) bool { return all[i].end >= t })
}

// classify processes the operations collected up to the given time. It records each latency in one
// of two distributions, depending on whether the operation overlapped a file deletion.
func (s *sorter) classify(until time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	done := 0
	for _, b := range s.waiting {
		if b.until > until {
			break
		}
		for _, op := range b.spans {
			into := &s.outside
			if op.overlaps(s.windows) {
				into = &s.inside
			}
			if op.overlaps(s.near) {
				s.recordAround(op)
			}
			into.Record(int64(op.end-op.start), 1)
		}
		if len(s.free) <= len(s.waiting)/8 { // keep a few buffers, and free the rest after a burst
			s.free = append(s.free, b.spans[:0])
		}
		s.classifiedUntil = b.until
		done++
	}
	s.waiting = slices.Delete(s.waiting, 0, done)
	s.forget()
}

// forget discards old background events that no pending operation can overlap. The caller must hold
// mu.
func (s *sorter) forget() {
	old := func(all []timeRange) int { return max(after(all, s.classifiedUntil)-disturbancesKept, 0) }
	s.past.add(s.windows[:old(s.windows)])
	s.windows = slices.Delete(s.windows, 0, old(s.windows))
	s.near = slices.Delete(s.near, 0, old(s.near))
	for _, e := range s.eventPhases {
		e.times = slices.Delete(e.times, 0, old(e.times))
	}
}

func (op timeRange) overlaps(all []timeRange) bool {
	i := after(all, op.start)
	return i < len(all) && all[i].start <= op.end
}

// recordAround records the latency of op as before, during or after each type of background event
// that happened close to it.
func (s *sorter) recordAround(op timeRange) {
	for _, e := range s.eventPhases {
		next := after(e.times, op.start)
		var phase result.Phase
		switch {
		case op.overlaps(e.times):
			phase = result.During
		case next > 0 && e.times[next-1].end+s.margin >= op.start:
			phase = result.After
		case next < len(e.times) && e.times[next].start-s.margin <= op.end:
			phase = result.Before
		default:
			continue
		}
		e.phases[slices.Index(result.Phases[:], phase)].Record(int64(op.end-op.start), 1)
	}
}

// finish checks all remaining operations for overlap with file deletions. It is called after the
// workers have stopped.
func (s *sorter) finish(now time.Duration) {
	s.gather(now)
	s.classify(now)
}

// take returns the latencies classified since the last call, split by whether the operation
// overlapped a file deletion. The final call also returns the distributions before, during and
// after each type of event. Those are too many to write in every reporting interval.
func (s *sorter) take(last bool) []result.OpTimes {
	s.mu.Lock()
	defer s.mu.Unlock()
	ticks := []result.OpTimes{
		{Name: result.InsideOp(s.op), Service: s.inside.Clone()},
		{Name: result.OutsideOp(s.op), Service: s.outside.Clone()},
	}
	s.inside.Reset()
	s.outside.Reset()
	if !last {
		return ticks
	}
	for _, e := range s.eventPhases {
		for i, phase := range result.Phases {
			ticks = append(ticks, result.OpTimes{Name: result.AroundOp(s.op, phase, e.name), Service: e.phases[i].Clone()})
		}
	}
	return ticks
}

// disturbed returns the number and total duration of the periods in which the store was deleting a
// file. Each period is extended by a short time (Plan.Margin) past the end of the deletion. Call
// disturbed only after sorter.finish.
func (s *sorter) disturbed() *result.Disturbed {
	s.mu.Lock()
	defer s.mu.Unlock()
	all := s.past
	all.add(s.windows)
	return &result.Disturbed{MarginNs: int64(s.margin), Count: all.count, TimeNs: int64(all.time), UnsortedNs: int64(s.unsorted), Lost: s.lost}
}
