package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"path/filepath"
	"reflect"
	"strconv"
	"time"

	"commitlab/bench/explain"
	"commitlab/bench/report"
	"commitlab/bench/result"
	"commitlab/bench/study"
)

// explainCommand names the causes of the stalls in a study's stores, or in a running process.
type explainCommand struct {
	Study     string        `arg:"" optional:"" help:"A study file (YAML), the name of a built-in study, or a result directory, whose plan is run again. Default: quick. Without --duration, short steps are stretched to 10s in all."`
	Pid       []int         `sep:"none" placeholder:"PID" help:"Watch a process that is already running, in place of a study. Sends no load. Ends after --duration, or with Ctrl-C."`
	Threshold time.Duration `default:"1ms" placeholder:"TIME" help:"Count only the stalls that are longer than this. Default and minimum: 1ms."`
	planFlags
	outputFlags
}

// Run traces the study or the process, and prints the answer. If only some runs were explained, it
// prints those and also returns the error.
func (c *explainCommand) Run(ctx context.Context, con console) error {
	duration, err := c.duration()
	if err != nil {
		return usageError(fmt.Errorf("--duration: %w", err))
	}
	if c.Threshold < explain.Threshold {
		return usageError(fmt.Errorf("--threshold: got %v, want at least %v", c.Threshold, explain.Threshold))
	}
	if c.Pid != nil {
		return c.watch(ctx, con, duration)
	}
	display := newStudyDisplay(con, c.Quiet)
	traces, err := c.trace(ctx, duration, study.Options{
		Out:            c.Out,
		Dir:            c.Dir,
		Executable:     executablePath(),
		OnProgress:     display.update,
		Note:           display.printNote,
		StallThreshold: c.Threshold,
	})
	display.close()
	switch {
	case errors.Is(err, context.Canceled):
		err = errInterrupted
	case err == nil: // the study ran to its end, but single runs may have failed
		err = tracingFailure(traces)
	}
	if !traces.Explained() { // there is nothing to print
		return err
	}
	title, traced := describeTraces(traces)
	return errors.Join(err, c.saveAndPrint(con, title, traced))
}

// changesPlan reports whether any of the planFlags other than --duration is given.
func (c *explainCommand) changesPlan() bool {
	flags := c.planFlags
	flags.Duration = nil
	return !reflect.ValueOf(flags).IsZero()
}

// trace runs the study c.Study under the tracer. If c.Study is a result directory, it repeats the
// study that produced it. A stepDuration of 0 selects the default.
func (c *explainCommand) trace(
	ctx context.Context, stepDuration time.Duration, o study.Options,
) (study.Traces, error) {
	if c.Study != "" && isResultDir(c.Study) {
		if c.changesPlan() {
			return study.Traces{}, usageError(fmt.Errorf("only --duration can change the plan of %s; "+
				"for other changes, name a study in place of the result", c.Study))
		}
		return study.TraceResult(ctx, c.Study, stepDuration, o)
	}
	defaultStudy := study.Builtin[0]
	spec, err := study.Load(cmp.Or(c.Study, defaultStudy))
	if err != nil {
		if pid, _ := strconv.Atoi(c.Study); pid > 0 {
			err = fmt.Errorf("there is no study %d; to watch that process, run: loadgen explain --pid %[1]d", pid)
		}
		return study.Traces{}, usageError(err)
	}
	if err := c.overrideSpec(&spec); err != nil {
		return study.Traces{}, usageError(err)
	}
	return study.Trace(ctx, spec, stepDuration, o)
}

// describeTraces returns the title of the report, and an entry for each traced run. The name of a
// single disk is added to the title. With several disks, each entry gets the name of its disk.
func describeTraces(traces study.Traces) (title string, traced []report.Traced) {
	plan := traces.Plan
	title = "study " + plan.Name
	if len(plan.Disks) == 1 {
		title += plan.Disks[0].LabelSuffix()
	}
	for _, t := range traces.Runs {
		entry := report.Traced{Config: t.Run.Config, Explanation: t.Explanation, Run: t.Run}
		if len(plan.Disks) > 1 {
			entry.Config += plan.Disks[plan.DiskIndex(t.Run)].LabelSuffix()
		}
		if t.Run.Status != result.OK {
			entry.Failure = study.Outcome(t.Run)
		} else if t.Err != nil {
			entry.Failure = t.Err.Error()
		}
		traced = append(traced, entry)
	}
	return title, traced
}

// tracingFailure returns an error for the runs that are invalid or have no explanation. Stores that
// cannot run on this machine are reported only if nothing else failed.
func tracingFailure(traces study.Traces) error {
	var failed, unavailable []error
	for _, t := range traces.Runs {
		outcome := fmt.Errorf("%s: %s", t.Run.Config, study.Outcome(t.Run))
		switch {
		case t.Run.Status == result.Unavailable:
			unavailable = append(unavailable, codedError{exitUnavailable, outcome})
		case t.Run.Valid() && t.Err != nil: // the store worked, but the tracer failed
			failed = append(failed, fmt.Errorf("trace %s: %w", t.Run.Config, t.Err))
		case !t.Run.Valid() || t.Explanation == nil:
			failed = append(failed, outcome)
		}
	}
	if len(failed) > 0 {
		return errors.Join(failed...)
	}
	return errors.Join(unavailable...)
}

// watch traces the process of --pid for the given duration, and reports its stalls. With a duration
// of 0, it traces until it is interrupted, and the interruption is not an error.
func (c *explainCommand) watch(ctx context.Context, con console, duration time.Duration) error {
	if len(c.Pid) != 1 {
		return usageError(fmt.Errorf("--pid: got %d processes, want one; run one command for each", len(c.Pid)))
	}
	pid := c.Pid[0]
	if c.Study != "" || c.Dir != "" || c.changesPlan() {
		return usageError(errors.New("--pid sends no load, so it takes no study, no --dir and no flag that changes a study"))
	}
	if pid <= 0 || pid > math.MaxInt32 {
		return usageError(fmt.Errorf("--pid: got %d, want the ID of a process", pid))
	}
	watcher, err := explain.Attach(pid, c.Threshold)
	if err != nil {
		return err
	}
	name := watcher.Name()
	title := fmt.Sprintf("%s (pid %d)", name, pid)
	watchCtx := ctx
	if duration > 0 {
		var cancel context.CancelFunc
		watchCtx, cancel = context.WithTimeout(ctx, duration)
		defer cancel()
	}
	display := c.showWatching(con, title, duration)
	explanation := watcher.Wait(watchCtx)
	display.close()
	var interruptErr error // the stalls so far are still reported
	if duration > 0 && ctx.Err() != nil {
		interruptErr = errInterrupted
	}
	traced := []report.Traced{{Config: name, Explanation: explanation}}
	return errors.Join(interruptErr, c.saveAndPrint(con, title, traced))
}

// showWatching starts the progress display of --pid. The caller must close it. A duration of 0
// means no end, so there is no bar.
func (c *explainCommand) showWatching(con console, process string, duration time.Duration) *progress {
	p := newProgress(con.stderr, c.Quiet, int64(duration), con.statusEvery)
	p.printNote("watching %s; Ctrl-C prints the answer", process)
	update := func() {
		elapsed := time.Since(p.began)
		p.setWorkDone(int64(min(elapsed, duration)), "watched for %v", elapsed.Round(time.Second))
	}
	update()
	p.repeat(time.Second, update)
	return p
}

// save writes the report to a new directory under --out, and returns that directory.
func (c *explainCommand) save(title string, traced []report.Traced) (dir string, err error) {
	dir, err = result.MakeDir(c.Out, time.Now(), "explain")
	if err != nil {
		return "", err
	}
	return dir, report.SaveStalls(dir, title, traced)
}

// saveAndPrint saves the report in a new directory, and prints the short answer. The answer is
// printed even if the report cannot be saved.
func (c *explainCommand) saveAndPrint(con console, title string, traced []report.Traced) error {
	dir, saveErr := c.save(title, traced)
	if saveErr != nil {
		saveErr = fmt.Errorf("the report was not saved: %w; choose another directory with --out", saveErr)
	}
	if c.Format == "json" {
		return errors.Join(saveErr, report.StallsJSON(con.stdout, traced))
	}
	out := c.Terminal(con.stdout)
	out.Markdown = c.Format == "markdown"
	if err := errors.Join(saveErr, out.Stalls(con.stdout, traced)); err != nil || out.Markdown {
		return err
	}
	_, err := fmt.Fprintf(con.stdout, "\nreport: %s\n", filepath.Join(dir, report.PageFile))
	return err
}
