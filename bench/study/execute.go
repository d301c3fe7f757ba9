package study

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"runtime"
	"slices"
	"time"

	"commitlab/bench/host"
	"commitlab/bench/measure"
	"commitlab/bench/pace"
	"commitlab/bench/peer"
	"commitlab/bench/pressure"
	"commitlab/bench/profile"
	"commitlab/bench/result"
	"commitlab/bench/scenario"
)

// outlierOver is the time from which an operation leaves a record of its own.
const outlierOver = time.Millisecond

// outliersPerTick bounds those records over all workers, as far as each may leave
// some: of synchronous puts every one may be an outlier.
const outliersPerTick = 256

// Run is one run of one cell, complete: no default is left open.
type Run struct {
	Scenario scenario.Scenario
	Spec     scenario.Spec // resolved; Execute sets its Dir
	Root     string        // directory in which the run's files live while it runs, in one of their own
	Config   string        // name of the configuration
	// Peer, if set, is measured in the place of this module's engine. It is
	// resolved; Spec.Options have no meaning then.
	Peer     *peer.Options
	Pacer    pace.Pacer
	Warmup   time.Duration
	Duration time.Duration
	Drain    time.Duration  // see measure.Plan; 0 for the default of the scenario
	Seed     uint64         // of the workers' random sources
	Profiles []profile.Kind // taken of exactly the window; marks the run as profiled
	Pressure pressure.Set   // put on beside the load
	Inject   time.Duration  // added to each operation; see measure.Plan
	Procs    int            // GOMAXPROCS while it is measured; 0 leaves it as it is
	CPUs     string         // processors of the workers; see host.Place

	placement *host.Placement // by CPUs; nil where the system decides

	// Where the run belongs; zero outside of a study.
	Cell     string
	Block    int
	Position int
	Command  []string // repeats the run

	// Observe sees every interval as it ends; nil is allowed.
	Observe func(result.Tick)
}

// Execute measures the run and writes it with the writer that create returns. When that
// cannot write, its disk being full for example, create is called once more.
// Whatever happens after that call, the run's files are given an end; its store is
// removed in any case. The error is of those files or that store: that a run was
// interrupted, failed or is invalid is in its End.
func (r Run) Execute(ctx context.Context, create func(result.Manifest) (*result.Writer, error)) (end result.End, err error) {
	if r.Procs > 0 {
		defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(r.Procs))
	}
	log := &warningLog{}
	r.Spec.Options.Logger = log.logger()
	files, err := newStoreDir(r.Root)
	if err != nil {
		return result.End{}, err
	}
	defer func() { err = errors.Join(err, files.remove()) }()
	r.Spec.Dir = files.files()
	manifest, err := r.manifest()
	if err != nil {
		return result.End{}, err
	}
	if r.placement, err = host.Place(r.CPUs, r.Spec.Writers); err != nil {
		return result.End{}, fmt.Errorf("cpus: %w", err)
	}
	if r.placement != nil {
		manifest.Placement = r.placement.String()
	}
	instance, measureRun := r.target()
	w, err := create(manifest)
	if err != nil {
		return result.End{}, err
	}
	defer func() { err = errors.Join(err, w.Close()) }()

	out := &sink{writer: w, observe: r.Observe}
	plan := r.plan(w.Dir())
	if r.placement != nil && r.Peer == nil {
		restore, err := place(r.placement, &plan)
		if err != nil {
			return end, errors.Join(err, w.End(result.End{Status: result.Failed, Reason: err.Error()}))
		}
		defer restore()
	}
	var underPressure []result.Pressure
	limits, others := r.Pressure.Split()
	plan.Background = r.withPrefault(r.pressureStarter(others, instance, &underPressure))
	outcome, facts, runErr := measureRun.withPressure(r.pressureStarter(limits, instance, &underPressure))(ctx, plan, out)
	removeErr := files.remove() // first: it may have filled the disk that the result is on
	flushErr := out.flush()
	if flushErr != nil && !out.partlyWritten {
		if again, createErr := create(manifest); createErr == nil {
			_ = w.Close() // it has failed
			w, out.writer = again, again
			flushErr = out.flush()
		}
	}
	end, err = outcome.End()
	end.Target = facts
	if err = errors.Join(flushErr, removeErr, err); err != nil {
		end.Status, end.Reason = result.Failed, err.Error()
		return end, errors.Join(err, w.End(end))
	}
	end.MemoryLimitHits = host.MemoryLimitHits() - manifest.Host.Cgroup.LimitHits
	end.Pressure = underPressure
	for _, p := range underPressure {
		for _, note := range p.Notes {
			end.Warnings = append(end.Warnings, "pressure "+p.Kind+": "+note)
		}
	}
	end.Warnings = append(end.Warnings, log.warnings()...)
	if runErr != nil && errors.Is(runErr, context.Canceled) {
		end.Status = result.Interrupted // while it was being set up
	}
	if errors.Is(runErr, peer.ErrUnavailable) {
		end.Status = result.Unavailable
	}
	return end, w.End(end)
}

// place puts this process's threads where the placement has them, the workers when they
// begin. The function that it returns lets all run everywhere again.
func place(p *host.Placement, plan *measure.Plan) (restore func(), err error) {
	// Otherwise the Go runtime would take fewer processors for all there are.
	runtime.GOMAXPROCS(runtime.GOMAXPROCS(0))
	if err := p.Services.BindProcess(); err != nil {
		return nil, err
	}
	plan.Bind = p.Bind
	return func() { _ = append(slices.Clone(p.Workers), p.Services...).BindProcess() }, nil
}

// measuring measures a run by its plan.
type measureFunc func(context.Context, measure.Plan, measure.Sink) (measure.Outcome, peer.Facts, error)

// measured is what measures the run: this process and its instance, or that of a
// peer without one.
func (r Run) target() (measure.Instance, measureFunc) {
	if r.Peer != nil {
		job := peer.Job{
			Options: *r.Peer, Scenario: r.Scenario.Name,
			Workload: r.Spec.Workload, MaxBytes: r.Spec.MaxBytes, Dir: r.Spec.Dir, Placement: r.placement,
		}
		alone := measureFunc(func(ctx context.Context, p measure.Plan, s measure.Sink) (measure.Outcome, peer.Facts, error) {
			job.Plan = p
			job.Plan.Background, job.Plan.Bystanders = nil, nil // a peer reports no disturbances
			return peer.Run(ctx, job, s)
		})
		return nil, func(ctx context.Context, p measure.Plan, s measure.Sink) (measure.Outcome, peer.Facts, error) {
			o, facts, err := alone.withPressure(p.Background)(ctx, p, s) // its process has all pressure from its beginning
			if err != nil && o.Status != result.Interrupted {
				o.Status, o.Reason = result.Failed, err.Error()
			}
			return o, facts, err
		}
	}
	instance := r.Scenario.New(r.Spec)
	return instance, func(ctx context.Context, p measure.Plan, s measure.Sink) (measure.Outcome, peer.Facts, error) {
		o, err := measure.Run(ctx, instance, p, s)
		return o, nil, err
	}
}

// options is what was set, as the manifest and the report have it, and what of
// the data a crash would then lose.
func (r Run) options() (options any, durability string) {
	if r.Peer != nil {
		return r.Peer, r.Peer.Durability(r.Scenario.Name)
	}
	return r.Spec.Options, r.Scenario.Durability(r.Spec.Options)
}

func (r Run) manifest() (result.Manifest, error) {
	spec, specErr := json.Marshal(r.Spec)
	set, durability := r.options()
	options, optionsErr := json.Marshal(set)
	m := result.Manifest{
		Cell: r.Cell, Block: r.Block, Position: r.Position,
		Scenario: r.Scenario.Name, Config: r.Config, Primary: r.Scenario.Primary,
		Spec: spec, Options: options,
		Pace: r.Pacer.String(), Closed: pace.IsClosed(r.Pacer),
		Workers: r.Spec.Writers, Seed: r.Seed,
		Durability: durability,
		Pressure:   r.Pressure.String(),
		Command:    r.Command,
		WarmupNs:   r.Warmup.Nanoseconds(), DurationNs: r.Duration.Nanoseconds(), TickNs: measure.DefaultTick(r.Duration).Nanoseconds(),
		Host: host.Collect(ExistingParent(r.Spec.Dir)),
	}
	for _, k := range r.Profiles {
		m.Profiles = append(m.Profiles, string(k))
	}
	return m, errors.Join(specErr, optionsErr)
}

// existing is the nearest directory at or above dir that exists.
func ExistingParent(dir string) string {
	for !exists(dir) && filepath.Dir(dir) != dir {
		dir = filepath.Dir(dir)
	}
	return dir
}

// slowDrain is the drain of scenarios whose operations take seconds: one that began at
// the end of the window is awaited for twice as long. An interrupted process has to end
// within a minute; see peer.RunChild.
const slowDrain = 45 * time.Second

func (r Run) drain() time.Duration {
	if r.Drain == 0 && r.Scenario.Slow {
		return slowDrain
	}
	return r.Drain
}

func (r Run) plan(dir string) measure.Plan {
	p := measure.Plan{
		Primary:      r.Scenario.Ops[0],
		Ops:          r.Scenario.Ops[1:],
		Bystanders:   r.Scenario.Bystanders,
		Workers:      r.Spec.Writers,
		Pacer:        r.Pacer,
		Warmup:       r.Warmup,
		Duration:     r.Duration,
		Drain:        r.drain(),
		Seed:         r.Seed,
		Inject:       r.Inject,
		OutlierOver:  outlierOver,
		OutlierLimit: min(max(outliersPerTick/r.Spec.Writers, 4), 64),
	}
	if r.Peer == nil { // a peer computes its due times itself, by the plain rule of package peer
		p.Pacer = pace.Dither(r.Pacer)
	}
	if r.Scenario.Engine {
		p.Files = map[string]string{
			measure.LogFiles: filepath.Join(r.Spec.Dir, "commitlog"), "queues": filepath.Join(r.Spec.Dir, "consumequeue"), "index": filepath.Join(r.Spec.Dir, "index"),
		}
	}
	if len(r.Profiles) > 0 {
		label := profile.Label{Scenario: r.Scenario.Name, Config: r.Config}
		p.Window = profile.Window(dir, label, r.Profiles)
	}
	return p
}
