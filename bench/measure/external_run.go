package measure

import (
	"time"

	"commitlab/bench/pace"
	"commitlab/bench/result"
)

// Tally holds the totals that a load generator in another process reports for one run. Together
// with the run's ticks, it is enough to build an Outcome. Times are on that generator's clock,
// which starts at zero when the schedule does.
type Tally struct {
	Date    time.Time     // wall-clock time at which the generator's clock started
	Opened  time.Duration // start of the measured window; negative if it never opened
	End     time.Duration // end of the measured window
	Drained time.Duration // end of the run

	// These fields count the primary operations that belong to the measured window, as in Outcome.
	Done, Late, Failed, Unfinished uint64
	// Ended is the number of operations that succeeded within the measured window, regardless of
	// when they were due. Busy is the total time that workers spent in operations during the
	// window.
	Ended uint64
	Busy  time.Duration

	// Delays describes how late the generator started operations, and Accounting describes how it
	// measured own time. Each is nil if it was not recorded. Without Delays, the fraction of late
	// operations is estimated from the lag distribution, which gives an upper bound.
	Delays     *Delays
	Accounting *result.Accounting
	// Tail and Cost have the same meaning as in Outcome, and are nil if they were not recorded.
	Tail *result.Tail
	Cost *result.Cost
	// Steal and Throttled are the fractions of time lost to the hypervisor and to the cgroup's CPU
	// quota; see Machine.Shares.
	Steal, Throttled *float64
	Limits           *result.Limits // see Machine.Limits

	OutliersDropped uint64
	// Failure is the error that ended the run early, or nil. The run counts as failed unless the
	// error wraps ErrEnd.
	Failure   error
	Cancelled bool // whether the run was interrupted
}

// Delays describes how late a load generator in another process started its operations. See
// result.Load.
type Delays struct {
	Started uint64 // operations of the measured window that were started
	// Held is the number of started operations that the generator delayed by at least the scheduled
	// interval between two operations of one worker. The delay is measured from the moment at which
	// the operation was due and its worker was free.
	Held uint64
	Late time.Duration // total time in the window spent in delays longer than 20 µs
}

// Outcome builds the result of a run that another process measured, using the same rules for
// totals, steadiness and validity as Run. plan is the plan that the process was given, and ticks
// are all the intervals that it recorded.
func (t Tally) Outcome(plan Plan, ticks []result.Tick) (Outcome, error) {
	plan, err := plan.Resolve()
	if err != nil {
		return Outcome{Status: result.Failed, Reason: err.Error()}, err
	}
	r := &run{
		plan:     plan,
		closed:   pace.IsClosed(plan.Pacer),
		failed:   make(chan struct{}),
		progress: newProgress(nil, len(plan.Ops)+1),
	}
	r.end.Store(int64(t.End))
	r.wallStart, r.opened, r.drained, r.cancelled, r.left = t.Date, t.Opened, t.Drained, t.Cancelled, t.Unfinished
	r.sum = buffer{done: t.Done, late: t.Late, failed: t.Failed, ended: t.Ended, busy: t.Busy, dropped: t.OutliersDropped}
	r.tally = &t
	if d := t.Delays; d != nil {
		r.sum.facts = generatorFacts{held: d.Held, late: d.Late, started: d.Started}
	}
	if t.Failure != nil {
		r.fail(t.Failure)
	}
	for _, tick := range ticks {
		r.addTick(tick)
	}
	return r.outcome(), nil
}

// addTick adds an interval that another process recorded. The interval that covers the drain is
// excluded from the steady-state check.
func (r *run) addTick(t result.Tick) {
	for i, op := range t.Ops {
		r.ops[i].addTimes(op)
	}
	r.hiccups.Add(t.Hiccup)
	if t.Counters != nil {
		r.counters = t.Counters
	}
	if primary := t.Ops[0].Service; primary.Count() > 0 && t.From < time.Duration(r.end.Load())-r.opened {
		r.noteInterval(t, uint64(primary.Count()))
	}
}
