package measure

import (
	"slices"
	"sort"
	"sync"
	"time"

	"commitlab/bench/hist"
	"commitlab/bench/result"
)

// A bystander is an operation that runs while the target does background work that may slow it
// down, such as an append while a file is being deleted. That background work is called a
// disturbance. Each operation listed in Plan.Bystanders is recorded in one of two distributions,
// depending on whether it overlapped a disturbance or the margin after it:
//
//	disturbance      ├──────────┤··margin··┤
//	operations    ├─┤  ├─┤    ├──────┤   ├─┤    ├─┤
//	              out  inside   inside   inside  outside
//
// The target reports a disturbance only after it has ended (Events.Disturb), so operations are
// classified with a delay of classifyDelay. If a disturbance lasts longer than that, the operations
// at its start have already been counted as outside. The result reports how much time was affected.
//
// Primary operations are also grouped by whether they ran before, during or after each kind of
// event, such as a file roll or a step in deleting a file (result.Phase).

// span is the start and end time of one operation listed in Plan.Bystanders.
type span struct {
	bystander  int // index in Plan.Bystanders
	start, end time.Duration
}

// timeRange is a period on the run's clock, such as a GC pause or a file deletion.
type timeRange struct{ start, end time.Duration }

const (
	sortPeriod = 20 * time.Millisecond
	// classifyDelay is how long the sorter holds an operation before classifying it, so that the
	// target has time to report any disturbance that overlapped the operation.
	classifyDelay = time.Second
	// spansKept is the number of operations that all workers together can buffer during one
	// sortPeriod. Further operations are counted as lost.
	spansKept    = 1 << 16
	minSpansKept = 1 << 10
	// batchSpans is the fixed capacity of a batch of spans. If reused batches could grow, all of
	// them would eventually reach the size of the largest burst in a long run.
	batchSpans = 1 << 8
	// disturbancesKept is the number of past disturbances of each kind that the sorter keeps after
	// all operations waiting for them are classified. They are needed for operations that are
	// recorded late.
	disturbancesKept = 64
)

// sorter classifies the workers' operations by whether they overlapped a disturbance, such as a
// file deletion. It runs in its own goroutine during the measured window.
type sorter struct {
	workers []*Worker // immutable, like all fields above mu
	events  *Events   // nil if the target reports no events
	margin  time.Duration
	names   []string
	first   int // index of the primary operation in names, or -1

	mu              sync.Mutex  // guards all fields below
	waiting         []batch     // oldest first
	free            [][]span    // buffers available for new batches
	windows         []timeRange // destroy steps plus their margins; sorted and disjoint
	near            []timeRange // all events plus a margin on both sides; sorted and disjoint
	eventPhases     []*eventPhases
	classifiedUntil time.Duration  // operations that ended before this time are classified
	tick, all       []overlapDists // per bystander: since the last tick, and in total
	unsorted        time.Duration
	lost            uint64
	past            pastWindows
}

// pastWindows holds the count and total length of the disturbances that the sorter has already
// discarded.
type pastWindows struct {
	count int
	time  time.Duration
	end   time.Duration // end of the latest disturbance
}

func (p *pastWindows) add(windows []timeRange) {
	for _, w := range windows {
		if p.count > 0 {
			w.start = max(w.start, p.end) // a long step may overlap discarded ones
		}
		p.count, p.time, p.end = p.count+1, p.time+max(w.end-w.start, 0), max(w.end, p.end)
	}
}

// batch holds some of the operations that the workers completed before the time until.
type batch struct {
	until time.Duration
	spans []span
}

// eventPhases holds the service times of primary operations before, during and after all events
// with the same name.
type eventPhases struct {
	name   string
	times  []timeRange // sorted and disjoint
	phases [len(result.Phases)]hist.Dist
}

// overlapDists holds the service times of one kind of operation, split by whether each operation
// overlapped a disturbance.
type overlapDists struct{ inside, outside hist.Dist }

func newSorter(workers []*Worker, events *Events, plan Plan) *sorter {
	s := &sorter{
		workers: workers, events: events, margin: plan.Margin, names: plan.Bystanders, first: slices.Index(plan.Bystanders, plan.Primary),
		tick: make([]overlapDists, len(plan.Bystanders)), all: make([]overlapDists, len(plan.Bystanders)),
	}
	for i := range s.all {
		s.all[i].inside.Prefault()
		s.all[i].outside.Prefault()
	}
	return s
}

// run periodically collects and classifies operations until stop is closed.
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

// gather collects the operations and disturbances recorded since the last call.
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
		taken := s.events.takeSpans()
		s.keep(taken.bystanders)
		for _, d := range taken.disturbances {
			s.disturb(d)
		}
	}
}

// beginBatch appends an empty batch to the waiting list. The caller must hold mu.
func (s *sorter) beginBatch(until time.Duration) {
	b := batch{until: until}
	if n := len(s.free); n > 0 {
		b.spans = s.free[n-1]
		s.free = slices.Delete(s.free, n-1, n)
	} else {
		b.spans = make([]span, 0, batchSpans)
	}
	s.waiting = append(s.waiting, b)
}

// keep appends spans to the last batch, and starts new batches as each one fills up. The caller
// must hold mu.
func (s *sorter) keep(spans []span) {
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

// disturb records a disturbance that the target reported. The caller must hold mu.
func (s *sorter) disturb(d disturbance) {
	if d.cause == result.DestroyStep {
		if d.start < s.classifiedUntil {
			s.unsorted += min(d.end, s.classifiedUntil) - d.start
		}
		s.windows = join(s.windows, timeRange{d.start, d.end + s.margin})
	}
	if s.first < 0 {
		return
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

// classify records each operation collected up to the given time as inside or outside a
// disturbance.
func (s *sorter) classify(until time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	done := 0
	for _, b := range s.waiting {
		if b.until > until {
			break
		}
		for _, op := range b.spans {
			v := &s.tick[op.bystander]
			into := &v.outside
			if op.overlaps(s.windows) {
				into = &v.inside
			}
			if op.bystander == s.first && op.overlaps(s.near) {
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

// forget discards old disturbances that no remaining operation can overlap. The caller must hold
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

func (op span) overlaps(all []timeRange) bool {
	i := after(all, op.start)
	return i < len(all) && all[i].start <= op.end
}

// recordAround records, for each event name, whether op ran shortly before, during or shortly after
// such an event.
func (s *sorter) recordAround(op span) {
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

// finish classifies all remaining operations. It is called after the workers have stopped.
func (s *sorter) finish(now time.Duration) {
	s.gather(now)
	s.classify(now)
}

// take returns the distributions of the operations classified since the last call. The
// distributions before, during and after events are returned only for the last tick, because there
// are many of them and each one takes time to write to the histogram log.
func (s *sorter) take(last bool) []result.OpTimes {
	s.mu.Lock()
	defer s.mu.Unlock()
	var ticks []result.OpTimes
	for i, name := range s.names {
		now, sum := &s.tick[i], &s.all[i]
		ticks = append(ticks, now.times(name)...)
		sum.inside.Add(&now.inside)
		sum.outside.Add(&now.outside)
		now.inside.Reset()
		now.outside.Reset()
	}
	if !last {
		return ticks
	}
	for _, e := range s.eventPhases {
		for i, phase := range result.Phases {
			ticks = append(ticks, result.OpTimes{Name: result.AroundOp(s.names[s.first], phase, e.name), Service: e.phases[i].Clone()})
		}
	}
	return ticks
}

// times returns copies of the inside and outside distributions, named after op.
func (v *overlapDists) times(op string) []result.OpTimes {
	return []result.OpTimes{
		{Name: result.InsideOp(op), Service: v.inside.Clone()},
		{Name: result.OutsideOp(op), Service: v.outside.Clone()},
	}
}

// outcome adds the sorter's totals to o. Call finish and then take before calling it.
func (s *sorter) outcome(o *Outcome) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for i, name := range s.names {
		o.Bystanders = append(o.Bystanders, s.all[i].times(name)...)
	}
	all := s.past
	all.add(s.windows)
	o.Disturbed = &result.Disturbed{MarginNs: int64(s.margin), Count: all.count, TimeNs: int64(all.time), UnsortedNs: int64(s.unsorted), Lost: s.lost}
}
