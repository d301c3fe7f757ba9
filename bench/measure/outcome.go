package measure

import (
	"fmt"
	"time"

	"commitlab/bench/hist"
	"commitlab/bench/pace"
	"commitlab/bench/result"
)

// Outcome is the result of a run. Every count is of operations whose due time (in
// a closed loop: whose start) lies in the measured window.
//
//	Due = Done + Late + Failed + Unfinished + NeverSent
type Outcome struct {
	// Status is OK, Interrupted (the context was cancelled; what was measured is
	// kept), Failed (the target or the sink returned an error), or Invalid (the load
	// was not the load that was asked for).
	Status result.Status
	Reason string // why the status is not ok, or why an ok run ended early; empty otherwise
	Closed bool   // closed loop: no response time, slip or lag exists

	Start   time.Time     // date at which the window opened; zero if it never did
	Warmup  time.Duration // what came before the window
	Window  time.Duration // actual length of the window; 0 if it never opened
	Drained time.Duration // from the end of the window to the last operation or the drain limit

	OfferedPerS  float64 // Due / Window; 0 in a closed loop
	AchievedPerS float64 // operations ended well in the window, whenever due, / Window

	Due        uint64 // due in the window
	Done       uint64 // ended well, in the window
	Late       uint64 // ended well, during the drain
	Failed     uint64 // returned an error
	Unfinished uint64 // still inside Op when the run ended
	NeverSent  uint64 // due, but no worker was free until the drain limit, or the run ended early

	Ops []result.OpTimes // in the order of the plan's names, the primary one first
	// Bystanders are result.InsideOp and result.OutsideOp of each of Plan.Bystanders,
	// with a service time only; Disturbed what they were sorted by, nil without any.
	Bystanders []result.OpTimes
	Disturbed  *result.Disturbed
	// Backlog holds, for each operation never sent, how long it had been due when
	// the run ended: a lower bound of its response time. It is not part of any
	// response distribution.
	Backlog *hist.Dist
	Hiccup  *hist.Dist // how late a thread that only sleeps woke up
	// Busy is the share of the workers' time in the window spent inside Op.
	Busy float64

	// Load is what the generator and the machine did, and Accounting where own times
	// come from. Neither is nil.
	Load       *result.Load
	Accounting *result.Accounting
	Stages     []result.Stage // of the schedule; nil for none
	// Tail is where the time of the slowest operations went, and Cost what the run
	// took beside time; nil where that is not recorded.
	Tail *result.Tail
	Cost *result.Cost

	Counters any // of the last tick; nil if there are none

	Steadiness      Steadiness
	OutliersDropped uint64
	// WallStep is the largest difference seen between the wall clock and the
	// run's start date plus monotonic time. Durations do not depend on it; from
	// about a second on, dates of this run and of other logs do not match.
	WallStep time.Duration
}

// outcome sums up a run whose workers have returned or were abandoned.
func (r *run) outcome() Outcome {
	o := Outcome{
		Status:          result.OK,
		Closed:          r.closed,
		Done:            r.sum.done,
		Late:            r.sum.late,
		Failed:          r.sum.failed,
		Unfinished:      r.left,
		Hiccup:          r.hiccups.Clone(),
		Counters:        r.counters,
		Steadiness:      r.steadiness(),
		OutliersDropped: r.sum.dropped,
		WallStep:        r.wallStep,
	}
	for i, name := range r.plan.names() {
		o.Ops = append(o.Ops, r.ops[i].times(name))
	}
	if r.sorter != nil {
		r.sorter.outcome(&o)
	}
	o.Due = o.Done + o.Late + o.Failed + o.Unfinished
	if r.opened >= 0 {
		r.addWindow(&o)
	}
	o.Load, o.Accounting = r.load(&o), r.account()
	switch {
	case r.tally != nil:
		o.Tail, o.Cost = r.tally.Tail, r.tally.Cost
	case r.accounting:
		o.Tail = r.tail.result(o.Ops[0].Service)
		fallthrough
	default:
		o.Cost = r.cost()
	}
	r.setStatus(&o)
	return o
}

// addWindow adds what is relative to the window.
func (r *run) addWindow(o *Outcome) {
	end := time.Duration(r.end.Load())
	o.Start = r.date(r.opened)
	o.Warmup = r.opened
	o.Window = end - r.opened
	o.Drained = max(0, r.drained-end)
	if o.Window > 0 {
		o.AchievedPerS = float64(r.sum.ended) / o.Window.Seconds()
		o.Busy = r.sum.busy.Seconds() / (o.Window.Seconds() * float64(r.plan.Workers))
	}
	if r.closed {
		return
	}
	last := pace.Count(r.plan.Pacer, end)
	due := last - pace.Count(r.plan.Pacer, r.opened)
	// A cancelled run can have started an operation in the same instant.
	if due > o.Due {
		o.NeverSent = due - o.Due
		o.Due = due
	}
	if o.Window > 0 {
		o.OfferedPerS = float64(o.Due) / o.Window.Seconds()
	}
	o.Backlog = r.backlog(last-o.NeverSent, last)
	o.Stages = r.stageResults(end)
}

// backlog is the waiting time so far of the operations [first, last), which were
// never sent. Numbers are drawn in order, so those not sent are the last ones.
// Beyond some millions, evenly spaced ones stand for their neighbours: a rate far
// above what the generator can do must not make the end of a run last.
func (r *run) backlog(first, last uint64) *hist.Dist {
	const maxSamples = 4 << 20
	stride := (last-first)/maxSamples + 1
	var sum hist.Dist
	for n := first; n < last; n += stride {
		waited := r.drained - r.plan.Pacer.Due(n)
		sum.Record(int64(waited), int64(min(stride, last-n)))
	}
	return sum.Clone()
}

func (r *run) setStatus(o *Outcome) {
	switch {
	case r.hasFailed():
		o.Status, o.Reason = result.Failed, r.failure.Error()
	case r.hasEnded() && r.opened < 0:
		o.Status, o.Reason = result.Failed, fmt.Sprintf("in the warm-up: %v", r.failure)
	case r.cancelled:
		o.Status, o.Reason = result.Interrupted, fmt.Sprintf("interrupted %v into a window of %v", o.Window, r.plan.Duration)
	default:
		if fault := generatorFault(o); fault != "" {
			o.Status, o.Reason = result.Invalid, fault
		} else if r.hasEnded() {
			o.Reason = fmt.Sprintf("%v into a window of %v: %v", o.Window, r.plan.Duration, r.failure)
		}
	}
}
