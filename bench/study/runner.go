package study

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"commitlab/bench/generator"
	"commitlab/bench/machine"
	"commitlab/bench/result"
	"commitlab/bench/target"
	"commitlab/bench/target/enginestore"
)

// logFile is the file in a run's directory that holds the standard error of its store.
const logFile = "store.log"

// A runner performs the runs of a plan, one after the other.
type runner struct {
	Options
	plan   result.Study
	setups []setup // in the order of plan.Disks
	stores []store // in the order of plan.Configs

	progress Progress
	forecast forecast
	runEnds  time.Time // as the current run last estimated; zero if it has not
}

// A store is a configuration that is ready to run.
type store struct {
	name        string
	program     target.Program
	unavailable error // why it cannot run on this machine, or nil
}

// unavailableRun returns the record of a store that cannot run on this machine.
func (s store) unavailableRun() *result.Run {
	return &result.Run{Started: time.Now().UTC(), Status: result.Unavailable, Error: s.unavailable.Error()}
}

// newRunner validates and builds the stores of a plan, and then checks its disks.
func newRunner(ctx context.Context, plan result.Study, o Options) (*runner, error) {
	r := &runner{Options: o, plan: plan}
	var setupErr, shardErr error
	r.setups, setupErr = setupsOf(plan)
	r.Shard, shardErr = ParseShard(plan.Shard)
	if err := errors.Join(setupErr, shardErr, CheckBlocks(plan.Blocks)); err != nil {
		return nil, InputError{fmt.Errorf("the plan of study %s: %w", plan.Name, err)}
	}
	if len(r.slots()) == 0 {
		return nil, InputError{fmt.Errorf("the plan of study %s has no runs", plan.Name)}
	}
	if o.CheckPlan != nil {
		if err := o.CheckPlan(plan); err != nil {
			return nil, InputError{err}
		}
	}
	if err := r.confirmTargets(); err != nil {
		return nil, err
	}
	r.progress = Progress{Total: len(r.slots()), Stage: "preparing"}
	if err := r.prepareStores(ctx); err != nil {
		return nil, err
	}
	if err := r.checkDisks(); err != nil {
		return nil, err
	}
	for _, missing := range plan.NotInEffect {
		r.note("%s", missing.Line())
	}
	for _, note := range plan.Notes {
		r.note("%s", note)
	}
	return r, nil
}

// prepareStores builds the program of each configuration. A store that cannot run on this machine
// is an error only if none can.
func (r *runner) prepareStores(ctx context.Context) error {
	var invalid, unavailable []error
	for _, c := range r.plan.Configs {
		base, err := findBase(c.Base)
		isRocketMQ := err == nil && !base.Engine
		isOtherStore := isRocketMQ || c.Base == ""
		if len(r.Profiles) > 0 && isOtherStore {
			return InputError{fmt.Errorf("configuration %s: only this module's engine can be profiled", c.Name)}
		}
		if isRocketMQ {
			r.setActivity(c.Name, "building, which takes about a minute the first time")
		}
		s := store{name: c.Name}
		s.program, err = Program(ctx, r.Executable, c)
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case errors.Is(err, target.ErrUnavailable):
			s.unavailable = err
			unavailable = append(unavailable, fmt.Errorf("%s: %w", c.Name, err))
		case err != nil:
			invalid = append(invalid, fmt.Errorf("configuration %s: %w", c.Name, err))
		}
		r.stores = append(r.stores, s)
	}
	if len(invalid) > 0 {
		return InputError{errors.Join(invalid...)}
	}
	if len(unavailable) == len(r.stores) {
		return errors.Join(unavailable...)
	}
	for _, err := range unavailable {
		r.note("%v", err)
	}
	return nil
}

// A slot is the place of one run in a study.
type slot struct{ block, disk, config int }

// slots returns the runs of this shard in the order in which they are performed.
func (r *runner) slots() (slots []slot) {
	rng := rand.New(rand.NewPCG(r.plan.Seed, 0))
	configs := order(rng, len(r.plan.Configs), r.plan.Blocks)
	disks := order(rng, len(r.plan.Disks), r.plan.Blocks)
	for i := range r.plan.Blocks {
		if !r.Shard.has(i + 1) {
			continue
		}
		for _, disk := range disks[i] {
			for _, config := range configs[i] {
				if r.setups[disk].Has(r.plan.Configs[config].Name) {
					slots = append(slots, slot{i + 1, disk, config})
				}
			}
		}
	}
	return slots
}

// runBlocks performs and saves the runs that are not among the finished ones. Their intervals
// are only on the disk until the measuring is over.
func (r *runner) runBlocks(ctx context.Context, dir *result.Dir, finished []*result.Run) (*result.Result, error) {
	res := &result.Result{Dirs: []string{dir.Path()}, Study: r.plan, Runs: finished}
	for _, run := range finished {
		run.DropLog()
	}
	err := r.runMissing(ctx, dir, res)
	stored, readErr := result.Read(dir.Path())
	if readErr != nil {
		return res, errors.Join(err, readErr)
	}
	res.Runs = stored.Runs
	return res, err
}

// runMissing performs the runs that are missing from res, and adds them.
func (r *runner) runMissing(ctx context.Context, dir *result.Dir, res *result.Result) error {
	r.progress.Done = len(res.Runs)
	total := r.progress.Total
	if len(r.Profiles) > 0 {
		total += len(r.stores)
	}
	r.forecast = forecast{total: total, pending: total - len(res.Runs), began: time.Now()}
	r.note("writing results to %s", dir.Path())
	for _, at := range r.slots() {
		i, done := slices.BinarySearchFunc(res.Runs, at, r.compareSlot)
		if done {
			continue
		}
		if err := ctx.Err(); err != nil {
			return err
		}
		r.progress.Stage = fmt.Sprintf("block %d of %d", at.block, r.plan.Blocks)
		run, err := r.measure(ctx, r.stores[at.config], r.setups[at.disk], at.block, dir)
		if run == nil {
			return err
		}
		run.DropLog()
		r.forecast.endRun(time.Now(), run.Status == result.OK)
		r.noteFailure(run, res.Runs)
		res.Runs = slices.Insert(res.Runs, i, run)
		if err := errors.Join(err, ctx.Err()); err != nil {
			return err
		}
		r.progress.Done++
		if r.Saved != nil {
			r.Saved(res, r.progress)
		}
	}
	return r.profile(ctx, dir.Path())
}

// compareSlot orders runs as a Result does, by block, disk and configuration.
func (r *runner) compareSlot(run *result.Run, at slot) int {
	config := slices.IndexFunc(r.stores, func(s store) bool { return s.name == run.Config })
	return cmp.Or(run.Block-at.block, r.plan.DiskOf(run)-at.disk, config-at.config)
}

// measure performs one run and saves it in dir. The run is nil only if there is an error.
func (r *runner) measure(ctx context.Context, s store, d setup, block int, dir *result.Dir) (*result.Run, error) {
	if s.unavailable != nil {
		run := s.unavailableRun()
		d.identify(run, s, block)
		return run, dir.Save(run)
	}
	recording, err := dir.Record(s.name, d.Key(), block)
	if err != nil {
		return nil, err
	}
	defer recording.Close()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	run, err := r.execute(ctx, s, d, block, func(p generator.Plan) *result.Run {
		p.Log = filepath.Join(dir.RunDir(s.name, d.Key(), block), logFile)
		p.Hold = r.plan.Hold
		p.Record = func(soFar *result.Run, period result.Period) {
			d.identify(soFar, s, block)
			if err := recording.Add(soFar, period); err != nil {
				stop() // Finish returns the error
			}
		}
		return generator.Run(ctx, p)
	})
	if run == nil {
		return nil, err
	}
	d.identify(run, s, block)
	return run, errors.Join(err, recording.Finish(run))
}

// profile runs each store once more, if profiles are wanted, and writes them under resultDir.
func (r *runner) profile(ctx context.Context, resultDir string) error {
	if len(r.Profiles) == 0 {
		return nil
	}
	r.progress.Stage = "profiling"
	for _, s := range r.stores {
		dir, err := filepath.Abs(filepath.Join(resultDir, result.ProfilesDir, s.name))
		if err != nil {
			return err
		}
		if err := os.MkdirAll(dir, 0o777); err != nil {
			return err
		}
		run, err := r.execute(ctx, s, r.setups[0], 1, func(p generator.Plan) *result.Run {
			p.Log = filepath.Join(dir, logFile)
			p.Record = func(*result.Run, result.Period) {} // its intervals are not evaluated
			p.Program, p.Ready = enginestore.WithProfiles(p.Program, dir, r.Profiles)
			return generator.Run(ctx, p)
		})
		if err := errors.Join(err, ctx.Err()); err != nil {
			return err
		}
		if run.Status != result.OK {
			return fmt.Errorf("the profiled run of %s failed: %s", s.name, Outcome(run))
		}
		r.forecast.endRun(time.Now(), run.Status == result.OK)
		run.Config = s.name
		if err := result.SaveProfiled(dir, run); err != nil {
			return err
		}
		r.note("the profiles of %s are in %s", s.name, dir)
	}
	return nil
}

// A driveFunc completes the plan of a run, and gives it to the generator.
type driveFunc func(generator.Plan) *result.Run

// execute waits for a quiet machine, and calls drive with a plan whose store is in a new directory.
// All runs of a block get the same messages. The run is nil only if there is an error.
func (r *runner) execute(ctx context.Context, s store, d setup, block int, drive driveFunc) (*result.Run, error) {
	// A longer run disturbs the machine for longer. A machine that is never quiet makes the study
	// take about a fifth longer.
	limit := min(max(r.progress.LastRun/5, 200*time.Millisecond), 20*time.Second)
	name := s.name + d.Suffix()
	r.runEnds = time.Time{}
	r.setActivity(name, "waiting for a quiet machine")
	quiet := machine.WaitQuiet(ctx, r.Dir, limit)

	began := time.Now()
	plan := generator.Plan{
		Workload:  d.workload,
		Seed:      r.plan.Seed + uint64(block),
		Program:   s.program,
		Pressure:  d.pressure,
		Objective: r.plan.Objective,
		Steps:     d.Steps,
		Progress:  func(doing string) { r.setActivity(name, doing) },
		Watch:     r.watch,
	}
	run, err := r.onDisk(ctx, d, plan, drive)
	if run != nil && ctx.Err() == nil {
		run.Busy = !quiet || d.pressure.Disturbed(run.Steps)
	}
	r.progress.LastRun = time.Since(began)
	return run, err
}

// noteFailure reports a failed run, unless an earlier run of its configuration ended the same way.
func (r *runner) noteFailure(run *result.Run, earlier []*result.Run) {
	if run.Status == result.OK || run.Status == result.Interrupted || run.Status == result.Unavailable {
		return
	}
	failedAlike := func(other *result.Run) bool { return other.Config == run.Config && other.Status == run.Status }
	if !slices.ContainsFunc(earlier, failedAlike) {
		r.note("%s in block %d: %s", run.Config, run.Block, Outcome(run))
	}
}

// Outcome says in one line how a run ended.
func Outcome(run *result.Run) string {
	if first, _, _ := strings.Cut(run.Error, "\n"); first != "" {
		return fmt.Sprintf("%s (%s)", run.Status, first)
	}
	return string(run.Status)
}

func (r *runner) setActivity(config, doing string) {
	r.progress.Activity = config + ": " + doing
	r.watch(generator.Snapshot{})
}

// watch reports the progress of the study, given that of the current run.
func (r *runner) watch(run generator.Snapshot) {
	now := time.Now()
	if run.Left > 0 {
		r.runEnds = now.Add(run.Left)
	}
	r.progress.Run = run
	r.progress.Share, r.progress.Left = r.forecast.at(now, r.runEnds)
	if r.Progress != nil {
		r.Progress(r.progress)
	}
}
