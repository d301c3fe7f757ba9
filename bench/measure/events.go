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

// EventSource is an optional interface for an Instance that performs timed work in its own
// goroutines, outside Op.
type EventSource interface {
	// Events returns the instance's event recorder. It must return the same value every time after
	// Setup.
	Events() *Events
}

// Events records operations that the target performs outside the workers, such as the steps of a
// background job or the reads of a concurrent consumer. The run collects them at each tick and
// reports them alongside the workers' operations.
//
// The names given to NewEvents must be listed in the plan, and workers must not pass them to
// Observe. Operations that end before the measured window or after the drain are discarded.
//
// All methods are safe for concurrent use. They take a mutex, so they suit a few thousand calls per
// second and should not be called from Op.
type Events struct {
	names []string // immutable

	mu    sync.Mutex
	clock *pace.Clock    // the run's clock; nil while not recording
	ops   []*hist.Counts // in the order of names
	split []int          // index of each name in Plan.Bystanders, or -1
	taken eventSpans

	disturbances map[string][]timeRange   // by cause, for tail classification
	marks        map[string][]timeRange   // by name, for the timeline
	cpu          map[string]time.Duration // by role
}

// eventSpans holds the disturbances and operations that Events buffers for the sorter.
type eventSpans struct {
	disturbances []disturbance
	bystanders   []span
}

// disturbance is a period of background work in the target that may have slowed operations down.
type disturbance struct {
	cause, name string
	timeRange
}

// NewEvents returns an Events that records operations with the given names. Each name must also be
// listed in the plan.
func NewEvents(names ...string) *Events {
	e := &Events{names: names}
	for range names {
		e.ops = append(e.ops, new(hist.Counts))
	}
	return e
}

// Record records an operation that began at start and lasted d. It panics if the name was not
// passed to NewEvents.
func (e *Events) Record(name string, start time.Time, d time.Duration) {
	i := slices.Index(e.names, name)
	if i < 0 {
		panic(fmt.Sprintf("measure: cannot record unknown event %q; the known events are %q", name, e.names))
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

// Disturb records background work that began at start, lasted d and may have slowed operations
// down. Call it as soon as the work has ended. cause is result.DestroyStep, result.FileRoll,
// result.SyncInProgress or result.Overtaken, and name is the label on the timeline.
//
// The operations in Plan.Bystanders are split by whether they overlapped a destroy step. Primary
// operations are also compared before, during and after destroy steps and file rolls.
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

// Mark records a named event that began at start and lasted d, for display on the run's timeline.
// See result.Tick.
func (e *Events) Mark(name string, start time.Time, d time.Duration) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.clock != nil {
		e.mark(name, start, d)
	}
}

// mark implements Mark. The caller must hold mu, and recording must be active.
func (e *Events) mark(name string, start time.Time, d time.Duration) timeRange {
	from := e.clock.At(start)
	i := timeRange{from, from + d}
	e.marks[name] = append(e.marks[name], i)
	return i
}

// AddCPUTime records CPU time used by a background service of the target. role is a key of
// result.Cost.CPUNs.
func (e *Events) AddCPUTime(role string, cpu time.Duration) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.clock != nil {
		e.cpu[role] += cpu
	}
}

// open starts recording, using the given clock for all times.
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

// close stops recording.
func (e *Events) close() {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.clock = nil
}

// Start starts recording without a call to Run. It is for callers that drive operations themselves
// with NewWorker.
func (e *Events) Start() { e.open(pace.NewClock(), Plan{}) }

// Observed stops the recording begun by Start and returns the recorded service times, in the order
// of the names given to NewEvents.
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

// take moves the service times recorded since the last call to into, which is indexed like the
// plan's operations.
func (e *Events) take(plan Plan, into []opTotals) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for i, place := range e.places(plan) {
		into[place][service].Take(e.ops[i])
	}
}

// places returns the index of each event name in the plan's list of operations.
func (e *Events) places(plan Plan) []int {
	var places []int
	for _, name := range e.names {
		places = append(places, slices.Index(plan.names(), name))
	}
	return places
}

// takeSpans returns and clears the disturbances and operations buffered for the sorter.
func (e *Events) takeSpans() eventSpans {
	e.mu.Lock()
	defer e.mu.Unlock()
	taken := e.taken
	e.taken = eventSpans{}
	return taken
}

// takeDisturbances returns and clears the recorded disturbances, keyed by cause, and the timeline
// marks, keyed by name.
func (e *Events) takeDisturbances() (disturbances, marks map[string][]timeRange) {
	e.mu.Lock()
	defer e.mu.Unlock()
	disturbances, marks = e.disturbances, e.marks
	e.disturbances, e.marks = make(map[string][]timeRange), make(map[string][]timeRange)
	return disturbances, marks
}

// cpuTimes returns the CPU time reported so far for each role.
func (e *Events) cpuTimes() map[string]time.Duration {
	e.mu.Lock()
	defer e.mu.Unlock()
	return maps.Clone(e.cpu)
}

// check returns an error if an event name is missing from the plan's operations.
func (e *Events) check(plan Plan) error {
	for _, name := range e.names {
		if !slices.Contains(plan.names(), name) {
			return fmt.Errorf("the target records the events %q, but the plan lists only the operations %q", name, plan.names())
		}
	}
	return nil
}
