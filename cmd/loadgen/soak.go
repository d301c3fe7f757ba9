package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"commitlab/bench/check/soak"
	"commitlab/bench/generator"
	"commitlab/bench/machine/host"
	"commitlab/bench/result"
	"commitlab/bench/study"
	"commitlab/bench/target/enginestore"
	"commitlab/bench/workload"
)

// soakCommand runs a workload against the engine for a long time. At regular intervals it kills and
// restarts the store's process.
type soakCommand struct {
	Workload  string        `default:"soak" placeholder:"FILE|NAME" help:"A workload file or a built-in workload. Default: soak."`
	Rate      string        `placeholder:"50k" help:"The append rate, in messages per second or in bytes, as in 50MB/s. Default: the workload's rate, or 50k if it has none."`
	Objective string        `placeholder:"append=50ms,end-to-end=200ms" help:"The limits for the p99 latency in every step."`
	Config    string        `default:"tuned" placeholder:"NAME" help:"A configuration of the Go engine; see 'loadgen list'. Default: tuned."`
	Set       []string      `sep:"none" placeholder:"KEY=VALUE" help:"Override an option of the configuration. May be repeated."`
	Duration  time.Duration `default:"1h" help:"Total time under load, not counting the time that restarts take. The value is rounded up to a multiple of --kill-every."`
	KillEvery time.Duration `default:"10m" help:"How long the store's process runs under load before it is killed and restarted."`
	Dir       string        `default:"." placeholder:"DIR" help:"Directory in which to create the temporary store, on the disk to be tested. Default: the current directory."`
	Quiet     bool          `short:"q" help:"Do not show progress."`
}

// defaultSoakRate is the append rate for a workload that has none, in messages per second.
const defaultSoakRate = 50_000

// Run puts a temporary store under load, kills and restarts it periodically, and prints a summary.
// The time from one start to the next kill is called a life. If a check fails, the store's
// directory is kept for inspection.
func (c *soakCommand) Run(ctx context.Context, con console) error {
	options, err := c.options()
	if err != nil {
		return usageError(err)
	}
	if err := checkDir(c.Dir); err != nil {
		return err
	}
	options.Plan.Dir, err = os.MkdirTemp(c.Dir, "soak-")
	if err != nil {
		return err
	}
	timeUnderLoad := time.Duration(options.Lives()) * options.KillEvery
	display := newProgress(con.stderr, c.Quiet, timeUnderLoad.Milliseconds(), con.statusEvery)
	limit, evict, shortfalls := study.MemoryLimit(options.Plan.Workload, host.VolumeOf(c.Dir), true)
	options.Plan.MemoryLimit, options.Plan.Evict = limit, evict
	for _, shortfall := range shortfalls {
		display.printNote("%s", shortfall.Line())
	}
	display.setWorkDone(0, "filling the log in %s", options.Plan.Dir)
	options.Progress = func(done time.Duration, life int, step result.Step) {
		if !step.MetObjective {
			display.printNote("after %v, in life %d, a step missed %q", done, life, step.MissedCriteria)
		}
		p99 := step.Latency[result.Append].P99.Round(time.Microsecond)
		display.setWorkDone(done.Milliseconds(), "life %d of %d: %.0f appends/s, p99 %v",
			life, options.Lives(), step.Achieved, p99)
	}
	outcome, runErr := soak.Run(ctx, options)
	display.close()
	// Even after an error, outcome holds the measurements so far.
	printErr := outcome.Text(con.stdout)
	for _, shortfall := range append(shortfalls, outcome.NotInEffect...) {
		fmt.Fprintln(con.stdout, shortfall.Line())
	}
	if outcome.Failed() {
		failed := fmt.Errorf("a check failed; the store is kept in %s, "+
			"so that you can inspect it with 'loadgen store verify'", options.Plan.Dir)
		return errors.Join(failed, runErr, printErr)
	}
	return errors.Join(runErr, printErr, os.RemoveAll(options.Plan.Dir))
}

// options validates the flags and converts them to the options of a soak run. It also checks that
// the disk has enough free space. It does not write to the disk.
func (c *soakCommand) options() (o soak.Options, err error) {
	const maxDuration = 365 * 24 * time.Hour
	if c.KillEvery < 100*time.Millisecond || c.Duration < c.KillEvery || c.Duration > maxDuration {
		return o, fmt.Errorf("got --kill-every %v and --duration %v; --kill-every must be at least 100ms and no longer than --duration, and --duration must be at most %v",
			c.KillEvery, c.Duration, maxDuration)
	}
	o = soak.Options{
		Config:    strings.Join(append([]string{c.Config}, c.Set...), "+"), // a label: NAME+KEY=VALUE+…
		Duration:  c.Duration,
		KillEvery: c.KillEvery,
	}
	load, err := c.loadWorkload()
	if err != nil {
		return o, err
	}
	defaultRates := []float64{defaultSoakRate} // used only if the workload has no rate
	o.Plan = generator.Plan{Workload: load, Seed: 1, Steps: load.StepLoads(defaultRates)}
	o.Plan.Objective, err = study.ParseObjective(c.Objective, result.DefaultObjective)
	if err != nil {
		return o, fmt.Errorf("--objective: %w", err)
	}
	config, err := study.Config{}.WithSettings(c.Set) // only to parse KEY=VALUE into a map
	if err != nil {
		return o, fmt.Errorf("--set: %w", err)
	}
	o.Plan.Program, err = enginestore.Program(executablePath(), c.Config, config.Set)
	if err != nil {
		return o, err
	}
	o.Store, err = enginestore.OptionsOf(o.Plan.Program)
	if err != nil {
		return o, err
	}
	return o, o.Check(c.Dir)
}

// loadWorkload returns the workload, with the rate of --rate if that is given.
func (c *soakCommand) loadWorkload() (workload.Spec, error) {
	load, err := workload.Load(c.Workload)
	if err != nil {
		return load, err
	}
	if c.Rate == "" {
		return load, nil
	}
	invalidRate := fmt.Errorf("--rate: got %q, want one fixed rate, such as 50k", c.Rate)
	load.Steps = nil // they would take precedence over the rate
	load.Rate, err = workload.ParseRates(c.Rate)
	if err != nil {
		return load, errors.Join(invalidRate, err)
	}
	load, err = load.Resolve()
	if err != nil {
		return load, errors.Join(invalidRate, err)
	}
	if load.NeedsLadder() { // --rate asks for a search instead of a fixed rate
		return load, invalidRate
	}
	return load, nil
}
