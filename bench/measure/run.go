package measure

import (
	"context"
	"errors"
	"fmt"
	"math"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"commitlab/bench/pace"
	"commitlab/bench/result"
)

// Run drives inst through plan and feeds sink, which may be nil. It returns what
// was measured also when ctx is cancelled (status Interrupted, nil error) and
// when an Op, the sink, Verify or Close fails (status Failed and that error).
//
// An Op that never returns does not keep Run: it is counted as unfinished, its
// goroutine is left behind, Verify is not called, and the run has failed. In the
// worst case Run takes the warm-up and the window, the drain limit three times
// (backlog, operations under way, Close; of the last two each at least 1 s), and
// what Setup, Verify and the sink take; see also Plan.Drain.
func Run(ctx context.Context, inst Instance, plan Plan, sink Sink) (Outcome, error) {
	plan, err := plan.Resolve()
	if err != nil {
		return Outcome{Status: result.Failed, Reason: err.Error()}, err
	}
	if err := inst.Setup(ctx); err != nil {
		err = fmt.Errorf("set up: %w", err)
		return Outcome{Status: result.Failed, Reason: err.Error()}, err
	}
	ended, err := startBackground(ctx, inst, plan)
	if err != nil {
		err = errors.Join(err, inst.Close())
		return Outcome{Status: result.Failed, Reason: err.Error()}, err
	}
	ended = sync.OnceValue(ended)
	defer ended() // also when something panics
	r := newRun(inst, plan, sink)
	r.start()
	r.control(ctx)
	if err = ended(); err != nil {
		err = fmt.Errorf("end what went on beside: %w", err)
	}
	outcome := r.outcome()
	if err = errors.Join(err, r.finish(ctx)); err != nil {
		outcome.Status, outcome.Reason = result.Failed, err.Error()
		return outcome, err
	}
	return outcome, nil
}

// beside checks the target against the plan and starts what runs beside the load.
func startBackground(ctx context.Context, inst Instance, plan Plan) (ended func() error, err error) {
	if source, ok := inst.(EventSource); ok {
		if err := source.Events().check(plan); err != nil {
			return nil, err
		}
	}
	if plan.Background == nil {
		return func() error { return nil }, nil
	}
	if ended, err = plan.Background(ctx); err != nil {
		return nil, fmt.Errorf("start what runs beside the load: %w", err)
	}
	return ended, nil
}

// run is one run. Fields without a remark are immutable after newRun.
type run struct {
	inst     Instance
	preparer Preparer // nil if the target prepares nothing
	plan     Plan
	closed   bool
	schedule []pace.Stage // the stages of the window; nil for none
	tally    *Tally       // what another process recorded; nil of a run of this one
	// accounting: own times are available.
	accounting bool
	clock      *pace.Clock // its zero is the pacer's
	workers    []*Worker
	hiccup     *recorder
	events     *Events // nil if the target has none
	sorter     *sorter // nil without bystanders

	running     sync.WaitGroup
	helpers     sync.WaitGroup // the hiccup meter
	workersDone chan struct{}  // closed when all workers have returned
	stop        chan struct{}  // closed by halt: ends waits

	sequencer *sequencer // of an open loop
	delays    delays     // of the generator, in an open loop

	_ [64]byte
	// Limits of the run's clock, in nanoseconds; written by the controlling
	// goroutine, read by workers for each operation.
	windowStart atomic.Int64 // start of the window; MaxInt64 until a closed loop has done its WarmupOps
	end         atomic.Int64 // end of the window; operations due later do not exist
	sendUntil   atomic.Int64 // no operation starts later
	abandoned   atomic.Bool  // what ends now is no longer recorded
	_           [64]byte

	errors   atomic.Uint64
	failOnce sync.Once
	failure  error         // written before failed is closed
	failed   chan struct{} // closed at the first failure or orderly end

	progress // of the controlling goroutine
}

func newRun(inst Instance, plan Plan, sink Sink) *run {
	r := &run{
		inst:        inst,
		plan:        plan,
		closed:      pace.IsClosed(plan.Pacer),
		hiccup:      newRecorder(1, nil, 0),
		workersDone: make(chan struct{}),
		stop:        make(chan struct{}),
		failed:      make(chan struct{}),
	}
	r.preparer, _ = inst.(Preparer)
	r.hiccup.keepSlow(hiccupsKept)
	var eventOps []int
	if source, ok := inst.(EventSource); ok {
		r.events = source.Events()
		eventOps = r.events.places(plan)
	}
	kinds := r.kinds()
	recorders := make([]*recorder, plan.Workers)
	for i := range recorders {
		recorders[i] = newRecorder(len(plan.Ops)+1, kinds, plan.OutlierLimit, eventOps...)
	}
	r.progress = newProgress(sink, len(plan.Ops)+1)
	r.prefault(kinds)
	runtime.GC() // so that the garbage of Setup is not collected within the window
	windowStart, end := r.plannedWindow()
	if !r.closed {
		n := max(pace.Count(plan.Pacer, end)-pace.Count(plan.Pacer, windowStart), 1)
		r.delays.spacing = (end - windowStart) * time.Duration(plan.Workers) / time.Duration(n)
	}
	if !r.closed {
		r.schedule = pace.Stages(plan.Pacer, windowStart, end)
		r.stages = make([]stageTotals, len(r.schedule))
	}
	r.clock = pace.NewClock()
	r.wallStart = plan.Wall()
	for i, rec := range recorders {
		w := newWorker(i, plan.Seed, plan.names(), r.clock, rec)
		w.waiter = pace.NewWaiter(r.clock, plan.Wait, plan.Workers, r.stop)
		w.account.clock, w.account.bind = r.clock, plan.Bind
		rec.keepStages(len(r.schedule), kinds)
		if r.accounting {
			rec.keepSlow(min(max(slowKept/plan.Workers, minSlowKept), maxSlowKept))
		}
		r.workers = append(r.workers, w)
	}
	if len(plan.Bystanders) > 0 {
		r.sortBystanders()
	}
	if !r.closed {
		r.sequencer = newSequencer(plan.Pacer)
	}
	r.setWindow(windowStart, end)
	return r
}

// plannedWindow is the window as far as it is known beforehand: a closed loop with a
// number of warm-up operations opens it when they are done.
func (r *run) plannedWindow() (windowStart, end time.Duration) {
	if r.closed && r.plan.WarmupOps > 0 {
		return math.MaxInt64, math.MaxInt64
	}
	windowStart = r.plan.Warmup
	if r.plan.WarmupOps > 0 {
		windowStart = max(windowStart, r.plan.Pacer.Due(r.plan.WarmupOps))
	}
	return windowStart, windowStart + r.plan.Duration
}

// kinds returns the kinds of time that are recorded of primary operations in addition to
// their service time.
func (r *run) kinds() []int {
	var kinds []int
	if source := r.plan.threads(); source != nil {
		source.close()
		r.accounting = true
		kinds = append(kinds, own, slow)
	}
	if !r.closed {
		kinds = append(kinds, response, slip, lag)
		if r.accounting {
			kinds = append(kinds, sojourn)
		}
	}
	return kinds
}

// sortBystanders prepares the workers and the sorter.
func (r *run) sortBystanders() {
	for _, w := range r.workers {
		w.rec.keepSpans(max(spansKept/len(r.workers), minSpansKept))
		for _, name := range w.names {
			w.split = append(w.split, slices.Index(r.plan.Bystanders, name))
		}
	}
	r.sorter = newSorter(r.workers, r.events, r.plan)
}

// setWindow fixes the window. The end is stored first: a worker that sees the cut
// sees the end.
func (r *run) setWindow(windowStart, end time.Duration) {
	r.sendUntil.Store(int64(end))
	if !r.closed {
		r.sendUntil.Store(int64(end + r.plan.Drain))
	}
	r.end.Store(int64(end))
	r.windowStart.Store(int64(windowStart))
}

func (r *run) start() {
	r.helpers.Go(func() { meterHiccups(r.clock, r.plan.Wait, r.hiccup, r.stop) })
	for _, w := range r.workers {
		r.running.Go(func() { r.work(w) })
	}
	go func() {
		r.running.Wait()
		close(r.workersDone)
	}()
}

// fail ends the run with err; only the first call counts.
func (r *run) fail(err error) {
	r.failOnce.Do(func() {
		r.failure = err
		close(r.failed)
	})
}

// halt ends sending now: what is due and not yet started stays undone.
func (r *run) halt() {
	now := r.clock.Now()
	r.sendUntil.Store(min(r.sendUntil.Load(), int64(now)))
	r.end.Store(min(r.end.Load(), int64(now)))
	if !isClosed(r.stop) {
		close(r.stop)
	}
}

// control is the run's own goroutine, from the start of the workers until all
// have returned or were abandoned.
func (r *run) control(ctx context.Context) {
	if r.warmUp(ctx) {
		r.window(ctx)
	}
	r.drain(ctx)
}

// agesListed is how many operations that never returned are listed with their age.
const agesListed = 16

// finish checks and closes the target.
func (r *run) finish(ctx context.Context) error {
	var err error
	switch {
	case r.hasFailed():
		err = r.failure
	case len(r.hung) > 0:
		slices.Sort(r.hung)
		slices.Reverse(r.hung)
		err = fmt.Errorf("%d operations did not return within %v after the last one was started; the oldest were due %v ago; want a longer drain, or a target that answers",
			len(r.hung), r.awaited.Round(100*time.Millisecond), r.hung[:min(len(r.hung), agesListed)])
	default:
		// A cancelled context ends the load, not the check of what was done.
		if err = r.inst.Verify(context.WithoutCancel(ctx)); err != nil {
			err = fmt.Errorf("verify: %w", err)
		}
	}
	return errors.Join(err, r.closeInstance())
}

// closeInstance bounds Close when operations hang inside the target, since then
// Close may hang as well.
func (r *run) closeInstance() error {
	closing := make(chan error, 1)
	go func() { closing <- r.inst.Close() }()
	var limit <-chan time.Time
	if len(r.hung) > 0 {
		limit = time.After(r.grace())
	}
	select {
	case err := <-closing:
		if err != nil {
			return fmt.Errorf("close: %w", err)
		}
		return nil
	case <-limit:
		return fmt.Errorf("close did not return within %v", r.grace())
	}
}

// hasFailed reports a failure, which an orderly end by the target is not: see ErrEnd.
func (r *run) hasFailed() bool { return isClosed(r.failed) && !errors.Is(r.failure, ErrEnd) }

func (r *run) hasEnded() bool { return isClosed(r.failed) && errors.Is(r.failure, ErrEnd) }
