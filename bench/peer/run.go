package peer

import (
	"context"
	"errors"
	"fmt"
	"time"

	"commitlab/bench/measure"
	"commitlab/bench/pace"
	"commitlab/bench/result"
)

// Run runs a job in a peer process and, after that process has exited, sends the measurements to
// sink. It returns the outcome and the peer's description of itself. As with measure.Run, a
// cancelled run has the status Interrupted and no error, and a failed run returns an error. If this
// machine cannot run the peer, the error wraps ErrUnavailable.
func Run(ctx context.Context, job Job, sink measure.Sink) (measure.Outcome, Facts, error) {
	outcome, facts, err := run(ctx, job, sink)
	if err != nil {
		outcome.Status, outcome.Reason = result.Failed, err.Error()
	} else if outcome.Status == result.Failed {
		err = errors.New(outcome.Reason)
	}
	return outcome, facts, err
}

func run(ctx context.Context, job Job, sink measure.Sink) (measure.Outcome, Facts, error) {
	resolved, err := job.Plan.Resolve()
	if err != nil {
		return measure.Outcome{}, nil, err
	}
	p, err := job.plan(resolved)
	if err != nil {
		return measure.Outcome{}, nil, err
	}
	if err := p.write(job.Dir); err != nil {
		return measure.Outcome{}, nil, err
	}
	before, start := measure.ReadMachine(), time.Now()
	if err := job.launch(ctx); err != nil {
		return measure.Outcome{}, nil, err
	}
	// Peers do not read the machine's counters, so these values cover the whole process, including
	// setup and warm-up.
	after := measure.ReadMachine()
	steal, throttled := after.Shares(before, time.Since(start))
	in, err := read(job.Dir, p)
	if err != nil {
		return measure.Outcome{}, nil, fmt.Errorf("peer: read results in %s: %w", job.Dir, err)
	}
	in.tally.Steal, in.tally.Throttled, in.tally.Limits = steal, throttled, after.Limits(before)
	if job.Broker != nil { // the peer has grouped the puts of the plan's schedule
		job.Plan.Pacer = pace.Grouped(resolved.Pacer, time.Duration(job.Broker.Load.Arrivals))
	}
	for _, warning := range in.warnings {
		if job.Warn != nil {
			job.Warn(warning)
		}
	}
	outcome, err := in.tally.Outcome(job.Plan, in.ticks)
	if err != nil {
		return outcome, in.facts, err
	}
	return outcome, in.facts, in.feed(sink)
}

// launch starts the peer's process and waits for it to exit.
func (j Job) launch(ctx context.Context) error {
	cmd, err := j.Options.command(ctx, "bench", j.Dir)
	if err != nil {
		return err
	}
	stderr, err := RunChild(ctx, cmd)
	if err == nil || err == ctx.Err() {
		return err
	}
	return explain(err, stderr)
}
