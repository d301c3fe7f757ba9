package measure

import (
	"slices"
	"sort"
	"sync"
	"time"

	"commitlab/bench/hist"
	"commitlab/bench/result"
)

// Bystanders are operations that go on while the target does something else that
// may hurt them: appends while a file is destroyed. Each operation of a kind
// named in Plan.Bystanders is put into one of two distributions:
//
//	disturbance      ├──────────┤··margin··┤
//	operations    ├─┤  ├─┤    ├──────┤   ├─┤    ├─┤
//	              out  inside   inside   inside  outside
//
// A disturbance is only known when it is over (Events.Disturb), so operations
// wait, for as long as patience. Of a disturbance that lasts
// longer, what came before is judged already; how much that was is counted.
//
// Those of the primary kind are also put together by whether they came before, during or
// after events of one name: rolls, and each step of taking a file down (result.Phase).

// span is one operation of a bystander kind.
type span struct {
	bystander  int // place in Plan.Bystanders
	start, end time.Duration
}

// interruption is one disturbance.
type timeRange struct{ start, end time.Duration }

const (
	sortPeriod = 20 * time.Millisecond
	// patience is how long an operation waits for the end of what went on
	// beside it.
	classifyDelay = time.Second
	// spansKept is how many operations all workers together may end in a
	// sortPeriod, before some are left out.
	spansKept    = 1 << 16
	minSpansKept = 1 << 10
	// batchSpans is the capacity of a batch. It is fixed, since buffers that grow and are used
	// again would all, in a long run, reach the size of its largest burst.
	batchSpans = 1 << 8
	// disturbancesKept is how many disturbances of a kind stay known that ended before all
	// waiting operations. The last one would do, but for operations that are recorded late.
	disturbancesKept = 64
)

// sorter puts the spans of a run's workers into place. Between start and stop it
// has a goroutine of its own.
type sorter struct {
	workers []*Worker // immutable, as are the next three
	events  *Events   // nil if the target has none
	margin  time.Duration
	names   []string
	first   int // place of the primary operation among them, or -1

	mu              sync.Mutex  // guards all below
	waiting         []batch     // oldest first
	free            [][]span    // for batches
	windows         []timeRange // of destroy steps; margins included, ascending, apart from each other
	near            []timeRange // the same of all events, with margins on both sides
	eventPhases     []*eventPhases
	classifiedUntil time.Duration  // operations that ended earlier have been judged
	tick, all       []overlapDists // by bystander: since the last tick, and altogether
	unsorted        time.Duration
	lost            uint64
	past            pastWindows
}

// pastWindows is the sum of the windows that a sorter has forgotten.
type pastWindows struct {
	count int
	time  time.Duration
	end   time.Duration // of the last one
}

func (p *pastWindows) add(windows []timeRange) {
	for _, w := range windows {
		if p.count > 0 {
			w.start = max(w.start, p.end) // a long step may reach back into forgotten ones
		}
		p.count, p.time, p.end = p.count+1, p.time+max(w.end-w.start, 0), max(w.end, p.end)
	}
}

// batch is a part of what the workers did up to one time.
type batch struct {
	until time.Duration
	spans []span
}

// around is what operations of the primary kind did around the disturbances of one name.
type eventPhases struct {
	name   string
	times  []timeRange // ascending, apart from each other
	phases [len(result.Phases)]hist.Dist
}

// sides are the two distributions of one bystander.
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

// run gathers and judges until stop is closed.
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

// gather takes what workers and events have done so far.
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

// beginBatch adds an empty batch to those that wait. The caller holds mu.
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

// keep copies spans to the last batch, and to more of the same time. The caller holds mu.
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

// disturb adds a disturbance. The caller holds mu.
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

// join adds an interruption to ascending ones and joins those that touch.
func join(all []timeRange, d timeRange) []timeRange {
	first := after(all, d.start)
	last := first
	for last < len(all) && all[last].start <= d.end {
		d.start, d.end = min(d.start, all[last].start), max(d.end, all[last].end)
		last++
	}
	return slices.Replace(all, first, last, d)
}

// after returns the place of the first of ascending interruptions that does not end before t.
func after(all []timeRange, t time.Duration) int {
	return sort.Search(len(all), func(i int) bool { return all[i].end >= t })
}

// judge sorts the operations of batches taken up to a time.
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
		if len(s.free) <= len(s.waiting)/8 { // enough for some periods, and not all that a burst took
			s.free = append(s.free, b.spans[:0])
		}
		s.classifiedUntil = b.until
		done++
	}
	s.waiting = slices.Delete(s.waiting, 0, done)
	s.forget()
}

// forget drops the disturbances that no operation will be compared with. The caller holds mu.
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

// recordAround records an operation in its phase of the events of each name.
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

// finish judges everything that is left; no operation is recorded any more.
func (s *sorter) finish(now time.Duration) {
	s.gather(now)
	s.classify(now)
}

// take returns what was judged since the last call, as operations of a tick. What came around
// events is in the last tick alone: each line of the log costs time, and there are many names.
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

// times is a copy of the two distributions of an operation.
func (v *overlapDists) times(op string) []result.OpTimes {
	return []result.OpTimes{
		{Name: result.InsideOp(op), Service: v.inside.Clone()},
		{Name: result.OutsideOp(op), Service: v.outside.Clone()},
	}
}

// outcome sums up; take has been called after finish.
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
