package measure

import (
	"runtime"
	"slices"
	"sync/atomic"
	"time"

	"commitlab/bench/hist"
	"commitlab/bench/result"
)

// kinds of time recorded of one operation, in the order of result.Kinds.
const (
	service = iota
	own
	sojourn
	response
	slip
	lag
	kindCount

	// slow is the service of operations that were looked into. With an own time, the
	// cells of service hold the others only, and those of own the looked into: the
	// two times of an ordinary operation are one, and recorded once.
	slow      = kindCount
	cellKinds = kindCount + 1
)

// series is the recording side of one operation of one worker. Observed operations
// have service only; what is not recorded is nil.
type series [cellKinds]*hist.Counts

// opTotals sums one operation's series.
type opTotals [kindCount]hist.Dist

// times is a copy of the sums so far.
func (t *opTotals) times(name string) result.OpTimes {
	op := result.OpTimes{Name: name}
	for i, kind := range result.Kinds {
		op.Set(kind, t[i].Clone())
	}
	return op
}

// take adds a series and empties it.
func (t *opTotals) take(s *series) {
	for kind := range kindCount {
		switch c := s[kind]; {
		case c == nil:
		case kind == service && s[slow] != nil:
			hist.Move(c, &t[service], &t[own])
		default:
			t[kind].Take(c)
		}
	}
	if s[slow] != nil {
		t[service].Take(s[slow])
	}
}

// addTimes adds what was recorded elsewhere.
func (t *opTotals) addTimes(op result.OpTimes) {
	for i, kind := range result.Kinds {
		t[i].Add(op.Of(kind))
	}
}

// buffer is everything a worker records within one interval.
type buffer struct {
	ops []series // in the order of the plan's names
	// stages holds the times of primary operations in the place of ops, but for slip and
	// lag; nil where the schedule has no stages.
	stages []stageBuffer

	// Of primary operations that belong to the window:
	done   uint64 // ended well, inside the window
	late   uint64 // ended well, after it
	failed uint64 // returned an error

	// Of whatever a worker did in the window, also for operations due before it:
	ended uint64        // operations that ended well
	busy  time.Duration // spent in Op

	facts     generatorFacts // of the operations of the window
	inspected uint64         // of those, how many were looked into
	takenOut  time.Duration  // and how much longer their service was than their own time

	accounted time.Duration // spent on readings
	hasDelay  bool          // readings have the run delay
	workerCPU time.Duration // of the worker's thread

	spun   time.Duration   // without an operation
	stalls []time.Duration // meanwhile; len bounded by its capacity

	slow     []slowOp // len bounded by its capacity
	slowLost uint64   // beyond it

	outliers []rawOutlier // len bounded by its capacity
	dropped  uint64       // outliers beyond it
}

// rawOutlier is an Outlier as the worker leaves it, without pointers to follow.
type rawOutlier struct {
	n uint64
	times
	notes     [maxNotes]note
	noteCount int
}

// newBuffer has room for the service times of all operations but those beside, which
// no worker does, and for these kinds of the primary one.
func newBuffer(ops int, kinds []int, outliers int, eventOps ...int) *buffer {
	b := &buffer{ops: make([]series, ops), outliers: make([]rawOutlier, 0, outliers)}
	for i := range b.ops {
		if !slices.Contains(eventOps, i) {
			b.ops[i][service] = hist.NewCounts()
		}
	}
	for _, kind := range kinds {
		b.ops[0][kind] = hist.NewCounts()
	}
	return b
}

// reset empties b but for its histograms, which were taken.
func (b *buffer) reset() {
	*b = buffer{ops: b.ops, stages: b.stages, outliers: b.outliers[:0], slow: b.slow[:0], stalls: b.stalls[:0]}
}

// A recorder's gate is where its worker is. Inside an Op it is positive and
// holds the due time.
const (
	gateIdle      = 0  // outside Op, not recording
	gateRecording = -1 // the worker may write to the active buffer
)

func gateInside(due time.Duration) int64 { return int64(due) + 1 }

// gateAbandoned marks an Op that returned after the run had abandoned it.
func gateAbandoned(due time.Duration) int64 { return -2 - int64(due) }

// unfinished is the due time of an Op that the run has abandoned, if gate
// holds one.
func unfinished(gate int64) (due time.Duration, ok bool) {
	switch {
	case gate > gateIdle:
		return time.Duration(gate - 1), true
	case gate < gateRecording:
		return time.Duration(-2 - gate), true
	}
	return 0, false
}

// recorder hands a worker's buffers over while the worker goes on.
//
//	worker    gate = recording -> load active -> write to it -> gate = something else
//	run       active = other -> wait while gate is recording -> the old buffer is ours
//
// Either the worker sees the new buffer, or the run sees the gate and waits for
// the few nanoseconds that recording takes: both the gate and active are
// sequentially consistent. The run never waits for an Op, so an interval is
// complete even while a worker is stuck inside one; and the worker never waits.
type recorder struct {
	gate   atomic.Int64           // written by the worker only
	active atomic.Pointer[buffer] // written by the run only
	spare  *buffer                // the run's; empty between exchanges

	// The same for the spans of bystanders, exchanged by the sorter; nil without
	// bystanders.
	spans      atomic.Pointer[spanBuffer]
	spareSpans *spanBuffer // the sorter's
}

// spanBuffer is the operations of bystander kinds that one worker did since the
// last exchange.
type spanBuffer struct {
	spans []span // len bounded by its capacity
	lost  uint64 // beyond it
}

func newSpanBuffer(capacity int) *spanBuffer {
	b := &spanBuffer{spans: make([]span, capacity)}
	// Written to once, as in hist.NewCounts, as far as a busy worker gets.
	for i := 0; i < min(capacity, minSpansKept); i++ {
		b.spans[i].bystander = 1
	}
	b.reset()
	return b
}

func (b *spanBuffer) reset() { b.spans, b.lost = b.spans[:0], 0 }

// keepSpans makes the recorder keep spans of up to capacity operations.
func (r *recorder) keepSpans(capacity int) {
	r.spareSpans = newSpanBuffer(capacity)
	r.spans.Store(newSpanBuffer(capacity))
}

// span keeps one operation of a bystander kind. The worker has opened the
// recorder.
func (r *recorder) span(bystander int, start, end time.Duration) {
	b := r.spans.Load()
	if len(b.spans) == cap(b.spans) {
		b.lost++
		return
	}
	b.spans = append(b.spans, span{bystander, start, end})
}

// exchangeSpans takes the spans so far from the worker, by the rules of exchange.
func (r *recorder) exchangeSpans() *spanBuffer {
	full := r.spans.Load()
	r.spans.Store(r.spareSpans)
	r.settled()
	r.spareSpans = full
	return full
}

func newRecorder(ops int, kinds []int, outliers int, eventOps ...int) *recorder {
	r := &recorder{spare: newBuffer(ops, kinds, outliers, eventOps...)}
	r.active.Store(newBuffer(ops, kinds, outliers, eventOps...))
	return r
}

// open makes the active buffer the worker's until the gate is set again.
func (r *recorder) open() *buffer {
	r.gate.Store(gateRecording)
	return r.active.Load()
}

// keepSlow makes the recorder keep that many slow operations, and stalls.
func (r *recorder) keepSlow(capacity int) {
	for _, b := range []*buffer{r.spare, r.active.Load()} {
		b.slow, b.stalls = make([]slowOp, 0, capacity), make([]time.Duration, 0, capacity)
	}
}

// exchange takes the buffer written so far from the worker. The caller reads and
// empties it, and must have done so before the next exchange.
func (r *recorder) exchange() *buffer {
	full := r.active.Load()
	r.active.Store(r.spare)
	r.settled()
	r.spare = full
	return full
}

// settled waits until the worker is not recording and returns the gate. It takes
// long only if the worker lost its processor just there.
func (r *recorder) settled() int64 {
	for tries := 0; ; tries++ {
		if gate := r.gate.Load(); gate != gateRecording {
			return gate
		}
		if tries < 100 {
			runtime.Gosched()
		} else {
			time.Sleep(50 * time.Microsecond)
		}
	}
}
