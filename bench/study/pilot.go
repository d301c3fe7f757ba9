package study

import (
	"context"
	"errors"
	"fmt"

	"commitlab/bench/generator"
	"commitlab/bench/result"
	"commitlab/bench/target"
)

// chooseSteps gives steps to each disk that has none yet. That may need a pilot.
func (r *runner) chooseSteps(ctx context.Context) error {
	for _, d := range r.setups {
		if len(d.Steps) > 0 {
			continue
		}
		ladder, err := r.ladder(ctx, d)
		if err != nil {
			return err
		}
		d.Steps = d.workload.Loads(ladder)
	}
	return nil
}

// ladder returns the append rates for all runs on a disk, or nil if the workload has its own.
func (r *runner) ladder(ctx context.Context, d setup) ([]float64, error) {
	switch {
	case !d.workload.NeedsLadder():
		return nil, nil
	case r.Shard == Shard{}:
		return r.pilot(ctx, d)
	}
	path := ladderPath(r.Out, r.plan, *d.Disk)
	r.note("all shards take their rates from %s; copy it to any shard that has another --out", path)
	return shareLadder(path, func() ([]float64, error) { return r.pilot(ctx, d) })
}

// confirmRate returns the plan's TryRate, or a half or a quarter of it if a store needs that. A
// store that fails for another reason changes nothing, and the runs will record that.
func (r *runner) confirmRate(ctx context.Context, d setup) ([]float64, error) {
	rate := d.tryRate
	lowest := d.tryRate / 4
	for _, s := range r.stores {
		if s.unavailable != nil || !d.Has(s.name) {
			continue
		}
		for rate > lowest {
			missed, err := r.misses(ctx, s, d, rate)
			if err != nil {
				return nil, err
			}
			if !missed {
				break
			}
			r.note("%s missed the objective at %.0f appends/s, so the load is halved", s.name+d.Suffix(), rate)
			rate /= 2
		}
	}
	return []float64{rate}, nil
}

// pilotBlock is the block number of the runs that precede the first block.
const pilotBlock = 0

// misses runs a store at one rate, and reports whether it clearly missed the objective.
func (r *runner) misses(ctx context.Context, s store, d setup, rate float64) (missed bool, err error) {
	_, err = r.execute(ctx, s, d, pilotBlock, func(p generator.Plan) (run *result.Run) {
		p.Steps = d.workload.Loads([]float64{rate})
		missed, run = generator.Misses(ctx, p)
		return run
	})
	return missed, errors.Join(err, ctx.Err())
}

// pilot fits the rates to the stores. It leaves out a store that fails, which the runs will record.
func (r *runner) pilot(ctx context.Context, d setup) ([]float64, error) {
	r.progress.Stage = "pilot"
	if d.tryRate > 0 {
		return r.confirmRate(ctx, d)
	}
	var rates []float64
	var failures []error
	for _, s := range r.stores {
		if s.unavailable != nil {
			continue
		}
		var rate float64
		run, err := r.execute(ctx, s, d, pilotBlock, func(p generator.Plan) (run *result.Run) {
			p.Steps = d.workload.Loads([]float64{1})[:1] // for its catch-up rate
			rate, run = generator.Pilot(ctx, p)
			return run
		})
		if err := errors.Join(err, ctx.Err()); err != nil {
			return nil, err
		}
		switch {
		case run.Status == result.Unavailable:
			failures = append(failures, unavailableError(run.Error))
		case rate <= 0:
			failures = append(failures, fmt.Errorf("the pilot of %s found no rate: %s", s.name, Outcome(run)))
		case run.Status != result.OK && run.Store.Remote: // it may need help, and gets no more load
			return nil, fmt.Errorf("the pilot of %s ended as %s", s.name, Outcome(run))
		default:
			rates = append(rates, rate)
		}
	}
	if len(rates) == 0 {
		return nil, errors.Join(failures...)
	}
	for _, err := range failures {
		r.note("%v", err)
	}
	return generator.Ladder(rates), nil
}

// An unavailableError is the error of a run whose status is result.Unavailable.
type unavailableError string

func (e unavailableError) Error() string { return string(e) }
func (e unavailableError) Unwrap() error { return target.ErrUnavailable }
