package measure

import (
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"commitlab/bench/hist"
	"commitlab/bench/pace"
	"commitlab/bench/result"
)

// EventSource is an optional part of an Instance: operations that end in
// goroutines of the target and not in Op.
type EventSource interface {
	// Events returns the one Events of the instance, from Setup on.
	Events() *Events
}

// Events takes operations that no worker does: steps of a background job, reads
// of a goroutine beside the load. The run collects them at each tick, so that
// they stand beside the operations of workers, under names of the plan.
//
// No worker may observe an operation of one of these names.
//
// What ends before the measured window opens, or after the drain, is dropped.
//
// All methods are safe for concurrent use and take a mutex: they are for what
// happens some thousand times a second, and not for the path of an Op.
type Events struct {
	names []string // immutable

	mu    sync.Mutex
	clock *pace.Clock    // of the run; nil while nothing is recorded
	ops   []*hist.Counts // in the order of names
	split []int          // of each name its place among the bystanders, or -1
	taken eventSpans

	disturbances map[string][]timeRange   // by cause, for the tail; the sorter has its own
	marks        map[string][]timeRange   // by name, for the clock of the run
	cpu          map[string]time.Duration // by role
}

// eventSpans is what the sorter of bystanders takes from Events.
type eventSpans struct {
	disturbances []disturbance
	bystanders   []span
}

// disturbance is one that operations are compared around.
type disturbance struct {
	cause, name string
	timeRange
}

// NewEvents returns an Events for operations of these names, which must be among
// those of the plan.
func NewEvents(names ...string) *Events {
	e := &Events{names: names}
	for range names {
		e.ops = append(e.ops, new(hist.Counts))
	}
	return e
}

// Record takes an operation that began at start and took d. An unknown name is a
// mistake in the program and panics.
func (e *Events) Record(name string, start time.Time, d time.Duration) {
	i := slices.Index(e.names, name)
	if i < 0 {
		panic(fmt.Sprintf("measure: event %q recorded, want one of %q", name, e.names))
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.clock == nil {
		return
	}
	e.ops[i].Record(int64(d))
	if by := e.split[i]; by >= 0 {
		from := e.clock.At(start)
		e.taken.bystanders = append(e.taken.bystanders, span{bystander: by, start: from, end: from + d})
	}
}

// Disturb records that something went on from start for d by which operations may
// have suffered: result.DestroyStep, result.FileRoll, result.SyncInProgress or
// result.Overtaken. It is called as soon as that is over, and marks it under the name.
// Bystanders are sorted by destroy steps, and compared around those of each name, and
// around rolls.
func (e *Events) Disturb(cause, name string, start time.Time, d time.Duration) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.clock == nil {
		return
	}
	i := e.mark(name, start, d)
	if cause == result.DestroyStep || cause == result.FileRoll {
		e.taken.disturbances = append(e.taken.disturbances, disturbance{cause, name, i})
	}
	e.disturbances[cause] = append(e.disturbances[cause], i)
}

// Mark records that something of this name went on from start for d, to be shown on the
// run's clock; see result.Tick.
func (e *Events) Mark(name string, start time.Time, d time.Duration) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.clock != nil {
		e.mark(name, start, d)
	}
}

// mark is Mark for a caller who holds mu, while a run records.
func (e *Events) mark(name string, start time.Time, d time.Duration) timeRange {
	from := e.clock.At(start)
	i := timeRange{from, from + d}
	e.marks[name] = append(e.marks[name], i)
	return i
}

// Worked records that a service of the target used processor time in one of the roles
// of result.Cost.
func (e *Events) AddCPUTime(role string, cpu time.Duration) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.clock != nil {
		e.cpu[role] += cpu
	}
}

// open begins to record, on the clock of a run.
func (e *Events) open(clock *pace.Clock, plan Plan) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.clock, e.split = clock, nil
	e.cpu = make(map[string]time.Duration)
	e.disturbances, e.marks = make(map[string][]timeRange), make(map[string][]timeRange)
	for _, name := range e.names {
		e.split = append(e.split, slices.Index(plan.Bystanders, name))
	}
}

// close ends recording.
func (e *Events) close() {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.clock = nil
}

// Start begins to record outside of a run, for drivers that use NewWorker.
func (e *Events) Start() { e.open(pace.NewClock(), Plan{}) }

// Observed ends what Start began, and returns what was recorded in the order of the names.
func (e *Events) Observed() []result.OpTimes {
	e.close()
	e.mu.Lock()
	defer e.mu.Unlock()
	var all []result.OpTimes
	for i, name := range e.names {
		all = append(all, observed(name, e.ops[i]))
	}
	return all
}

// take adds what was recorded since the last call to the totals of the plan's
// operations.
func (e *Events) take(plan Plan, into []opTotals) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for i, place := range e.places(plan) {
		into[place][service].Take(e.ops[i])
	}
}

// places are the indexes of the events among the plan's operations.
func (e *Events) places(plan Plan) []int {
	var places []int
	for _, name := range e.names {
		places = append(places, slices.Index(plan.names(), name))
	}
	return places
}

// takeSpans returns what came together for the sorter since the last call.
func (e *Events) takeSpans() eventSpans {
	e.mu.Lock()
	defer e.mu.Unlock()
	taken := e.taken
	e.taken = eventSpans{}
	return taken
}

// takeDisturbances returns the disturbances since the last call by cause, and the marks by
// name.
func (e *Events) takeDisturbances() (disturbances, marks map[string][]timeRange) {
	e.mu.Lock()
	defer e.mu.Unlock()
	disturbances, marks = e.disturbances, e.marks
	e.disturbances, e.marks = make(map[string][]timeRange), make(map[string][]timeRange)
	return disturbances, marks
}

// worked returns the processor time by role so far.
func (e *Events) cpuTimes() map[string]time.Duration {
	e.mu.Lock()
	defer e.mu.Unlock()
	return maps.Clone(e.cpu)
}

// check reports names that the plan has not.
func (e *Events) check(plan Plan) error {
	for _, name := range e.names {
		if !slices.Contains(plan.names(), name) {
			return fmt.Errorf("target has events %q, plan has operations %q", name, plan.names())
		}
	}
	return nil
}
