package measure

import (
	"encoding/json"
	"fmt"
	"runtime"
	"time"

	"commitlab/bench/result"
)

// End is the outcome as the end of a run's manifest. The fields that the run does
// not know (Pressure, Target) are left open. The error is of counters that do not
// encode to JSON.
func (o *Outcome) End() (result.End, error) {
	e := result.End{
		Status: o.Status, Reason: o.Reason,
		WindowNs: o.Window.Nanoseconds(),
		Done:     o.Done + o.Late, Errors: o.Failed,
		Steadiness: o.Steadiness.Verdict,
		SettledNs:  int64(o.Steadiness.Settled),
		Disturbed:  o.Disturbed,
		Stages:     o.Stages,
		Load:       o.Load,
		Accounting: o.Accounting,
		Tail:       o.Tail,
		Cost:       o.Cost,
		Warnings:   o.warnings(),
	}
	if o.Window > 0 && !o.tooShort() {
		e.AchievedPerSecond = &o.AchievedPerS
	}
	if !o.Closed {
		e.Due, e.Late, e.NeverSent = o.Due, o.Late, o.NeverSent+o.Unfinished
		if o.Window > 0 {
			e.OfferedPerSecond = &o.OfferedPerS
		}
	}
	if o.Counters == nil {
		return e, nil
	}
	var err error
	e.Counters, err = json.Marshal(o.Counters)
	return e, err
}

const (
	// shortfall is the share of the offered rate below which a run gets a warning
	// even where the target is to blame.
	shortfall = 0.99
	// lagWarning is the p99 of the generator's lag from which a run gets a warning.
	lagWarning = 50 * time.Microsecond
)

// warnings lists what a reader must know before using the figures of a run whose
// status does not show it.
func (o *Outcome) warnings() []string {
	var w []string
	add := func(format string, args ...any) { w = append(w, fmt.Sprintf(format, args...)) }
	if !o.Closed && o.Window > 0 && o.AchievedPerS < shortfall*o.OfferedPerS {
		add("achieved %.1f %% of the offered rate: of %d operations due, %d were done in time, %d late, %d failed, %d never ended, %d were never sent",
			100*o.AchievedPerS/o.OfferedPerS, o.Due, o.Done, o.Late, o.Failed, o.Unfinished, o.NeverSent)
	}
	if o.tooShort() {
		add("no operation ended within the window of %s, so that there is no rate; those that began in it are timed", o.Window)
	}
	if len(o.Ops) > 0 {
		if p99, ok := o.Ops[0].Lag.Percentile(99); ok && time.Duration(p99) > lagWarning {
			add("the generator itself was late: lag p99 %s, with %.0f %% of %d CPUs busy in operations",
				time.Duration(p99).Round(10*time.Microsecond), 100*o.Busy, runtime.NumCPU())
		}
	}
	if d := o.Disturbed; d != nil && d.UnsortedNs > d.TimeNs/100 {
		add("%s of %s of disturbance became known too late: operations meanwhile are counted as outside of it",
			time.Duration(d.UnsortedNs), time.Duration(d.TimeNs))
	}
	if d := o.Disturbed; d != nil && d.Lost > 0 {
		add("%d operations were too many at once to be sorted into inside and outside of a disturbance", d.Lost)
	}
	if s := o.Steadiness.Settled; s > 0 {
		add("the first %s of the window were not steady yet and are in all figures; repeat with a warm-up of %s",
			s.Round(100*time.Millisecond), result.LongerWarmup(o.Warmup, s))
	}
	if o.WallStep.Abs() > time.Second {
		add("the wall clock was set by %s during the run: dates do not match other logs", o.WallStep.Round(time.Millisecond))
	}
	return w
}

// tooShort reports that the window of a closed loop passed within its first
// operation, which has ended since: there is a time, and no rate.
func (o *Outcome) tooShort() bool {
	return o.Closed && o.Late > 0 && o.AchievedPerS == 0
}
