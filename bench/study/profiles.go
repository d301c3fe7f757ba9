package study

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"time"

	"commitlab/bench/explain/profile"
	"commitlab/bench/generator"
	"commitlab/bench/result"
	"commitlab/bench/target/enginestore"
)

// Profiling asks for profiled runs, which follow the last block and enter no table. They use the
// first disk and one of its steps. Only the engine can be profiled.
type Profiling struct {
	Kinds []profile.Kind // none for a study without profiles
	// KeepDuration gives the runs the duration of their step. Otherwise they last long enough to
	// show a change of about a microsecond per append.
	KeepDuration bool
}

// A profiled run is stretched to this many appends, within these bounds.
const (
	profiledAppends                 = 40_000
	shortestProfile, longestProfile = 3 * time.Second, 8 * time.Second
)

// canProfile reports whether the store of a configuration is the engine, in any build.
func canProfile(c result.Config) bool {
	if len(c.Command) > 0 {
		return servesEngine(c.Command)
	}
	base, _ := findBase(c.Base) // Program reports an unknown base
	return base.kind == engineStore
}

// checkProfiling returns an error if profiles are wanted, and no store can record any.
func (r *runner) checkProfiling() error {
	if len(r.Profiling.Kinds) > 0 && !slices.ContainsFunc(r.plan.Configs, canProfile) {
		return InputError{errors.New("--profile: only the Go store can be profiled, and no configuration uses it")}
	}
	if v := r.plan.Disks[0].Varied; len(r.Profiling.Kinds) > 0 && v != nil {
		return InputError{fmt.Errorf("--profile: the profiled runs have one workload, so choose one value of %s", v.Field)}
	}
	return nil
}

// profiledSchedule returns the profiled runs, in order. Like the timed ones, they form blocks.
func (r *runner) profiledSchedule() (runs []scheduledRun) {
	if len(r.Profiling.Kinds) == 0 || r.plan.OnlyJobs {
		return nil
	}
	blocks := r.plan.Blocks
	if blocks < profile.MinRuns && !r.Profiling.KeepDuration {
		blocks = singleRateBlocks
	}
	onFirstDisk := r.plan.On(r.plan.Disks[0])
	for i, configs := range balancedOrder(rand.New(rand.NewPCG(r.plan.Seed, 1)), len(r.plan.Configs), blocks) {
		for _, config := range configs {
			c := r.plan.Configs[config]
			if r.Shard.hasBlock(firstBlock+i) && canProfile(c) && onFirstDisk.ConfigIndex(c.Name) >= 0 {
				runs = append(runs, scheduledRun{block: firstBlock + i, config: config})
			}
		}
	}
	return runs
}

// profiledLoad returns the load of all profiled runs: the last step up to which every timed run on
// the first disk met the objective, or else the first step. Shards do not know each other's runs, so
// they all take the first.
func (r *runner) profiledLoad(timed []*result.Run) result.Load {
	steps := r.plan.Disks[0].Steps
	met := len(steps)
	if r.Shard != (Shard{}) {
		met = 0
	}
	for _, run := range timed {
		if run.Valid() && r.plan.DiskIndex(run) == 0 {
			met = min(met, len(run.Steps))
			if failed := slices.IndexFunc(run.Steps, func(s result.Step) bool { return !s.MetObjective }); failed >= 0 {
				met = min(met, failed)
			}
		}
	}
	return r.Profiling.stretch(steps[max(met-1, 0)])
}

// stretch returns a step with the duration of a profiled run.
func (p Profiling) stretch(load result.Load) result.Load {
	if !p.KeepDuration {
		seconds := min(profiledAppends/load.Offered, longestProfile.Seconds())
		load.Duration = max(load.Duration, shortestProfile, time.Duration(seconds*float64(time.Second)))
	}
	return load
}

// recordProfiles performs the profiled runs that res does not have yet. A store that fails, or that
// records nothing, does not end the study. The answer says what is missing.
func (r *runner) recordProfiles(ctx context.Context, res *result.Result) error {
	recordsNothing := map[string]bool{}
	for _, scheduled := range r.profiledSchedule() {
		s := r.stores[scheduled.config]
		dir, err := filepath.Abs(result.ProfiledDir(res.Dirs[0], s.name, scheduled.block))
		if err != nil {
			return err
		}
		if _, err := result.ReadProfiled(dir); err == nil || recordsNothing[s.name] {
			r.forecast.endRun(time.Now(), false)
			continue
		}
		r.progress.Stage = fmt.Sprintf("profiling block %d", scheduled.block)
		run, err := r.profile(ctx, s, scheduled.block, r.profiledLoad(res.Runs), dir)
		if err != nil {
			return err
		}
		r.forecast.endRun(time.Now(), run.Status == result.OK)
		if run.Status != result.OK {
			r.tellUser("the profiled run of %s in block %d: %s", s.name, scheduled.block, Outcome(run))
		} else if !isFile(r.Profiling.Kinds[0].Path(dir)) {
			recordsNothing[s.name] = true // an old build, which ignores the request
		}
	}
	return nil
}

// profile performs one profiled run, and saves its profiles and its record in dir.
func (r *runner) profile(ctx context.Context, s store, block int, load result.Load, dir string) (*result.Run, error) {
	if err := os.MkdirAll(dir, 0o777); err != nil {
		return nil, err
	}
	d := r.plan.Disks[0]
	run, err := r.execute(ctx, s, d, block, func(p generator.Plan) *result.Run {
		p.StderrPath = filepath.Join(dir, logFile)
		p.Steps = []result.Load{load}
		p.Record = func(*result.Run, result.Period) {} // discard the latency log
		p.Program, p.Ready = enginestore.WithProfiles(p.Program, dir, r.Profiling.Kinds)
		return generator.Run(ctx, p)
	})
	if err := errors.Join(err, ctx.Err()); err != nil {
		return nil, err
	}
	s.label(run, d, block)
	return run, result.SaveProfiled(dir, run)
}
