package measure

import (
	"encoding/json"
	"fmt"
	"runtime"
	"time"

	"commitlab/bench/result"
)

// End converts the outcome to the final section of a run's manifest. The caller fills in the
// Pressure and Target fields. End returns an error if the target's counters cannot be encoded as
// JSON.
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
	// shortfall is the fraction of the offered rate that a run must achieve to avoid a warning,
	// even if the target is the bottleneck.
	shortfall = 0.99
	// lagWarning is the p99 lag of the load generator above which a run gets a warning.
	lagWarning = 50 * time.Microsecond
)

// warnings returns the caveats about a run's results that its status does not convey.
func (o *Outcome) warnings() []string {
	var w []string
	add := func(format string, args ...any) { w = append(w, fmt.Sprintf(format, args...)) }
	if !o.Closed && o.Window > 0 && o.AchievedPerS < shortfall*o.OfferedPerS {
		add("achieved %.1f %% of the offered rate: of %d scheduled operations, %d completed within the measured window, %d completed after it, %d failed, %d never returned and %d were never sent",
			100*o.AchievedPerS/o.OfferedPerS, o.Due, o.Done, o.Late, o.Failed, o.Unfinished, o.NeverSent)
	}
	if o.tooShort() {
		add("throughput is not reported because no operation ended within the measured window of %s; the operations that started in it are still timed", o.Window)
	}
	if len(o.Ops) > 0 {
		if p99, ok := o.Ops[0].Lag.Percentile(99); ok && time.Duration(p99) > lagWarning {
			add("the load generator started operations late (p99 lag %s); the workers were busy %.0f %% of the time, on a machine with %d CPUs",
				time.Duration(p99).Round(10*time.Microsecond), 100*o.Busy, runtime.NumCPU())
		}
	}
	if d := o.Disturbed; d != nil && d.UnsortedNs > d.TimeNs/100 {
		add("%s of the %s spent deleting files was reported too late, so operations during that time are counted as not overlapping a deletion",
			time.Duration(d.UnsortedNs), time.Duration(d.TimeNs))
	}
	if d := o.Disturbed; d != nil && d.Lost > 0 {
		add("%d operations are missing from the comparison inside and outside file deletions, because too many completed at once", d.Lost)
	}
	if s := o.Steadiness.Settled; s > 0 {
		add("the run was not steady during the first %s of the measured window, which affects all results; repeat it with a warm-up of %s",
			s.Round(100*time.Millisecond), result.LongerWarmup(o.Warmup, s))
	}
	if o.WallStep.Abs() > time.Second {
		add("the system clock jumped by %s during the run, so the run's timestamps may not match other logs", o.WallStep.Round(time.Millisecond))
	}
	return w
}

// tooShort reports whether a closed loop's measured window ended before its first operation did.
// Such a run has a latency but no throughput.
func (o *Outcome) tooShort() bool {
	return o.Closed && o.Late > 0 && o.AchievedPerS == 0
}
