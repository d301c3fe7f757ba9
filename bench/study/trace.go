package study

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"commitlab/bench/explain"
	"commitlab/bench/generator"
	"commitlab/bench/result"
)

// minTraceDuration is the default minimum for all steps of a traced run together. A study's
// steps can be shorter, because it repeats them in every block.
const minTraceDuration = 10 * time.Second

// Traces are the traced runs of a study. They are not a result.Result, so they get no verdict.
type Traces struct {
	Plan result.Study // with the steps that were traced
	Runs []TracedRun  // ordered by disk and configuration
}

// Explained reports whether any run has an explanation.
func (t Traces) Explained() bool {
	return slices.ContainsFunc(t.Runs, func(run TracedRun) bool { return run.Explanation != nil })
}

// A TracedRun is one run together with the causes of its stalls.
type TracedRun struct {
	Run *result.Run // never nil
	// Explanation is nil if the run ended before its first step, or if the tracer failed.
	Explanation *explain.Explanation
	Err         error // of the tracer
}

// Trace runs each configuration once on each disk, and explains its stalls. It does not search for
// the highest rate. The argument step sets the duration of every step. If it is 0, the planned
// durations are used, stretched if necessary to a total of ten seconds.
//
// Trace saves nothing. It ignores o.Resume and o.OnSaved, and o must have neither a shard nor
// profiles. Its errors are those of [Run], or wrap explain.ErrUnavailable. If Trace stops early,
// for example because ctx is canceled, it returns the runs so far along with the error.
func Trace(ctx context.Context, s Spec, step time.Duration, o Options) (Traces, error) {
	if err := checkTraceable(s.hasRunningBroker()); err != nil {
		return Traces{}, err
	}
	o.Dir = cmp.Or(o.Dir, o.Out)
	plan, err := s.plan(o.prepareMachine(), o)
	if err != nil {
		return Traces{}, InputError{err}
	}
	return tracePlan(ctx, plan, step, o)
}

// TraceResult is like [Trace] for the plan of the result directory at path, with the rates that it
// was measured at. The result may be from another machine, and is only read.
func TraceResult(ctx context.Context, path string, step time.Duration, o Options) (Traces, error) {
	plan, err := result.ReadStudy(path)
	if err != nil {
		return Traces{}, InputError{err}
	}
	hasRunningBroker := slices.ContainsFunc(plan.Configs, func(c result.Config) bool { return c.Target != "" })
	if err := checkTraceable(hasRunningBroker); err != nil {
		return Traces{}, err
	}
	o.Dir = cmp.Or(o.Dir, o.Out)
	plan, err = adaptPlanToMachine(plan, o.prepareMachine())
	if err != nil {
		return Traces{}, InputError{fmt.Errorf("the plan of %s: %w", path, err)}
	}
	return tracePlan(ctx, plan, step, o)
}

// checkTraceable returns an error if a study has a running broker, or this user cannot trace.
func checkTraceable(hasRunningBroker bool) error {
	if hasRunningBroker {
		return InputError{errors.New("cannot trace a running broker through its address; " +
			"on the broker's machine, run: loadgen explain --pid PID")}
	}
	return explain.Check()
}

// tracePlan runs each configuration of plan once on each of its disks, under the tracer. It does
// not search for the highest rate. A stepDuration other than 0 replaces the duration of every step.
func tracePlan(ctx context.Context, plan result.Study, stepDuration time.Duration, o Options) (Traces, error) {
	plannedSearch := plan.HoldDuration > 0
	plan.Blocks = 1
	plan.Shard = ""       // a single block cannot be divided among machines
	plan.HoldDuration = 0 // disables the search
	r, err := newRunner(ctx, plan, o)
	if err != nil {
		return Traces{}, err
	}
	if err := o.checkOutDir(); err != nil {
		return Traces{}, err
	}
	if plannedSearch {
		r.tellUser("tracing rates that rise until a store fails, without the search for the highest")
	}
	if err := r.chooseSteps(ctx); err != nil {
		return Traces{}, err
	}
	for i, d := range r.plan.Disks {
		r.plan.Disks[i].Steps = tracedSteps(d.Steps, stepDuration)
	}
	r.announceCost(nil) // no run is finished yet
	runs, err := r.traceAll(ctx)
	return Traces{Plan: r.plan, Runs: runs}, err
}

// tracedSteps returns a copy of steps in which each step lasts for stepDuration. If stepDuration is
// 0, the steps are instead stretched in proportion, to at least minTraceDuration in total.
func tracedSteps(steps []result.Load, stepDuration time.Duration) []result.Load {
	steps = stretched(steps, minTraceDuration)
	for i := range steps {
		steps[i].Duration = cmp.Or(stepDuration, steps[i].Duration)
	}
	return steps
}

// stretched returns a copy of steps whose durations grow in proportion, to at least minTotal.
func stretched(steps []result.Load, minTotal time.Duration) []result.Load {
	var total time.Duration
	for _, step := range steps {
		total += step.Duration
	}
	factor := max(minTotal.Seconds()/total.Seconds(), 1)
	steps = slices.Clone(steps)
	for i, step := range steps {
		steps[i].Duration = time.Duration(float64(step.Duration) * factor)
	}
	return steps
}

// traceAll traces each store on each of its disks. After an error, it returns the runs so far.
func (r *runner) traceAll(ctx context.Context) (runs []TracedRun, err error) {
	total := r.progress.TotalRuns
	r.forecast = forecast{totalRuns: total, pendingRuns: total, runStart: time.Now()}
	for _, d := range r.plan.Disks {
		for _, s := range r.stores {
			r.progress.Stage = fmt.Sprintf("trace %d of %d", len(runs)+1, total)
			traced, err := r.trace(ctx, s, d)
			if traced.Run != nil { // keep a run that took place, even with an error
				s.label(traced.Run, d, firstBlock)
				runs = append(runs, traced)
			}
			if err := errors.Join(err, ctx.Err()); err != nil {
				return runs, err
			}
			r.forecast.endRun(time.Now(), traced.Run.Status == result.OK)
			r.progress.DoneRuns++
		}
	}
	return runs, nil
}

// trace performs one run of s under the tracer, and finds the causes of its stalls. A failure of
// that analysis is returned in TracedRun.Err. A nil TracedRun.Run always comes with an error.
func (r *runner) trace(ctx context.Context, s store, d result.Disk) (TracedRun, error) {
	if s.unavailableErr != nil {
		return TracedRun{Run: s.unavailableRun()}, nil
	}
	session, err := explain.NewSession(r.Out, max(r.StallThreshold, explain.Threshold))
	if err != nil {
		return TracedRun{}, err
	}
	defer session.Close()
	traceStarted := false
	run, runErr := r.execute(ctx, s, d, firstBlock, func(p generator.Plan) *result.Run {
		p.Program.Env = append(slices.Clip(p.Program.Env), session.Env()) // Clip makes append copy the shared slice
		p.Ready = func(pid int) {
			traceStarted = true
			session.Start(pid)
		}
		p.Finished = session.Stop
		return generator.Run(ctx, p)
	})
	traced := TracedRun{Run: run}
	if run == nil || !traceStarted { // there is no trace to analyze
		return traced, runErr
	}
	// The run took place, so runErr can only be from the cleanup, and the trace is usable.
	for _, missing := range run.NotInEffect { // features, such as mlock, that the store could not use
		missing.Configs = []string{s.name}
		r.tellUser("%s", missing.Line())
	}
	r.setActivity(s.name+d.LabelSuffix(), "analyzing the trace")
	traced.Explanation, traced.Err = session.Explain(run)
	return traced, runErr
}
