package measure

import (
	"fmt"
	"math/rand/v2"
	"runtime"
	"slices"
	"sync/atomic"
	"time"

	"commitlab/bench/hist"
	"commitlab/bench/pace"
	"commitlab/bench/result"
)

// maxNotes bounds the notes of one operation; Note drops those beyond.
const maxNotes = 8

// note is a number that an Op attached to itself.
type note struct {
	name  string
	value int64
}

// Worker is one caller of Op. An Op uses the fields and methods of the Worker it
// was given, from its own goroutine and only until it returns.
type Worker struct {
	ID   int        // from 0
	Rand *rand.Rand // seeded from the plan's seed and ID
	// N is the number of the current operation: in an open loop its place in the
	// schedule, shared by all workers; in a closed loop a count of this worker.
	N uint64

	names  []string // immutable
	split  []int    // immutable; of each name its place among the bystanders, or -1
	clock  *pace.Clock
	rec    *recorder
	waiter *pace.Waiter
	// ideallyFree is when the worker would have ended its last operation if the
	// generator had never been late; see package comment on lag.
	ideallyFree time.Duration
	// sojournFree is the same with own times in the place of service times.
	sojournFree time.Duration
	free        time.Duration // end of the last operation, as it happened
	yielded     time.Duration // when it last yielded
	account     account
	taken       uint64        // operations begun in a closed loop
	operations  uint64        // that have ended
	cpu         time.Duration // of the thread, at the last reading of an operation that was measured
	measuring   bool          // the current operation belongs to the window
	stage       int           // of the schedule, in which the last operation was due
	inside      int64         // gate value while inside the current Op
	notes       [maxNotes]note
	noteCount   int
	warmed      atomic.Uint64 // operations done before the window of a closed loop
	_           [64]byte      // workers do not share cache lines
}

// NewWorker makes a worker outside of a run, for drivers that count instead of
// timing, such as a testing.B loop: set N, call Op, read Observed. The names are
// those that Observe may use besides primary.
func NewWorker(id int, seed uint64, primary string, ops ...string) *Worker {
	names := append([]string{primary}, ops...)
	w := newWorker(id, seed, names, pace.NewClock(), newRecorder(len(names), nil, 0))
	w.measuring = true
	return w
}

func newWorker(id int, seed uint64, names []string, clock *pace.Clock, rec *recorder) *Worker {
	return &Worker{
		ID:    id,
		Rand:  rand.New(rand.NewPCG(seed, uint64(id))),
		names: names,
		clock: clock,
		rec:   rec,
	}
}

// until waits for due. A spin that yields its processor is one of a goroutine without
// a thread of its own.
func (w *Worker) until(due time.Duration) (now time.Duration, ok bool) {
	if w.account.source == nil || !w.waiter.Yields() {
		return w.waiter.Until(due)
	}
	w.account.unlock()
	defer w.account.lock()
	return w.waiter.Until(due)
}

// yieldEvery is half of the time after which the Go scheduler preempts a goroutine.
const yieldEvery = 5 * time.Millisecond

// yield begins a new time slice of the Go scheduler between two operations. A goroutine that
// is preempted within one blocks its thread, and that wait would count as the target's.
func (w *Worker) yield() {
	w.rec.gate.Store(gateIdle)
	if w.account.bind != nil { // its thread has processors of its own
		runtime.Gosched()
	} else { // unlocked, the thread need not sleep
		w.account.unlock()
		runtime.Gosched()
		w.account.lock()
		w.cpu = 0 // it may be another thread
	}
	w.yielded = w.clock.Now()
}

// isCold reports whether the operation that has just ended was the first after a yield, came soon
// after it, and took as long as caches may explain that hold nothing of the worker.
func (w *Worker) isCold(start, end time.Duration) bool {
	return w.yielded > w.free && start-w.yielded < maxReadingAge && end-start > readingError && end-start <= slowAfter
}

// Now is the run's monotonic clock, for the durations given to Observe. One
// reading costs some 35 ns.
func (w *Worker) Now() time.Duration { return w.clock.Now() }

// Observe records the duration of an operation inside the current Op under a
// name of its own, which must be one of the plan's: anything else is a mistake in
// the program and panics. Like the Op itself it counts only inside the measured
// window. It does not allocate.
func (w *Worker) Observe(op string, d time.Duration) {
	if !w.measuring {
		return
	}
	for i, name := range w.names {
		if name == op {
			w.rec.open().ops[i][service].Record(int64(d))
			w.rec.gate.Store(w.inside)
			return
		}
	}
	panic(fmt.Sprintf("measure: operation %q observed, plan has %q", op, w.names))
}

// ObserveSpan is Observe of an operation by when it began and ended on the run's
// clock, which need not be just now. It is how a bystander is observed.
func (w *Worker) ObserveSpan(op string, start, end time.Duration) {
	w.Observe(op, end-start)
	if !w.measuring || w.split == nil {
		return
	}
	if by := w.split[slices.Index(w.names, op)]; by >= 0 {
		w.rec.gate.Store(gateRecording)
		w.rec.span(by, start, end)
		w.rec.gate.Store(w.inside)
	}
}

// Note attaches a number to the current operation, to be kept if it becomes an
// Outlier: an offset, a stage time, a file crossing. At most eight per operation
// are kept. It does not allocate when name is a constant.
func (w *Worker) Note(name string, value int64) {
	if w.noteCount < maxNotes {
		w.notes[w.noteCount] = note{name, value}
		w.noteCount++
	}
}

// Do prepares for an operation, if the target is a Preparer, and calls Op once. For
// workers made by NewWorker.
func (w *Worker) Do(inst Instance) error {
	w.prepare(inst)
	return inst.Op(w)
}

func (w *Worker) prepare(inst Instance) {
	if p, ok := inst.(Preparer); ok {
		p.Prepare(w)
	}
}

// Timed is Do that records the service time of the Op under the primary name: two
// clock readings and one record.
func (w *Worker) Timed(inst Instance) error {
	w.noteCount = 0
	w.prepare(inst)
	start := w.clock.Now()
	err := inst.Op(w)
	end := w.clock.Now()
	if err == nil {
		w.rec.open().ops[0][service].Record(int64(end - start))
		w.rec.gate.Store(gateIdle)
	}
	return err
}

// Observed returns what a worker made by NewWorker has recorded since the last
// call, in the order of its names, and starts anew.
func (w *Worker) Observed() []result.OpTimes {
	full := w.rec.exchange()
	all := make([]result.OpTimes, len(w.names))
	for i, name := range w.names {
		all[i] = observed(name, full.ops[i][service])
	}
	return all
}

// observed takes the service times of an operation.
func observed(name string, from *hist.Counts) result.OpTimes {
	var sum hist.Dist
	sum.Take(from)
	return result.OpTimes{Name: name, Service: sum.Clone()}
}
