package measure

import (
	"time"

	"commitlab/bench/pace"
	"commitlab/bench/result"
)

// Tally is what a generator in another process counted, by the rules of the
// package comment: all of an Outcome that its Ticks do not hold. Times are on
// that generator's clock, whose zero is the pacer's.
type Tally struct {
	Date    time.Time     // of the clock's zero
	Opened  time.Duration // start of the window; negative if it never opened
	End     time.Duration // of the window
	Drained time.Duration // end of the run

	// Of primary operations that belong to the window; see Outcome.
	Done, Late, Failed, Unfinished uint64
	// Ended counts the operations that ended in the window without an error, whenever they
	// were due. Busy is the time in the window that workers spent in operations.
	Ended uint64
	Busy  time.Duration

	// Delays is what the generator did, and Accounting where its own times come
	// from, both by the rules of this package. Nil if it did not record that: then
	// the share of operations that started late is taken from their lag, which is
	// at least as much.
	Delays     *Delays
	Accounting *result.Accounting
	// Tail and Cost are those of an Outcome; nil if it did not record them.
	Tail *result.Tail
	Cost *result.Cost
	// Steal and Throttled are shares of what the machine took; see Machine.Shares.
	Steal, Throttled *float64
	Limits           *result.Limits // see Machine.Limits

	OutliersDropped uint64
	// Failure is what ended the run early: ErrEnd in order, anything else as a
	// failure. Nil if nothing did.
	Failure   error
	Cancelled bool // ended early on request
}

// Delays is how a generator in another process was late: see Load of bench/result.
type Delays struct {
	Started uint64 // operations of the window that were started
	// Held is how many of those had a delay, start - max(due, worker free), of at
	// least the time that the schedule leaves to each worker for one operation.
	Held uint64
	Late time.Duration // part of the window with such a delay above LateAfter
}

// Outcome is what Run would have returned for a run that another process
// measured: the same sums, the same steadiness, the same judgement. The plan is
// the one that process was given, and ticks are all it recorded.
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

// addTick adds an interval that another process recorded. Whether the run was steady is
// judged without the last one, that of the drain.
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
