package study

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"commitlab/bench/generator"
	"commitlab/bench/machine"
	"commitlab/bench/result"
	"commitlab/bench/target"
	"commitlab/bench/workload"
)

// logFile is the file in a run's directory that holds the standard error of its store.
const logFile = "store.log"

// A runner performs the runs of a plan, one after the other.
type runner struct {
	Options
	plan      result.Study
	workloads map[string]workload.Spec // the study's own, by the key of the disk; they set the steps
	stores    []store                  // in the order of plan.Configs

	progress        Progress
	forecast        forecast
	expectedRunEnd  time.Time     // as the current run last estimated; zero if it has not
	lastRunDuration time.Duration // 0 during the first run
	hasRun          []string      // the names of the stores that have been started
}

// A store is a configuration that is ready to run.
type store struct {
	name           string
	workloads      map[string]workload.Spec    // by the key of the disk
	pressures      map[string]machine.Pressure // likewise
	program        target.Program
	unavailableErr error // why it cannot run on this machine, or nil
}

// unavailableRun returns the record of a store that cannot run on this machine.
func (s store) unavailableRun() *result.Run {
	return &result.Run{Started: time.Now().UTC(), Status: result.Unavailable, Error: s.unavailableErr.Error()}
}

// label records that run is the one of s on a disk in a block.
func (s store) label(run *result.Run, d result.Disk, block int) {
	run.Config, run.Disk, run.Block = s.name, d.Name, block
	if d.Key() != d.Name {
		run.Condition = d.Key()
	}
}

// newRunner validates a plan, asks for permission to load any running broker, builds the stores,
// and checks the disks. It then shows the plan's notes to the user.
func newRunner(ctx context.Context, plan result.Study, o Options) (*runner, error) {
	r := &runner{Options: o, plan: plan}
	var shardErr error
	r.Shard, shardErr = ParseShard(plan.Shard)
	if err := errors.Join(r.decodeStores(), shardErr, CheckBlocks(plan.Blocks)); err != nil {
		return nil, InputError{fmt.Errorf("the plan of study %s: %w", plan.Name, err)}
	}
	if len(r.schedule()) == 0 && !plan.OnlyJobs {
		return nil, InputError{fmt.Errorf("the plan of study %s has no runs", plan.Name)}
	}
	for _, s := range r.stores {
		if err := r.checkStaleCache(s); err != nil {
			return nil, InputError{fmt.Errorf("pressure stale-cache fills the memory of the store's cgroup, but %w", err)}
		}
	}
	if err := r.checkProfiling(); err != nil {
		return nil, err
	}
	if err := r.checkJobs(); err != nil {
		return nil, InputError{err}
	}
	if o.CheckPlan != nil {
		if err := o.CheckPlan(plan); err != nil {
			return nil, InputError{err}
		}
	}
	if err := r.confirmBrokerLoad(); err != nil {
		return nil, err
	}
	r.progress = Progress{TotalRuns: len(r.schedule()), Stage: "preparing"}
	if err := r.prepareStores(ctx); err != nil {
		return nil, err
	}
	if err := r.checkDisks(); err != nil {
		return nil, err
	}
	for _, missing := range plan.NotInEffect {
		r.tellUser("%s", missing.Line())
	}
	for _, note := range plan.Notes {
		r.tellUser("%s", note)
	}
	return r, nil
}

// decodeStores fills in r.workloads, and r.stores with the workload and the pressure of each
// configuration on each disk.
func (r *runner) decodeStores() error {
	r.workloads = map[string]workload.Spec{}
	for _, c := range r.plan.Configs {
		s := store{name: c.Name, workloads: map[string]workload.Spec{}, pressures: map[string]machine.Pressure{}}
		r.stores = append(r.stores, s)
	}
	for _, d := range r.plan.Disks {
		onDisk := r.plan.On(d)
		var shared workload.Spec
		sharedErr := json.Unmarshal(onDisk.Workload.Definition, &shared)
		workloads, err := workloadsOf(onDisk)
		if err := errors.Join(sharedErr, err); err != nil {
			return err
		}
		r.workloads[d.Key()] = shared
		for i, c := range onDisk.Configs {
			s := r.stores[r.plan.ConfigIndex(c.Name)]
			s.workloads[d.Key()] = workloads[i]
			if s.pressures[d.Key()], err = machine.ParsePressure(onDisk.PressureOf(c.Name)); err != nil {
				return err
			}
		}
	}
	return nil
}

// prepareStores builds the program of each configuration, and completes r.stores. It fails if a
// configuration is invalid, or if no store can run on this machine. If only some stores cannot run,
// it tells the user.
func (r *runner) prepareStores(ctx context.Context) error {
	var invalidErrs, unavailableErrs []error
	for i, c := range r.plan.Configs {
		base, _ := findBase(c.Base) // Program reports an unknown base below
		if base.kind == javaStore {
			r.setActivity(c.Name, "building, which takes about a minute the first time")
		}
		program, err := Program(ctx, r.Executable, c)
		program.CountSyncs = canProfile(c) && slices.ContainsFunc(r.plan.Configs, func(c result.Config) bool { return c.IsBuild })
		r.stores[i].program = program
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case errors.Is(err, target.ErrUnavailable):
			r.stores[i].unavailableErr = err
			unavailableErrs = append(unavailableErrs, fmt.Errorf("%s: %w", c.Name, err))
		case err != nil:
			invalidErrs = append(invalidErrs, fmt.Errorf("configuration %s: %w", c.Name, err))
		}
	}
	if len(invalidErrs) > 0 {
		return InputError{errors.Join(invalidErrs...)}
	}
	if len(unavailableErrs) == len(r.stores) {
		return errors.Join(unavailableErrs...)
	}
	for _, err := range unavailableErrs {
		r.tellUser("%v", err)
	}
	return nil
}

// firstBlock is the number of a study's first block. Profiled and traced runs use it too, and so
// get the same messages.
const firstBlock = 1

// A scheduledRun is the place of one run in a study.
type scheduledRun struct{ block, disk, config int }

// schedule returns the runs to perform, in order. Within a block, the runs are grouped by disk.
// Disks and configurations are shuffled with the study's seed, so every call gives the same order.
// If the study is divided among machines, only the blocks of r.Shard are included.
func (r *runner) schedule() (runs []scheduledRun) {
	rng := rand.New(rand.NewPCG(r.plan.Seed, 0))
	configOrder := balancedOrder(rng, len(r.plan.Configs), r.plan.Blocks)
	diskOrder := balancedOrder(rng, len(r.plan.Disks), r.plan.Blocks)
	for i := range r.plan.Blocks {
		block := firstBlock + i
		if !r.Shard.hasBlock(block) || r.plan.OnlyJobs {
			continue
		}
		for _, disk := range diskOrder[i] {
			for _, config := range configOrder[i] {
				runs = append(runs, scheduledRun{block: block, disk: disk, config: config})
			}
		}
	}
	return runs
}

// runBlocks performs the runs of the plan, saves them in dir, and returns the whole result. It
// skips the runs in finished, which a resumed study has from before. After an error, it still
// returns the runs so far.
func (r *runner) runBlocks(ctx context.Context, dir *result.Dir, finished []*result.Run) (*result.Result, error) {
	res := &result.Result{Dirs: []string{dir.Path()}, Study: r.plan, Runs: finished}
	// To save memory while measuring, the latency logs of the runs are kept only on disk.
	for _, run := range finished {
		run.DropLog()
	}
	runErr := r.runMissing(ctx, dir, res)
	stored, readErr := result.Read(dir.Path()) // the same runs, with their logs
	if readErr != nil {
		return res, errors.Join(runErr, readErr)
	}
	res.Runs = stored.Runs
	return res, runErr
}

// runMissing performs the runs that are missing from res, saves them in dir, and inserts them into
// res.Runs in sorted order. It then runs the jobs and records the profiles, if any are wanted.
func (r *runner) runMissing(ctx context.Context, dir *result.Dir, res *result.Result) error {
	r.progress.DoneRuns = len(res.Runs)
	totalRuns := r.progress.TotalRuns + len(r.profiledSchedule())
	r.forecast = forecast{totalRuns: totalRuns, pendingRuns: totalRuns - len(res.Runs), runStart: time.Now()}
	r.tellUser("writing results to %s", dir.Path())
	for _, scheduled := range r.schedule() {
		insertAt, done := slices.BinarySearchFunc(res.Runs, scheduled, r.compareToScheduled)
		if done {
			continue
		}
		if err := ctx.Err(); err != nil {
			return err
		}
		r.progress.Stage = fmt.Sprintf("block %d of %d", scheduled.block, r.plan.Blocks)
		run, err := r.measure(ctx, r.stores[scheduled.config], r.plan.Disks[scheduled.disk], scheduled.block, dir)
		if run == nil { // it failed without a result
			return err
		}
		// A run that took place belongs in res, even if an error now ends the study.
		run.DropLog() // to save memory; the log is in dir
		r.forecast.endRun(time.Now(), run.Status == result.OK)
		r.reportNewFailure(run, res.Runs)
		res.Runs = slices.Insert(res.Runs, insertAt, run)
		if err := errors.Join(err, ctx.Err()); err != nil {
			return err
		}
		r.progress.DoneRuns++
		if r.OnSaved != nil {
			r.OnSaved(res, r.progress)
		}
	}
	if err := r.runJobs(ctx, dir, res); err != nil {
		return err
	}
	return r.recordProfiles(ctx, res)
}

// compareToScheduled compares a finished run with a scheduled run by block, then disk, then
// configuration. Result.Runs is sorted in this order.
func (r *runner) compareToScheduled(run *result.Run, scheduled scheduledRun) int {
	configIndex := slices.IndexFunc(r.stores, func(s store) bool { return s.name == run.Config })
	return cmp.Or(run.Block-scheduled.block, r.plan.DiskIndex(run)-scheduled.disk, configIndex-scheduled.config)
}

// measure performs one run of s and saves it in dir. If s cannot run on this machine, it saves a
// run with the status Unavailable instead.
//
// A nil run always comes with an error. If only the cleanup or the saving fails, measure returns
// both the run and the error.
func (r *runner) measure(ctx context.Context, s store, d result.Disk, block int, dir *result.Dir) (*result.Run, error) {
	if s.unavailableErr != nil {
		run := s.unavailableRun()
		s.label(run, d, block)
		return run, dir.Save(run)
	}
	recording, err := dir.Record(s.name, d.Key(), block)
	if err != nil {
		return nil, err
	}
	defer recording.Close()
	ctx, cancelRun := context.WithCancel(ctx)
	defer cancelRun()
	// Save the measurements as they arrive, so that an unfinished run leaves them on disk.
	recordPeriod := func(soFar *result.Run, period result.Period) {
		s.label(soFar, d, block)
		if err := recording.Add(soFar, period); err != nil {
			cancelRun() // recording.Finish returns the error
		}
	}
	run, err := r.execute(ctx, s, d, block, func(p generator.Plan) *result.Run {
		p.StderrPath = filepath.Join(dir.RunDir(s.name, d.Key(), block), logFile)
		p.MinHoldTime = r.plan.HoldDuration // if above 0, the run searches for the highest rate
		p.Record = recordPeriod
		return generator.Run(ctx, p)
	})
	if run == nil {
		return nil, err
	}
	s.label(run, d, block)
	return run, errors.Join(err, recording.Finish(run))
}

// A driveFunc completes the plan of a run, and gives it to the generator.
type driveFunc func(generator.Plan) *result.Run

// execute does the work that all kinds of runs share. It waits for a quiet machine, prepares the
// generator's plan and a new store directory, calls drive to perform the run, and cleans up. A nil
// run always comes with an error.
func (r *runner) execute(ctx context.Context, s store, d result.Disk, block int, drive driveFunc) (*result.Run, error) {
	// A longer run disturbs the machine for longer, so wait for up to a fifth of the last run.
	const shortestLimit, longestLimit = 200 * time.Millisecond, 20 * time.Second
	maxWait := min(max(r.lastRunDuration/5, shortestLimit), longestLimit)
	name := s.name + d.LabelSuffix()
	r.expectedRunEnd = time.Time{} // unknown until the new run reports its progress
	r.setActivity(name, "waiting for a quiet machine")
	quiet := machine.WaitQuiet(ctx, r.Dir, maxWait)

	began := time.Now()
	plan := generator.Plan{
		Workload:  s.workloads[d.Key()],
		Seed:      r.plan.Seed + uint64(block), // all runs of a block get the same messages
		Program:   s.program,
		Pressure:  s.pressures[d.Key()],
		Objective: r.plan.Objective,
		Steps:     d.Steps,
		Progress:  func(doing string) { r.setActivity(name, doing) },
		Watch:     r.reportProgress,
	}
	othersBefore := machine.OtherProcessesCPU()
	run, err := r.runOnDisk(ctx, d, plan, drive)
	// Unless the run was interrupted, record whether other activity may have disturbed it.
	if run != nil && ctx.Err() == nil {
		run.MachineBusy = !quiet || machine.Disturbed(run.Steps, machine.OtherProcessesCPU()-othersBefore)
	}
	r.lastRunDuration = time.Since(began)
	return run, cmp.Or(err, r.checkProtocol(s, run))
}

// reportNewFailure reports a failed run, unless an earlier run of its configuration ended the same
// way.
func (r *runner) reportNewFailure(run *result.Run, earlier []*result.Run) {
	if run.Status == result.OK || run.Status == result.Interrupted || run.Status == result.Unavailable {
		return
	}
	failedAlike := func(other *result.Run) bool { return other.Config == run.Config && other.Status == run.Status }
	if !slices.ContainsFunc(earlier, failedAlike) {
		where := r.plan.Disks[r.plan.DiskIndex(run)].LabelSuffix()
		r.tellUser("%s%s in block %d: %s", run.Config, where, run.Block, Outcome(run))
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
	r.reportProgress(generator.Snapshot{})
}

// reportProgress updates the study's progress and remaining time from a snapshot of the current
// run, and calls r.OnProgress.
func (r *runner) reportProgress(snapshot generator.Snapshot) {
	now := time.Now()
	if snapshot.TimeLeft > 0 { // 0 means unknown, so the last estimate is kept
		r.expectedRunEnd = now.Add(snapshot.TimeLeft)
	}
	r.progress.Run = snapshot
	r.progress.DoneShare, r.progress.TimeLeft = r.forecast.estimate(now, r.expectedRunEnd)
	if r.OnProgress != nil {
		r.OnProgress(r.progress)
	}
}
