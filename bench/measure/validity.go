package measure

import (
	"fmt"
	"sync/atomic"
	"time"

	"commitlab/bench/hist"
	"commitlab/bench/result"
)

// The validity of a run depends only on the load generator and the machine. A rule that considered
// the target's performance would bias comparisons, by excluding a configuration's good runs or its
// bad ones. The rules in this file therefore use only generatorFacts, and a test checks that
// targets of different speeds get the same verdict.

const (
	// lateAfter is the start delay above which the load generator counts as late. It is longer than
	// an interrupt or a cache miss, and shorter than a preemption.
	lateAfter = 20 * time.Microsecond
	// lateShare is the largest fraction of the schedule for which the load generator may be late if
	// response times are to be compared. It is one tenth of the 1 % of operations above p99.
	lateShare = 0.001
	// heldShare is the fraction of delayed operations at which a run becomes invalid. An operation
	// counts as delayed if the generator held it back for at least the scheduled interval between
	// two operations. Such a generator could not reach the rate even with an infinitely fast
	// target. Occasional stalls do not trigger this rule, because the operations that queue up
	// during a stall then start immediately. The rule cannot recognize stalls if the target
	// completes only one operation between two of them.
	heldShare = 0.9
	// stalledShare is the fraction of the measured window for which the load generator must have
	// been stalled for the run to be invalid. At that point it sends bursts at 20 times the
	// requested rate instead of the requested load.
	stalledShare = 0.95
	// targetBusy applies when no operation of the measured window was started. If the workers spent
	// at least this fraction of the window inside the target, the target was the bottleneck and the
	// run is still valid.
	targetBusy = 0.9
)

// generatorFacts describes how well the load generator kept to its schedule, independently of the
// target's speed.
type generatorFacts struct {
	started uint64        // operations of the measured window that were started
	held    uint64        // operations delayed by at least the scheduled interval
	late    time.Duration // total time in the window spent in delays longer than lateAfter
}

func (f *generatorFacts) add(o generatorFacts) {
	f.held += o.held
	f.late += o.late
	f.started += o.started
}

// delays measures how late the load generator starts operations. An operation's delay is the time
// for which it was due and its worker was free, but it had not yet started. Time spent waiting
// while the worker is busy in the target does not count.
//
//	worker   ──in the target──┤ free                 ├─next operation
//	due                 │                            │
//	                          |<────── delay ───────>|
type delays struct {
	spacing   time.Duration // scheduled interval between two operations of one worker
	lateUntil atomic.Int64  // end of the last counted delay, so that overlaps count once
}

// note adds one operation's delay to f. from is the earliest time at which the operation could have
// started, start is when it did start, and end is the end of the measured window.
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

// evaluate decides whether the generator produced the requested load during a window of the given
// length, and whether response times can be compared.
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

// setResponseValidity records in l whether response times can be compared, given the fraction of
// the schedule for which the generator was late.
func setResponseValidity(l *result.Load, late float64) {
	l.StartedLate, l.ResponseWhy = &late, ""
	if l.ResponseComparable = late <= lateShare; !l.ResponseComparable {
		l.ResponseWhy = fmt.Sprintf("the load generator was late for %.2g %% of the schedule, counting delays over %v", 100*late, lateAfter)
	}
}

// load evaluates how well the generator kept to its schedule, and adds the machine's steal time,
// throttling and hiccups.
func (r *run) load(o *Outcome) *result.Load {
	var l result.Load
	if r.closed {
		l = result.Load{LateAfterNs: int64(lateAfter), Made: true, ResponseWhy: "a closed-loop run has no schedule, so it has no response times"}
	} else {
		l = r.sum.facts.evaluate(o.Window)
		if lag := o.Ops[0].Lag; r.tally != nil && r.tally.Delays == nil && lag.Count() > 0 {
			setResponseValidity(&l, float64(lag.Above(int64(lateAfter)))/float64(lag.Count()))
		}
		if r.sum.facts.started == 0 && o.Due > 0 && o.NeverSent == o.Due {
			// No operation was measured, so considering the target here cannot bias any result.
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

// generatorFault explains why the generator did not produce the requested load. It returns "" if it
// did.
func generatorFault(o *Outcome) string {
	switch {
	case o.Closed || o.Due == 0 || o.Load.Made:
		return ""
	case o.NeverSent == o.Due:
		return fmt.Sprintf("the load generator sent none of the %d scheduled operations", o.Due)
	}
	return fmt.Sprintf("the load generator could not produce the requested rate, regardless of the target: it was stalled for %.0f %% of the schedule and delayed %.0f %% of the operations by at least the interval between two operations",
		100**o.Load.StartedLate, 100**o.Load.HeldBack)
}
