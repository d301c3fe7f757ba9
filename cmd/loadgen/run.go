package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"commitlab/bench/host"
	"commitlab/bench/live"
	"commitlab/bench/pace"
	"commitlab/bench/pressure"
	"commitlab/bench/profile"
	"commitlab/bench/result"
	"commitlab/bench/scenario"
	"commitlab/bench/study"
	"commitlab/bench/workload"
)

// runCommand measures one cell once, in this process.
type runCommand struct {
	Scenario     string         `default:"append" predictor:"scenario" help:"What is done; see list."`
	Config       string         `default:"tuned" predictor:"config" help:"Named configuration to start from; see list."`
	Set          []string       `sep:"none" placeholder:"KEY=VALUE" help:"Put an option over the configuration: --set populate=none --set commitLogFileBytes=256MiB. Repeatable."`
	Size         workload.Sizes `default:"1024" placeholder:"SIZES" help:"Body sizes: 1024, 256-4KiB, 128x6,1KiBx3,16KiB (default 1024)."`
	Compressible workload.Ratio `placeholder:"N:1" help:"By how much bodies can be compressed, such as 2:1; default not at all."`
	Topics       int            `default:"1" help:"Number of topics."`
	Queues       int            `default:"1" help:"Queues of each topic."`
	Tags         int            `help:"Number of distinct tags; 0 for none."`
	Keys         int            `help:"Number of distinct keys; 0 for none."`
	Writers      int            `help:"Concurrent writers; 0 for the scenario's default."`
	Rate         string         `default:"max" help:"Schedule: 200000, 200k, ramp:1k-100k/10s, step:1k,5k/10s, poisson:5k, burst:100/10ms, or max for a closed loop."`
	Duration     time.Duration  `default:"10s" help:"Measured window."`
	Warmup       *time.Duration `placeholder:"1s" help:"Warm-up before it; default 1s, in a closed loop 100ms, none for an operation of seconds."`
	Drain        time.Duration  `placeholder:"5s" help:"How long after the window to wait for operations; default 5s or twice the longest operation, 45s for operations of seconds."`
	MaxBytes     string         `placeholder:"SIZE" help:"Byte budget at which the run ends early, such as 8GiB; default what the schedule needs, in a closed loop the scenario's."`
	Prefault     study.Bytes    `placeholder:"SIZE" help:"Touch and free so much memory just before the run, such as 512MiB, so that a virtual machine's host backs the pages that the run gets. It lasts some two seconds."`
	CPUs         string         `name:"cpus" placeholder:"LIST" help:"Processors of the workers, such as 0-1; all else runs on the others. Default: their own from 4 processors on; none leaves it to the system."`
	Seed         uint64         `default:"1" help:"Of everything random."`
	Dir          string         `placeholder:"DIR" predictor:"dir" help:"Where the store lives while it is measured; default inside --out. Choose the disk with it."`
	Out          string         `placeholder:"DIR" help:"Directory for the result; must not hold one yet. Default results/<utc>-<scenario>-<config>."`
	Format       string         `default:"text" enum:"text,json,csv,md,bench" help:"Of the result on stdout: text, json, csv, md or bench."`
	Unit         string         `default:"us" enum:"ns,us,ms" help:"Unit of latencies in csv and md: ns, us or ms."`
	Pressure     string         `placeholder:"KINDS" help:"Put on beside the load: held-readers=8,page-writer=200MB/s; see list."`
	Profile      string         `placeholder:"KINDS" help:"Run once more with these profiles: cpu, wall, heap, mutex, block, trace or all. That run is kept apart."`
	Listen       string         `placeholder:"ADDRESS" help:"Show the run while it is on, at 127.0.0.1:6060 for example: a page, Prometheus metrics, pprof and fgprof. Default: nothing listens."`
	Quiet        bool           `short:"q" help:"No progress."`
}

// Run measures, prints the result and, if asked for, measures again with
// profiles.
func (c *runCommand) Run(ctx context.Context, con console) error {
	r, err := c.plan()
	if err != nil {
		return usage(err)
	}
	profiles, err := profile.ParseKinds(c.Profile)
	if err == nil && len(profiles) > 0 && r.Peer != nil {
		err = fmt.Errorf("--profile: %s is measured in a process of its own, whose profile this program cannot take", c.Config)
	}
	if err != nil {
		return usage(err)
	}
	if err := checkDir(c.Dir); err != nil {
		return err
	}
	view, err := listen(c.Listen)
	if err != nil {
		return err
	}
	defer view.Close()
	cells := []result.Cell{cellOf(r)}
	if len(profiles) > 0 {
		again := r
		again.Profiles = profiles
		cells = append(cells, cellOf(again))
	}
	view.Plan("loadgen run", cells, 1, len(cells))
	out, err := c.makeOut()
	if err != nil {
		return usage(err)
	}
	if c.Out == "" {
		defer os.Remove(out) // fails, as it should, unless nothing was written
	}
	con.locate(view)
	r.Root = cmp.Or(c.Dir, out)
	out, end, err := c.measure(ctx, con, view, r, out)
	if err != nil {
		if _, openErr := result.OpenRun(out); openErr == nil {
			err = errors.Join(err, c.print(con.stdout, out)) // what was written before
		}
		return err
	}
	if err := c.print(con.stdout, out); err != nil {
		return err
	}
	if len(profiles) > 0 && end.Status != result.Interrupted {
		r.Profiles = profiles
		_, profiled, err := c.measure(ctx, con, view, r, filepath.Join(out, result.ProfiledDir))
		if err != nil {
			return err
		}
		if profiled.Status == result.Interrupted {
			end = profiled
		}
	}
	return statusError(end.Status, end.Reason)
}

// cellOf names a run as a study names its cells.
func cellOf(r study.Run) result.Cell {
	c := result.Cell{Name: r.Scenario.Name + "." + r.Config, Label: r.Config, DurationNs: int64(r.Duration)}
	if len(r.Profiles) > 0 {
		c.Name, c.Label = c.Name+"+profiles", c.Label+" (with profiles)"
	}
	return c
}

// checkDir returns an error if no store can be created in the directory of --dir.
func checkDir(dir string) error {
	if dir == "" {
		return nil
	}
	if err := study.CheckRoot(dir); err != nil {
		return usage(fmt.Errorf("--dir: %w", err))
	}
	return nil
}

// makeOut makes the directory of the result.
func (c *runCommand) makeOut() (string, error) {
	if c.Out == "" {
		return result.MakeDir("results", time.Now(), c.Scenario+"-"+c.Config)
	}
	_, err := os.Lstat(filepath.Join(c.Out, result.ManifestFile))
	switch {
	case err == nil:
		return "", fmt.Errorf("--out %s: it holds a result already", c.Out)
	case !errors.Is(err, fs.ErrNotExist):
		return "", fmt.Errorf("--out: want a directory, which may be new: %w", err)
	}
	if err := study.CheckRoot(c.Out); err != nil { // creates it, and finds one that is read-only
		return "", fmt.Errorf("--out: %w", err)
	}
	return c.Out, nil
}

// plan turns the flags into a run; every error is the user's.
func (c *runCommand) plan() (study.Run, error) {
	found, scenarioErr := scenario.Find(c.Scenario)
	options, peerOptions, setErr := study.FindOptions(c.Config, c.Set...)
	pacer, rateErr := pace.Parse(c.Rate)
	if rateErr != nil {
		rateErr = fmt.Errorf("--rate: %w", rateErr)
	}
	var durationErr error
	if c.Duration <= 0 || c.Drain < 0 || c.Warmup != nil && *c.Warmup < 0 {
		durationErr = fmt.Errorf("--duration, --warmup and --drain: want a duration above 0 and nothing negative")
	} else if max(c.Duration, c.Drain) > study.MaxDuration || c.Warmup != nil && *c.Warmup > study.MaxDuration {
		durationErr = fmt.Errorf("--duration, --warmup and --drain: want at most %v", study.MaxDuration)
	}
	var topicsErr error
	if c.Topics < 1 || c.Queues < 1 {
		topicsErr = fmt.Errorf("--topics and --queues: got %d and %d, want 1 or more of each", c.Topics, c.Queues)
	}
	beside, pressureErr := pressure.Parse(c.Pressure)
	if err := errors.Join(scenarioErr, setErr, rateErr, durationErr, topicsErr, pressureErr); err != nil {
		return study.Run{}, err
	}
	warmup := study.DefaultWarmup(found, pacer)
	if c.Warmup != nil {
		warmup = *c.Warmup
	}
	spec := scenario.Spec{
		Options:       options,
		Writers:       c.Writers,
		PrefaultBytes: int64(c.Prefault),
		Workload: workload.Spec{
			Seed: c.Seed, Body: c.Size, Compressible: c.Compressible, Topics: c.Topics, Queues: c.Queues, Tags: c.Tags, Keys: c.Keys,
		},
	}
	resources, err := study.ResourcesAt(cmp.Or(c.Dir, "."))
	if err != nil {
		return study.Run{}, err
	}
	if spec.MaxBytes, err = c.budget(found, spec.Workload, pacer, warmup+c.Duration, resources); err != nil {
		return study.Run{}, err
	}
	if spec, err = found.Resolve(spec); err != nil {
		return study.Run{}, err
	}
	if _, err := host.Place(c.CPUs, spec.Writers); err != nil {
		return study.Run{}, fmt.Errorf("--cpus: %w", err)
	}
	if err := study.CheckRun(pacer, warmup, c.Duration, spec.Writers, resources); err != nil {
		return study.Run{}, err
	}
	if peerOptions != nil {
		resolved, err := study.ResolvePeer(*peerOptions, found, spec, pacer)
		if err != nil {
			return study.Run{}, err
		}
		peerOptions = &resolved
	}
	return study.Run{
		Scenario: found, Spec: spec, Config: c.configName(), Peer: peerOptions, Pacer: pacer,
		Warmup: warmup, Duration: c.Duration, Drain: c.Drain, Seed: c.Seed, Pressure: beside, CPUs: c.CPUs, Command: c.command(),
	}, nil
}

func (c *runCommand) budget(s scenario.Scenario, w workload.Spec, p pace.Pacer, length time.Duration, resources study.Resources) (int64, error) {
	if c.MaxBytes != "" {
		n, err := workload.ParseBytes(c.MaxBytes)
		if err != nil || n == 0 {
			return 0, fmt.Errorf("--max-bytes: got %q, want a size such as 8GiB", c.MaxBytes)
		}
		return n, study.CheckBudget(s, n, resources)
	}
	return study.Budget(s, w, p, length, resources)
}

// configName distinguishes a configuration with settings of its own from the named one.
func (c *runCommand) configName() string {
	if len(c.Set) == 0 {
		return c.Config
	}
	return c.Config + "+" + strings.Join(c.Set, "+")
}

// command is the command line that repeats the run: what decides the figures,
// not where they go.
func (c *runCommand) command() []string {
	words := commandOf("run", "--scenario", c.Scenario, "--config", c.Config)
	for _, s := range c.Set {
		words = append(words, "--set", s)
	}
	words = append(words, "--size", c.Size.String(), "--rate", c.Rate, "--duration", c.Duration.String())
	if c.Compressible != 0 {
		words = append(words, "--compressible", c.Compressible.String())
	}
	number := func(flag string, n, byDefault int) {
		if n != byDefault {
			words = append(words, flag, fmt.Sprint(n))
		}
	}
	number("--topics", c.Topics, 1)
	number("--queues", c.Queues, 1)
	number("--tags", c.Tags, 0)
	number("--keys", c.Keys, 0)
	number("--writers", c.Writers, 0)
	if c.Warmup != nil {
		words = append(words, "--warmup", c.Warmup.String())
	}
	if c.Drain != 0 {
		words = append(words, "--drain", c.Drain.String())
	}
	if c.MaxBytes != "" {
		words = append(words, "--max-bytes", c.MaxBytes)
	}
	if c.Prefault != 0 {
		words = append(words, "--prefault", fmt.Sprint(c.Prefault))
	}
	if c.Pressure != "" {
		words = append(words, "--pressure", c.Pressure)
	}
	if c.CPUs != "" {
		words = append(words, "--cpus", c.CPUs)
	}
	return append(words, "--seed", fmt.Sprint(c.Seed))
}

// measure does one run into out, and returns where its result is: in a temporary directory
// if out could not be written to.
func (c *runCommand) measure(ctx context.Context, con console, view *live.View, r study.Run, out string) (dir string, end result.End, err error) {
	what := r.Scenario.Name + " " + r.Config
	if len(r.Profiles) > 0 {
		what += " with profiles"
	}
	whole := r.Warmup + r.Duration
	p := newProgress(con.stderr, c.Quiet, whole.Milliseconds(), con.statusEvery)
	defer p.close()
	p.note("%s: rate %s for %s after %s of warm-up, into %s", what, r.Pacer, r.Duration, r.Warmup, out)
	if need := r.Spec.Writers * study.WriterBytes; need >= 1<<30 {
		p.note("warning: %d writers take %d MiB of memory for their histograms", r.Spec.Writers, need>>20)
	}
	if r.Peer != nil {
		askPeer(ctx, p, *r.Peer)
	}
	removeStaleStores(p, cmp.Or(c.Dir, filepath.Dir(r.Root)))
	for _, m := range r.PressureWarnings() {
		p.note("warning: pressure %s", m)
	}
	p.at(0, "%s: set-up and warm-up", what)
	view.Begin(cellOf(r).Name, 0, min(len(r.Profiles), 1))
	r.Observe = func(t result.Tick) {
		view.Tick(t)
		p.at((r.Warmup + t.To).Milliseconds(), "%s of %s, %s", t.To.Round(100*time.Millisecond), r.Duration, figures(t))
	}
	end, err = r.Execute(ctx, func(m result.Manifest) (*result.Writer, error) {
		if dir == "" {
			dir = out
			return result.CreateRun(dir, m)
		}
		temporary, err := os.MkdirTemp("", "loadgen-")
		if err != nil {
			return nil, err
		}
		dir = temporary
		p.note("warning: %s cannot be written to any more; the result is in %s", out, dir)
		return result.CreateRun(dir, m)
	})
	view.Ended(end.Status, end.Reason)
	for _, w := range end.Warnings {
		p.note("warning: %s", w)
	}
	if end.Status == result.OK && end.Reason != "" {
		p.note("ended early: %s", end.Reason)
	}
	return dir, end, err
}

// removeLeftStores removes what killed runs left where stores are about to be.
func removeStaleStores(p *progress, root string) {
	removed, err := study.RemoveStaleStores(root)
	for _, path := range removed {
		p.note("removed %s, the store of a run that was killed", path)
	}
	if err != nil {
		p.note("warning: stores of runs that were killed: %v", err)
	}
}

// figures is what an interval shows, for a status line.
func figures(t result.Tick) string {
	op := t.Ops[0]
	p50, ok := op.Service.Percentile(50)
	if !ok {
		return "no operation ended"
	}
	rate := float64(op.Service.Count()) / (t.To - t.From).Seconds()
	p999, _ := op.Service.Percentile(99.9)
	return fmt.Sprintf("%.0f/s, service p50 %s, p99.9 %s", rate, time.Duration(p50), time.Duration(p999))
}
