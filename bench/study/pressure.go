package study

import (
	"cmp"
	"context"
	"errors"
	"path/filepath"
	"slices"

	"commitlab/bench/host"
	"commitlab/bench/measure"
	"commitlab/bench/peer"
	"commitlab/bench/pressure"
	"commitlab/bench/result"
	"commitlab/bench/scenario"
)

// starter puts pressure on, as measure.Plan.Background does.
type starter = func(context.Context) (ended func() error, err error)

// beside returns what puts a set of pressure on; nil for none. What it really did
// is added to reports when it has ended.
func (r Run) pressureStarter(set pressure.Set, instance measure.Instance, reports *[]result.Pressure) starter {
	if len(set) == 0 {
		return nil
	}
	return func(ctx context.Context) (func() error, error) {
		session, err := set.Start(ctx, pressureEnv(instance, filepath.Dir(r.Spec.Dir)))
		if err != nil {
			return nil, err
		}
		return func() error {
			did, err := session.Stop()
			for _, d := range did {
				*reports = append(*reports, result.Pressure(d))
			}
			return err
		}, nil
	}
}

// prefaulted returns start, which may be nil, with the run's prefault before it. A prefault that
// falls short is a warning.
func (r Run) withPrefault(start starter) starter {
	want := r.Spec.PrefaultBytes
	if want == 0 {
		return start
	}
	return func(ctx context.Context) (func() error, error) {
		touched, err := pressure.Prefault(ctx, want)
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		if touched < want {
			r.Spec.Options.Logger.Warn("less memory was prefaulted than asked for; new pages may cost more in some runs than in others",
				"wanted", host.Size(want), "touched", host.Size(touched), "err", cmp.Or(err, errors.New("too little is free")))
		}
		if start == nil {
			return func() error { return nil }, nil
		}
		return start(ctx)
	}
}

// under returns m with pressure on from before its store is set up until that is closed.
func (m measureFunc) withPressure(start starter) measureFunc {
	if start == nil {
		return m
	}
	return func(ctx context.Context, p measure.Plan, s measure.Sink) (measure.Outcome, peer.Facts, error) {
		ended, err := start(ctx)
		if err != nil {
			return measure.Outcome{Status: result.Failed, Reason: err.Error()}, nil, err
		}
		o, facts, err := m(ctx, p, s)
		if endErr := ended(); endErr != nil {
			err = errors.Join(err, endErr)
			o.Status, o.Reason = result.Failed, err.Error()
		}
		return o, facts, err
	}
}

// pressureOn is where pressure on a run is put: on the disk of dir.
func pressureEnv(instance measure.Instance, dir string) pressure.Env {
	env := pressure.Env{Dir: ExistingParent(dir)}
	if h, ok := instance.(scenario.Holder); ok {
		env.Holder = holder{h}
	}
	return env
}

// PressureMissing returns what of a run's pressure cannot be as it was asked for, and
// why.
func (r Run) PressureWarnings() []string {
	instance, _ := r.target()
	return r.Pressure.Missing(pressureEnv(instance, r.Root))
}

// PressureMissing is Run.PressureMissing of all cells of a study whose stores will
// be below root, each complaint once.
func PressureWarnings(study *result.Study, root string) ([]string, error) {
	var all []string
	spec, err := SpecOf(study)
	if err != nil {
		return nil, err
	}
	for _, c := range study.Cells {
		if c.Pressure == "" || c.Binary != nil { // another binary notes it in its runs
			continue
		}
		r, err := cellRun(spec, c)
		if err != nil {
			return nil, err
		}
		r.Root = root
		all = append(all, r.PressureWarnings()...)
	}
	slices.Sort(all)
	return slices.Compact(all), nil
}

// holder makes a scenario's Holder a pressure.Holder, from which held readers take their
// records.
type holder struct{ scenario.Holder }

// Hold implements pressure.Holder.
func (h holder) Hold() (pressure.Held, error) {
	view, err := h.HoldOldest()
	if err != nil {
		return nil, err
	}
	return &view, nil
}
