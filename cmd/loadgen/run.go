package main

import (
	"context"
	"errors"

	"github.com/alecthomas/kong"

	"commitlab/bench/result"
	"commitlab/bench/study"
	"commitlab/bench/workload"
)

// runCommand performs a study with one configuration and one block.
type runCommand struct {
	planFlags
	profileFlag
	outputFlags
}

// Run performs the run and prints its result.
func (c *runCommand) Run(ctx context.Context, con console, parsed *kong.Context) error {
	if len(c.Config) > 1 || len(c.Disk) > 1 || len(c.Pressure) > 1 {
		return usageError(errors.New("run takes one configuration, disk and pressure; to compare several, use loadgen study"))
	}
	if len(c.Vary) > 0 {
		return usageError(errors.New("run measures one workload; for --vary, use loadgen study"))
	}
	spec := study.Spec{
		Name:      "run",
		Blocks:    1,
		Configs:   []study.Config{{Name: "tuned"}},
		Objective: result.DefaultObjective,
	}
	var err error
	spec.Workload, err = workload.Load(study.DefaultWorkload)
	if err != nil {
		return err
	}
	profiling, profileErr := c.profiling(c.planFlags)
	planErr := c.overrideSpec(&spec)
	if err := errors.Join(planErr, profileErr); err != nil { // report all invalid flags at once
		return usageError(err)
	}
	if len(spec.Configs) > 1 { // --set KEY=a,b creates a configuration for each value
		return usageError(errors.New(`--set: run takes one value; use loadgen study to compare several, or \, for a comma`))
	}
	m := measurement{console: con, outputFlags: c.outputFlags, args: parsed.Args, profiling: profiling}
	return m.runAndReport(ctx, func(o study.Options) (*result.Result, error) {
		return study.Run(ctx, spec, o)
	})
}
