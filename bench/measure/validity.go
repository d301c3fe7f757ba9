package measure

import (
	"fmt"
	"sync/atomic"
	"time"

	"commitlab/bench/hist"
	"commitlab/bench/result"
)

// Whether a figure counts is decided by facts about the generator and the machine
// alone: a rule that saw how the target did would keep the runs in which a
// configuration was bad and drop those in which it was good, or the reverse. So the
// rules below see a generatorFacts and nothing else, and a test runs targets of many
// speeds against one generator and wants one judgement.

const (
	// LateAfter is the delay from which the generator counts as late. It is above
	// what an interrupt or a cache miss costs, and below what a preemption costs.
	lateAfter = 20 * time.Microsecond
	// lateShare is the share of the schedule that the generator may be late for
	// before response times are not compared: a tenth of what lies beyond p99.
	lateShare = 0.001
	// A generator with a delay of its own before this share of the operations, each as
	// long as the schedule leaves for one, could not have made the rate of a target
	// that takes no time. Stalls, however many, precede few operations: those that
	// piled up behind them start at once. (Of a target that does a single operation
	// between two stalls the rule does not know.)
	heldShare = 0.9
	// One that stood still for this share of the schedule sent bursts of 20 times the
	// rate and not the load.
	stalledShare = 0.95
	// targetBusy: workers that spent this share of the window inside the target were
	// held up by it, also where none of them got to an operation of the window.
	targetBusy = 0.9
)

// generatorFacts is what a generator did, whatever its target.
type generatorFacts struct {
	started uint64        // operations of the window that were started
	held    uint64        // of those, with a delay as long as the schedule leaves for one
	late    time.Duration // part of the window with a delay above LateAfter
}

func (f *generatorFacts) add(o generatorFacts) {
	f.held += o.held
	f.late += o.late
	f.started += o.started
}

// delays collects generatorFacts. An operation's delay is the time for which it was
// due, its worker was free, and it had not started. What it waits while its worker
// is in the target is the target's.
//
//	worker   ──in the target──┤ free                 ├─next operation
//	due                 │                            │
//	                          |<────── delay ───────>|
type delays struct {
	spacing   time.Duration // that the schedule leaves to each worker for one operation
	lateUntil atomic.Int64  // delays of several workers at one time count once
}

// note adds the delay of an operation that started at start. from is when it could
// have started, and end that of the window.
func (d *delays) note(f *generatorFacts, from, start, end time.Duration) {
	f.started++
	if start-from >= d.spacing {
		f.held++
	}
	if start-from <= lateAfter {
		return
	}
	for {
		until := d.lateUntil.Load()
		if time.Duration(until) >= start {
			return
		}
		if d.lateUntil.CompareAndSwap(until, int64(start)) {
			f.late += max(min(start, end)-max(from, time.Duration(until)), 0)
			return
		}
	}
}

// judge returns what the facts of a window of this length allow.
func (f generatorFacts) evaluate(window time.Duration) result.Load {
	l := result.Load{LateAfterNs: int64(lateAfter), Made: true}
	if f.started == 0 || window <= 0 {
		l.ResponseWhy = "no operation was started"
		return l
	}
	late := min(float64(f.late)/float64(window), 1)
	held := float64(f.held) / float64(f.started)
	l.HeldBack = &held
	l.Made = held < heldShare && late < stalledShare
	setResponseValidity(&l, late)
	return l
}

// judgeResponse sets whether response times may be compared with so much of the
// schedule started late.
func setResponseValidity(l *result.Load, late float64) {
	l.StartedLate, l.ResponseWhy = &late, ""
	if l.ResponseJudged = late <= lateShare; !l.ResponseJudged {
		l.ResponseWhy = fmt.Sprintf("the generator started %.2g %% late by more than %v", 100*late, lateAfter)
	}
}

// load judges the generator of a run and adds what is known of the machine.
func (r *run) load(o *Outcome) *result.Load {
	var l result.Load
	if r.closed {
		l = result.Load{LateAfterNs: int64(lateAfter), Made: true, ResponseWhy: "a closed loop has no due times"}
	} else {
		l = r.sum.facts.evaluate(o.Window)
		if lag := o.Ops[0].Lag; r.tally != nil && r.tally.Delays == nil && lag.Count() > 0 {
			setResponseValidity(&l, float64(lag.Above(int64(lateAfter)))/float64(lag.Count()))
		}
		if r.sum.facts.started == 0 && o.Due > 0 && o.NeverSent == o.Due {
			// No figure exists that could be kept or dropped.
			l.Made = o.Busy >= targetBusy
		}
	}
	l.Limits = r.machineEnd.Limits(r.machineStart)
	if l.Steal, l.Throttled = r.machineEnd.Shares(r.machineStart, o.Window); r.tally != nil {
		l.Steal, l.Throttled, l.Limits = r.tally.Steal, r.tally.Throttled, r.tally.Limits
	}
	l.HiccupP99Ns, l.HiccupP999Ns = nsAt(o.Hiccup, 99), nsAt(o.Hiccup, 99.9)
	return &l
}

func nsAt(d *hist.Dist, percent float64) *int64 {
	if ns, ok := d.Percentile(percent); ok {
		return &ns
	}
	return nil
}

// generatorFault is why a run's load was not the load that was asked for; empty if
// it was.
func generatorFault(o *Outcome) string {
	switch {
	case o.Closed || o.Due == 0 || o.Load.Made:
		return ""
	case o.NeverSent == o.Due:
		return fmt.Sprintf("generator: %d operations due, none sent", o.Due)
	}
	return fmt.Sprintf("generator: it stood still for %.0f %% of the schedule, and %.0f %% of the operations waited for it as long as the schedule leaves for one, whatever the target",
		100**o.Load.StartedLate, 100**o.Load.HeldBack)
}
