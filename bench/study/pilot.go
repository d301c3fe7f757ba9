package study

import (
	"context"
	"errors"
	"fmt"

	"commitlab/bench/generator"
	"commitlab/bench/result"
	"commitlab/bench/target"
)

// chooseSteps completes r.plan with the steps for each disk that has none yet. If the workload
// gives no rates, short trial runs determine them.
func (r *runner) chooseSteps(ctx context.Context) error {
	for i, d := range r.plan.Disks {
		if len(d.Steps) > 0 {
			continue
		}
		pilotRates, err := r.chooseRates(ctx, d)
		if err != nil {
			return err
		}
		r.plan.Disks[i].Steps = r.workloads[d.Key()].StepLoads(pilotRates)
	}
	return nil
}

// chooseRates returns the append rates for a disk, as found by short trial runs (the pilot). It
// returns nil if the workload gives its own rates.
//
// If the study is divided into shards, all of them must use the same rates. The first shard that
// finishes its pilot therefore writes the rates to a file, and the others read it.
func (r *runner) chooseRates(ctx context.Context, d result.Disk) ([]float64, error) {
	switch {
	case !r.workloads[d.Key()].NeedsLadder():
		return nil, nil
	case r.Shard == Shard{}: // the study is not sharded
		return r.runPilot(ctx, d)
	}
	path := ladderPath(r.Out, r.plan, d)
	r.tellUser("all shards take their rates from %s; copy it to any shard that has another --out", path)
	return shareLadder(path, func() ([]float64, error) { return r.runPilot(ctx, d) })
}

// pilotBlock is the block number of the runs that precede the first block.
const pilotBlock = 0

// runPilot chooses the append rates of the steps from short trial runs. It estimates the highest
// rate of each store, and returns a rising series of rates (a ladder) that covers these estimates.
//
// A store without an estimate is reported and ignored. It is an error if no store has one.
func (r *runner) runPilot(ctx context.Context, d result.Disk) ([]float64, error) {
	r.progress.Stage = "pilot"
	var estimates []float64
	var failures []error
	for _, s := range r.stores {
		if s.unavailableErr != nil {
			continue
		}
		rate, run, err := r.estimateMaxRate(ctx, s, d)
		if err := errors.Join(err, ctx.Err()); err != nil {
			return nil, err
		}
		switch {
		case run.Status == result.Unavailable:
			failures = append(failures, unavailableError(run.Error))
		case rate <= 0:
			failures = append(failures, fmt.Errorf("the pilot of %s found no rate: %s", s.name, Outcome(run)))
		case run.Status != result.OK && run.Store.Remote: // stop loading a running broker that failed
			return nil, fmt.Errorf("the pilot of %s ended as %s", s.name, Outcome(run))
		default:
			estimates = append(estimates, rate)
		}
	}
	if len(estimates) == 0 {
		return nil, errors.Join(failures...)
	}
	for _, err := range failures {
		r.tellUser("%v", err)
	}
	return generator.Ladder(estimates), nil
}

// estimateMaxRate estimates the highest append rate of a store in a short trial run. The rate is
// not positive if the run found none.
func (r *runner) estimateMaxRate(ctx context.Context, s store, d result.Disk) (float64, *result.Run, error) {
	var rate float64
	run, err := r.execute(ctx, s, d, pilotBlock, func(p generator.Plan) (run *result.Run) {
		// Pilot chooses its own append rates, but needs one step to get the catch-up rate from.
		p.Steps = r.workloads[d.Key()].StepLoads([]float64{1})[:1] // the rate is not used
		rate, run = generator.Pilot(ctx, p)
		return run
	})
	return rate, run, err
}

// An unavailableError is the error of a run whose status is result.Unavailable.
type unavailableError string

func (e unavailableError) Error() string { return string(e) }
func (e unavailableError) Unwrap() error { return target.ErrUnavailable }
