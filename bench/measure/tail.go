package measure

import (
	"math"
	"slices"
	"time"

	"commitlab/bench/hist"
	"commitlab/bench/result"
)

// slowOp is an operation that is kept for the analysis of tail latency. Besides slow operations,
// these include periodic samples and operations that probably ran with cold CPU caches.
type slowOp struct {
	times
	roll   bool
	wakeUp bool // not an operation, but the time by which a broker's producer woke up late
}

const (
	// sampleEvery is the sampling period for a baseline: each worker reads its thread's kernel
	// counters for one in this many operations, whether slow or not. The baseline shows how common
	// each cause of slowness is among ordinary operations. The value must be a power of two.
	sampleEvery = 4096
	// slowKept is the total number of slow operations that can be stored per reporting interval. It
	// is divided among the workers, and each worker's share is clamped to [minSlowKept,
	// maxSlowKept].
	slowKept    = 1 << 14
	minSlowKept = 16
	maxSlowKept = 1 << 10
)

// NoteRoll is the name that an operation passes to Worker.Note when it rolls over to a new file.
const NoteRoll = "roll"

// keepSlow stores the current operation for the analysis of tail latency, if the buffer has room.
func (b *buffer) keepSlow(w *Worker, t *times) {
	room := cap(b.slow)
	if !t.inspected && !t.sampled {
		room /= 2 // operations with cold caches must not crowd out slow ones
	}
	switch {
	case len(b.slow) < room:
		b.slow = append(b.slow, slowOp{times: *t, roll: rolled(w.notes[:w.noteCount])})
	case t.inspected:
		b.slowLost++
	}
}

// heldUpAfter is the shortest delay of a broker's producer that is attributed to a cause. It is
// well above the time that an idle machine needs to wake a producer.
const heldUpAfter = 250 * time.Microsecond

// keepHeldUp is like keepSlow for a broker's producer. It also stores a late wake-up.
func (b *buffer) keepHeldUp(w *Worker, t *times) {
	if t.start-t.from > heldUpAfter {
		if len(b.slow) < cap(b.slow) {
			b.slow = append(b.slow, slowOp{times: times{due: t.due, start: t.from, end: t.start}, wakeUp: true})
		} else {
			b.slowLost++
		}
	}
	if t.end-t.start > heldUpAfter || t.sampled {
		b.keepSlow(w, t)
	}
}

// concurrentEvents holds recent events that may explain slow operations, such as GC pauses and
// syncs. It covers the current reporting interval and the second before it (eventHistory).
type concurrentEvents struct {
	during    map[string][]timeRange // by cause
	marks     map[string][]timeRange // by name; current reporting interval only
	throttled bool
	// These fields describe the whole machine in the current reporting interval.
	memoryWait time.Duration
	tooDirty   bool
}

// eventHistory is how long events such as GC pauses are remembered from earlier reporting
// intervals. They may explain a long operation that ends in the current interval.
const eventHistory = time.Second

// overlaps reports whether an event with the given cause overlapped op.
func (m *concurrentEvents) overlaps(cause string, op *slowOp) bool {
	return slices.ContainsFunc(m.during[cause], func(i timeRange) bool {
		return i.start <= op.end && op.start <= i.end
	})
}

// covers reports whether events with the given cause overlapped at least half of op.
func (m *concurrentEvents) covers(cause string, op *slowOp) bool {
	var sum time.Duration
	for _, i := range m.during[cause] {
		sum += max(min(i.end, op.end)-max(i.start, op.start), 0)
	}
	return sum >= (op.end-op.start)/2
}

// wakeUpCause returns the reason why a broker's producer woke up late.
func (m *concurrentEvents) wakeUpCause(op *slowOp) string {
	for _, cause := range []string{result.MachineHiccup, result.GarbageCollection} {
		if m.covers(cause, op) {
			return cause
		}
	}
	if m.throttled {
		return result.Throttled
	}
	return result.WaitingForP
}

type causeSet [len(result.Causes)]bool

// causes reports which possible causes of slowness, such as preemption or a page fault, apply to
// op. The result has one flag for each entry of result.Causes.
func (m *concurrentEvents) causes(op *slowOp) (set causeSet) {
	if op.wakeUp {
		set[classOf(m.wakeUpCause(op))] = true
		return set
	}
	a := &op.account
	lost := op.end-op.start-op.own >= (op.end-op.start)/2
	switched, blocked := a.voluntary+a.involuntary > 0, a.voluntary > 0
	return causeSet{
		false, // only a wake-up waits for a P
		lost && m.throttled,
		lost && !switched,
		lost && switched,
		op.roll,
		m.overlaps(result.GarbageCollection, op) && a.major == 0,
		m.tooDirty && blocked && a.minor+a.major > 0,
		m.memoryWait > 0 && m.memoryWait >= (op.end-op.start)/2 && a.minor+a.major > 0,
		m.overlaps(result.DestroyStep, op) && a.major == 0,
		m.overlaps(result.Overtaken, op) && a.minor > 0,
		a.major > 0 || blocked && a.minor > 0,
		m.overlaps(result.SyncInProgress, op) && (blocked || a.minor > 0),
		blocked,
		a.minor > 0,
		m.overlaps(result.MachineHiccup, op),
		op.cold,
		false, // short stalls are estimated statistically; see tail.shortStalls
		true,
	}
}

// class returns the cause to which a slow operation is attributed. If several apply, it picks the
// one listed first in result.Causes.
func (m *concurrentEvents) class(op *slowOp) string {
	causes := m.causes(op)
	return result.Causes[slices.Index(causes[:], true)]
}

// classOf returns the index of cause in result.Causes.
func classOf(cause string) int { return slices.Index(result.Causes[:], cause) }

// rolled reports whether an operation noted that it rolled over to a new file.
func rolled(notes []note) bool {
	return slices.ContainsFunc(notes, func(n note) bool { return n.name == NoteRoll })
}

// tail accumulates the latencies of a benchmark run's slow operations, grouped by the cause of
// their slowness.
type tail struct {
	classes [len(result.Causes)]hist.Dist // service times, by cause
	base    [len(result.Causes)]uint64    // number of samples to which each cause applied
	sampled uint64
	lost    uint64

	stalls hist.Dist     // gaps that workers saw while spinning
	spun   time.Duration // total time that workers spent spinning
}

// addWaits adds the time that a worker spent busy-waiting, and the brief machine pauses that it
// observed meanwhile, to the totals.
func (t *tail) addWaits(b *buffer) {
	t.spun += b.spun
	for _, d := range b.stalls {
		t.stalls.Record(int64(d), 1)
	}
}

// shortStalls estimates the fraction of tail latency that is caused by brief pauses of the machine,
// such as interrupts. It assumes that such pauses hit operations as often as they hit busy-waiting
// workers.
//
// Only operations and pauses with a duration in (from, to] are considered. The parameter "ns" is
// the total time by which those operations exceeded the threshold. All times are in nanoseconds.
func (t *tail) shortStalls(service *hist.Dist, threshold, from, to, ns int64) float64 {
	if t.spun == 0 || ns == 0 {
		return 0
	}
	mean, _ := service.Mean()
	often := mean * float64(service.Count()) / float64(t.spun)
	_, stalled := beyond(&t.stalls, threshold, from, to)
	return min(often*float64(stalled)/float64(ns), 1)
}

func (t *tail) add(op *slowOp, m *concurrentEvents) {
	causes := m.causes(op)
	if op.sampled {
		t.sampled++
		for i := range causes {
			if causes[i] {
				t.base[i]++
			}
		}
	}
	switch service := op.end - op.start; {
	case op.cold:
		t.classes[classOf(result.AfterYield)].Record(int64(service), 1)
	case service > slowAfter:
		t.classes[slices.Index(causes[:], true)].Record(int64(service), 1)
	}
}

// result attributes the latency above the 99.9th percentile to its causes. It returns nil if there
// were no operations.
func (t *tail) result(service *hist.Dist) *result.Tail {
	threshold, ok := service.Percentile(99.9)
	if !ok {
		return nil
	}
	r := &result.Tail{ThresholdNs: threshold, Lost: t.lost, Sampled: t.sampled}
	r.Count, r.TimeNs = beyond(service, threshold, 0, math.MaxInt64)
	var times, counts [len(result.Causes)]int64
	cold, stall, unexplained := classOf(result.AfterYield), classOf(result.ShortStall), classOf(result.Unexplained)
	for i := range t.classes[:unexplained] {
		counts[i], times[i] = beyond(&t.classes[i], threshold, 0, math.MaxInt64)
	}
	withoutCause := func(count, ns, from, to int64) {
		share := t.shortStalls(service, threshold, from, to, ns)
		stalled, stalledNs := int64(math.Round(share*float64(count))), int64(share*float64(ns))
		if stalled == 0 || stalled == count { // a class with no operations gets no time
			stalledNs = ns * stalled / max(count, 1)
		}
		counts[stall], times[stall] = counts[stall]+stalled, times[stall]+stalledNs
		counts[unexplained], times[unexplained] = counts[unexplained]+count-stalled, times[unexplained]+ns-stalledNs
	}
	// These operations were too short to be inspected.
	count, ns := beyond(service, threshold, 0, int64(slowAfter))
	withoutCause(max(count-counts[cold], 0), max(ns-times[cold], 0), 0, int64(slowAfter))
	count, ns = beyond(&t.classes[unexplained], threshold, int64(slowAfter), math.MaxInt64)
	withoutCause(count, ns, int64(slowAfter), math.MaxInt64)
	r.Classes = t.shares(counts, times)
	return r
}

// heldUp attributes the delays of a broker's producers to their causes.
func (t *tail) heldUp() *result.Tail {
	r := &result.Tail{ThresholdNs: int64(heldUpAfter), Lost: t.lost, Sampled: t.sampled}
	var times, counts [len(result.Causes)]int64
	for i := range t.classes {
		counts[i], times[i] = beyond(&t.classes[i], r.ThresholdNs, 0, math.MaxInt64)
		r.Count, r.TimeNs = r.Count+counts[i], r.TimeNs+times[i]
	}
	r.Classes = t.shares(counts, times)
	return r
}

// tailOf returns the causes of the tail latency that t has accumulated.
func (r *run) tailOf(t *tail, service *hist.Dist) *result.Tail {
	if r.broker != nil {
		return t.heldUp()
	}
	return t.result(service)
}

// shares returns the causes that have operations, each with its share of the given times.
func (t *tail) shares(counts, times [len(result.Causes)]int64) (classes []result.TailClass) {
	recorded := int64(0)
	for _, ns := range times {
		recorded += ns
	}
	for i, cause := range result.Causes {
		if counts[i] == 0 {
			continue
		}
		c := result.TailClass{Cause: cause, Count: counts[i]}
		if recorded > 0 {
			c.Share = float64(times[i]) / float64(recorded)
		}
		if t.sampled > 0 && cause != result.Unexplained && cause != result.ShortStall && cause != result.WaitingForP {
			base := float64(t.base[i]) / float64(t.sampled)
			c.Base = &base
		}
		classes = append(classes, c)
	}
	return classes
}

// beyond returns how many values of d exceed the threshold, and the sum of their excess over it.
// Only values in the range (from, to] are counted.
func beyond(d *hist.Dist, threshold, from, to int64) (count, ns int64) {
	for upper, n := range d.Cells() {
		if upper > max(threshold, from) && upper <= to {
			count += n
			ns += n * (upper - threshold)
		}
	}
	return count, ns
}

// updateConcurrentEvents refreshes the list of recent events that may explain slow operations, such
// as GC pauses. It adds the events of the current reporting interval and drops old ones.
func (r *run) updateConcurrentEvents(hiccups []slowOp, now sampled) *concurrentEvents {
	m, oldest := &r.concurrentEvents, r.lastTick-eventHistory
	if m.during == nil {
		m.during = make(map[string][]timeRange)
	}
	for cause, all := range m.during {
		m.during[cause] = slices.DeleteFunc(all, func(i timeRange) bool { return i.end < oldest })
	}
	for i := range hiccups {
		m.during[result.MachineHiccup] = append(m.during[result.MachineHiccup], timeRange{hiccups[i].start, hiccups[i].end})
	}
	m.marks = make(map[string][]timeRange)
	if r.events != nil {
		var disturbances map[string][]timeRange
		disturbances, m.marks = r.events.takeDisturbances()
		for cause, all := range disturbances {
			m.during[cause] = append(m.during[cause], all...)
		}
	}
	m.during[result.GarbageCollection] = r.collections.pauses(oldest, r.clock.Now())
	for _, i := range m.during[result.GarbageCollection] {
		if i.end > r.lastTick {
			m.marks[result.GarbageCollection] = append(m.marks[result.GarbageCollection], i)
		}
	}
	m.throttled = now.machine.throttled > r.sampled.machine.throttled
	// These counters cover the whole machine. A microbenchmark hardly moves them, so its page faults
	// would be blamed on what other processes do.
	if r.broker != nil {
		m.memoryWait = now.waits.memory - r.sampled.waits.memory
		m.tooDirty = now.waits.tooDirty() || r.sampled.waits.tooDirty()
	}
	return m
}
