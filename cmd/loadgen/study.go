package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/alecthomas/kong"

	"commitlab/bench/result"
	"commitlab/bench/study"
	"commitlab/cmd/internal/commandline"
)

// studyCommand runs a new study or resumes an existing one.
type studyCommand struct {
	Study string `arg:"" default:"quick" help:"A study file (YAML), or the name of a built-in study."`
	planFlags
	Blocks *int   `placeholder:"N" help:"How often each configuration runs. A verdict needs at least 6. Default: 9 for one rate, and 6 for several or with --vary."`
	Shard  string `placeholder:"I/N" help:"Run only part I of N: every Nth block, starting with block I. All parts need the same --out, and the report command combines them. With auto/N, I is the task of a Slurm job array."`
	Resume bool   `help:"Continue the latest result in --out that has the same plan and machine, if there is one."`
	profileFlag
	jobFlags
	commandline.GateFlags
	outputFlags
}

// Run performs the study with the changes that the flags give, and prints its answer.
func (c *studyCommand) Run(ctx context.Context, con console, parsed *kong.Context) error {
	spec, err := study.Load(c.Study)
	if err != nil {
		return usageError(err)
	}
	// Collect the errors, so that all invalid flags are reported at once.
	shard, shardErr := parseShard(c.Shard)
	var blocksErr error
	if c.Blocks != nil {
		spec.Blocks = *c.Blocks
		if err := study.CheckBlocks(spec.Blocks); err != nil {
			blocksErr = fmt.Errorf("--blocks: %w", err)
		}
	}
	profiling, profileErr := c.profiling(c.planFlags)
	jobs, jobsErr := c.jobs()
	if err := errors.Join(c.overrideSpec(&spec), blocksErr, shardErr, profileErr, jobsErr); err != nil {
		return usageError(err)
	}
	m := measurement{console: con, outputFlags: c.outputFlags, args: parsed.Args, failIfWorse: c.FailIfWorse}
	m.profiling = profiling
	m.resumeCommand = loadgenCommand(parsed.Args...)
	if !c.Resume {
		m.resumeCommand = append(m.resumeCommand, "--resume")
	}
	return m.runAndReport(ctx, func(o study.Options) (*result.Result, error) {
		o.Shard = shard
		o.Jobs = jobs
		o.Resume = c.Resume
		return study.Run(ctx, spec, o)
	})
}

// isResultDir reports whether path is the result directory of a study.
func isResultDir(path string) bool {
	_, err := os.Stat(filepath.Join(path, result.StudyFile))
	return err == nil
}

// parseShard parses the flag --shard, in which "auto" stands for the task of a Slurm job array.
func parseShard(text string) (study.Shard, error) {
	if shardCount, ok := strings.CutPrefix(text, "auto/"); ok {
		taskID, err := strconv.Atoi(os.Getenv("SLURM_ARRAY_TASK_ID"))
		if err != nil {
			return study.Shard{}, fmt.Errorf("--shard %s works only in a Slurm job array, which sets SLURM_ARRAY_TASK_ID",
				text)
		}
		firstTaskID, err := strconv.Atoi(os.Getenv("SLURM_ARRAY_TASK_MIN"))
		if err != nil {
			firstTaskID = 1 // without the variable, assume that tasks are numbered like shards
		}
		shardNumber := taskID - firstTaskID + 1 // from 1
		text = fmt.Sprintf("%d/%s", shardNumber, shardCount)
	}
	shard, err := study.ParseShard(text)
	if err != nil {
		return shard, fmt.Errorf("--shard: %w", err)
	}
	return shard, nil
}
