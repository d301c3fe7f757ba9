package study

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/perf/benchfmt"

	"commitlab/bench/generator"
	"commitlab/bench/result"
)

// Jobs asks for runs of the Go benchmarks at full speed, which follow the last block.
type Jobs struct {
	// Programs has a build of the benchmarks ("go test -c ./bench") for each configuration. Without
	// any, no job runs.
	Programs []string
	// Select, if not nil, must match the name of a job. The blocks of the study count as a job with
	// the name "load".
	Select *regexp.Regexp
	// MinTime is how long the rounds of the jobs continue at least.
	MinTime time.Duration
}

const loadJob = "load"

// A job is one case of a benchmark in package benchtest, with the store's default options.
type job struct {
	name      string
	benchmark string
	load      string // the end of the benchmark's name
	logMiB    int
	repeats   int // on the same log, if the job only reads it
}

var allJobs = []job{
	{"Write 100 B", "Write", "body=100/batch=1/queues=64", 16, 1},
	{"Write 1 KiB", "Write", "body=1024/batch=1/queues=64", 32, 1},
	{"Write 64 KiB", "Write", "body=65536/batch=1/queues=64", 32, 1},
	{"Write 100 B in batches", "Write", "body=100/batch=100/queues=64", 24, 1},
	{"Write 1 KiB in batches", "Write", "body=1024/batch=100/queues=64", 48, 1},
	{"Write to 2,048 queues", "Write", "body=100/batch=1/queues=2048", 8, 1},
	{"Replay 100 B", "Replay", "body=100/batch=1/queues=64", 12, 2},
	{"Replay 1 KiB in batches", "Replay", "body=1024/batch=100/queues=64", 32, 2},
	{"Pipeline", "Pipeline", "body=100/batch=1/queues=64", 4, 1},
	{"Find", "Find", "body=100/batch=1/queues=64", 4, 1},
	{"Restart after a burst", "Restart", "body=100/batch=1/queues=64/files=cached", 12, 1},
	{"Restart, not cached", "Restart", "body=1024/batch=1/queues=64/files=evicted", 24, 1},
	{"Restart with an old log", "Restart", "body=1024/batch=1/queues=64/files=old", 64, 1},
}

func (j Jobs) selects(name string) bool { return j.Select == nil || j.Select.MatchString(name) }

// selected returns the jobs to run. If they are few, there is time for larger logs, next to which the
// fixed costs of a new store hide less.
func (j Jobs) selected() (jobs []job) {
	for _, one := range allJobs {
		if len(j.Programs) > 0 && j.selects(one.name) {
			jobs = append(jobs, one)
		}
	}
	for i := range jobs {
		jobs[i].logMiB *= min(max(8/len(jobs), 1), 4)
	}
	return jobs
}

// checkJobs returns an error if the jobs that are asked for cannot run.
func (r *runner) checkJobs() error {
	j := r.Jobs
	switch {
	case len(j.selected()) == 0 && j.selects(loadJob):
		return nil
	case len(j.Programs) != len(r.plan.Configs):
		return fmt.Errorf("--benchmarks: got %d programs, want one for each of the %d configurations; "+
			"to leave out the jobs, add --jobs load",
			len(j.Programs), len(r.plan.Configs))
	case r.plan.Shard != "":
		return errors.New("the jobs cannot be divided among shards; add --jobs load")
	case len(j.selected()) == 0:
		names := []string{loadJob}
		for _, one := range allJobs {
			names = append(names, one.name)
		}
		return fmt.Errorf("--jobs matches none of these:\n  %s", strings.Join(names, "\n  "))
	}
	for _, program := range j.Programs {
		if !isProgram(program) {
			return fmt.Errorf("--benchmarks: %s is not a program; build it with go test -c ./bench", program)
		}
	}
	return nil
}

// runJobs runs the selected jobs in rounds, and saves them in dir and res. It does so after an error too.
// A job ends early if it fails, or if a build does not have it.
func (r *runner) runJobs(ctx context.Context, dir *result.Dir, res *result.Result) (err error) {
	jobs := r.Jobs.selected()
	if len(jobs) == 0 {
		return nil
	}
	defer func() {
		if err == nil || !dir.HasJobs() { // a resumed study keeps the complete ones
			err = errors.Join(err, dir.SaveJobs(res.Jobs))
		}
	}()
	began := time.Now()
	for round := 1; len(jobs) > 0 && (round <= r.leastRounds() || time.Since(began) < r.Jobs.MinTime); round++ {
		var continuing []job
		for _, j := range jobs {
			r.showJob(j.name, round, time.Since(began))
			runs, err := r.runRound(ctx, j, round)
			if err != nil {
				return err
			}
			res.Jobs = append(res.Jobs, runs...)
			if !slices.ContainsFunc(runs, func(run result.JobRun) bool { return len(run.Values) == 0 }) {
				continuing = append(continuing, j)
			}
		}
		jobs = continuing
	}
	return nil
}

// leastRounds returns two rounds for every three blocks, since the rounds agree better. It returns enough for
// a verdict if the blocks are.
func (r *runner) leastRounds() int {
	return max(r.plan.Blocks*2/3, min(r.plan.Blocks, multiRateBlocks))
}

func (r *runner) showJob(name string, round int, elapsed time.Duration) {
	if r.OnProgress == nil {
		return
	}
	total := r.Jobs.MinTime
	if round > 1 {
		total = max(total, elapsed/time.Duration(round-1)*time.Duration(r.leastRounds()))
	}
	r.progress.Stage, r.progress.Activity, r.progress.Run = "jobs at full speed", name, generator.Snapshot{}
	r.progress.TimeLeft = max(total-elapsed, 0)
	r.progress.DoneShare = float64(elapsed) / float64(elapsed+r.progress.TimeLeft+1)
	r.OnProgress(r.progress)
}

// runRound runs a job once with each configuration, each in a new process.
func (r *runner) runRound(ctx context.Context, j job, round int) (runs []result.JobRun, err error) {
	dir, err := newStoreDir(r.Dir)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, dir.remove()) }()
	name := "Benchmark" + j.benchmark + "/config=tuned/" + j.load
	args := []string{
		"-test.run=^$", "-test.bench=^" + strings.ReplaceAll(name, "/", "$/^") + "$",
		"-test.benchtime=" + strconv.Itoa(j.repeats) + "x", "-messages=32",
		"-job-mib=" + strconv.Itoa(j.logMiB), "-dir=" + dir.filesPath(),
	}
	players := make([]*player, len(r.Jobs.Programs))
	for i, program := range r.Jobs.Programs {
		if program, err = filepath.Abs(program); err != nil {
			return nil, err
		}
		players[i] = &player{cmd: exec.Command(program, args...)}
	}
	first := round % len(players) // each build starts equally often
	isResult := func(output []byte) bool { return len(jobValues(output)) > 0 }
	if err := takeTurns(ctx, slices.Concat(players[first:], players[:first]), isResult); err != nil {
		return nil, err
	}
	for i, p := range players {
		run := result.JobRun{Job: j.name, Config: r.plan.Configs[i].Name, Round: round}
		switch {
		case p.tooSlow:
			run.Error = fmt.Sprintf("took over %d× as long, and was stopped", slowFactor)
		case p.err != nil:
			run.Error = fmt.Sprintf("failed (%v): %s", p.err, jobFailure(p.output.Bytes()))
		default:
			run.Values = jobValues(p.output.Bytes())
		}
		if wall, ok := run.Values[result.WallTime]; ok { // count only its own turns
			run.Values[result.WallTime] = wall / float64(len(players))
		}
		runs = append(runs, run)
	}
	return runs, nil
}

// reasonOfFailure matches the message of a failed benchmark, or of a crash.
var reasonOfFailure = regexp.MustCompile(`(?m)(\w+\.go:\d+: |^panic: |^fatal error: ).*`)

func jobFailure(output []byte) string {
	if reason := reasonOfFailure.Find(output); reason != nil {
		output = reason
	}
	return fmt.Sprintf("%.200s", bytes.TrimSpace(output))
}

// jobUnits maps the units that the benchmarks report to their measures.
var jobUnits = map[string]result.Measure{
	"cpu-ns/message": result.CPUTime, "cpu-ns/restart": result.CPUTime,
	"ns/message": result.WallTime, "ns/restart": result.WallTime,
	"written-B/message": result.WrittenBytes, "memory-B": result.MemoryBytes,
}

// jobValues returns the values of the benchmark in the output of a program.
func jobValues(output []byte) map[result.Measure]float64 {
	values := map[result.Measure]float64{}
	for reader := benchfmt.NewReader(bytes.NewReader(output), ""); reader.Scan(); {
		line, ok := reader.Result().(*benchfmt.Result)
		if !ok {
			continue
		}
		for _, v := range line.Values {
			if v.OrigUnit != "" { // the reader has converted it to seconds
				v.Value, v.Unit = v.OrigValue, v.OrigUnit
			}
			if measure, ok := jobUnits[v.Unit]; ok {
				values[measure] = v.Value
			}
		}
	}
	return values
}
