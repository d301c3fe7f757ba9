package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"commitlab/bench/compare"
	"commitlab/bench/report"
	"commitlab/bench/result"
	"commitlab/bench/study"
	"commitlab/cmd/internal/commandline"
)

// defaultBaseline makes compare.Analyze use the first configuration as the baseline.
const defaultBaseline = ""

// holdForTests is set only by tests; see study.Options.Hold.
var holdForTests time.Duration

// A measurement is what the commands study and run have in common: it shows the progress of a
// study, and then its answer.
type measurement struct {
	console
	outputFlags
	args          []string          // the command line
	failIfWorse   *commandline.Gate // nil without --fail-if-worse
	resumeCommand []string          // nil for a single run, which has nothing to resume
	profiling     study.Profiling
}

// runAndReport calls runStudy while showing its progress, and prints the result. If the study ends
// early, it prints the measurements so far, and the error says how to resume.
func (m measurement) runAndReport(ctx context.Context, runStudy func(study.Options) (*result.Result, error)) error {
	display := newStudyDisplay(m.console, m.Quiet)
	r, err := runStudy(study.Options{
		Out:        m.Out,
		Dir:        m.Dir,
		Profiling:  m.profiling,
		Hold:       holdForTests,
		Executable: executablePath(),
		Command:    cmp.Or(scriptCommand(), report.Quote(loadgenCommand(m.args...))),
		Version:    commandline.Release,
		OnProgress: display.update,
		CheckPlan:  m.checkPlan,
		ConfirmLoad: func(description string) error {
			display.close() // the bar would overwrite the question
			defer display.open()
			return m.confirm(ctx, description)
		},
		Note:    display.printNote,
		OnSaved: provisionalTablePrinter(m.Terminal(m.stderr), display.printNote),
	})
	display.close()
	if errors.Is(err, context.Canceled) {
		err = errInterrupted
	}
	if r == nil { // nothing was measured
		return err
	}
	if err != nil {
		err = errors.Join(err, m.showUnfinished(r))
		if m.resumeCommand == nil || scriptCommand() != "" {
			return err
		}
		return fmt.Errorf("%w; resume with: %s", err, report.Quote(m.resumeCommand))
	}
	// Even if some runs failed, the result is printed and checked for regressions.
	return errors.Join(runFailure(r), m.saveAndPrint(r), m.checkRegression(r))
}

// scriptCommand returns the command line of a script that runs loadgen on temporary builds, or "". Only
// that command can repeat the study, because the builds are gone afterwards.
func scriptCommand() string { return os.Getenv("COMMITLAB_COMMAND") }

// showUnfinished prints what a study measured before it ended early.
func (m measurement) showUnfinished(r *result.Result) error {
	out := m.Terminal(m.stderr)
	var printErr error
	// Analyze fails if no run is valid yet. Only the partial runs are shown then.
	if tables, err := compare.Analyze(r, defaultBaseline); err == nil {
		printErr = out.Provisional(m.stderr, tables)
	}
	return errors.Join(printErr, out.Partial(m.stderr, r.PartialRuns()))
}

// checkPlan rejects a study in advance if --fail-if-worse is given but the study cannot detect a
// regression, for example because it has only one configuration.
func (m measurement) checkPlan(plan result.Study) error {
	if m.failIfWorse == nil {
		return nil
	}
	return m.failIfWorse.CheckPlan(plan)
}

// checkRegression implements --fail-if-worse. It returns an error if r shows a regression beyond
// the allowed percentage, or if a verdict is missing. Without the flag, it does nothing.
func (m measurement) checkRegression(r *result.Result) error {
	if m.failIfWorse == nil {
		return nil
	}
	tables, err := compare.Analyze(r, defaultBaseline)
	if err != nil {
		return compare.ErrUndecided // saveAndPrint gives the reason
	}
	findings := m.failIfWorse.CheckStudy(tables)
	return m.failIfWorse.ReportOutcome(m.stderr, findings)
}

// confirm shows what will be done to a running broker, and returns an error unless the user agrees.
func (m measurement) confirm(ctx context.Context, description string) error {
	fmt.Fprint(m.stderr, description)
	if m.Yes {
		return nil
	}
	fmt.Fprint(m.stderr, "Continue? [y/N] ")
	answered := make(chan string, 1) // a read cannot be canceled, so it gets a goroutine
	go func() {
		var answer string
		_, _ = fmt.Fscanln(m.stdin, &answer) // no answer means no
		answered <- strings.ToLower(answer)
	}()
	select {
	case <-ctx.Done():
		return ctx.Err()
	case answer := <-answered:
		if answer != "y" && answer != "yes" {
			return usageError(errors.New("not confirmed, so the broker was not contacted; answer y, or give --yes"))
		}
		return nil
	}
}

// provisionalTablePrinter returns a callback that gives the user early results. The study calls it
// after each run. It passes one provisional table to printNote, when the first block ends,
// unless the final table follows soon.
func provisionalTablePrinter(out report.Terminal, printNote func(string)) func(*result.Result, study.Progress) {
	var blockDone bool // kept between calls
	return func(r *result.Result, progress study.Progress) {
		if blockDone || progress.TimeLeft < study.LongStudy {
			return
		}
		blockDone = progress.DoneRuns%(len(r.Study.Configs)*len(r.Study.Disks)) == 0
		if !blockDone {
			return
		}
		tables, err := compare.Analyze(r, defaultBaseline)
		if err != nil {
			return // there is no valid run, and each failure has been reported
		}
		var text strings.Builder
		if err := out.Provisional(&text, tables); err != nil {
			return // the study can continue without this table
		}
		printNote(strings.TrimRight(text.String(), "\n"))
	}
}

// saveAndPrint writes the HTML report to the result directory, and the short answer to standard
// output. The answer is printed even if the report cannot be written. Text output ends with the
// report's path and a hint about loadgen explain.
func (m measurement) saveAndPrint(r *result.Result) (err error) {
	tables, err := compare.Analyze(r, defaultBaseline)
	if err != nil {
		return err
	}
	page := filepath.Join(r.Dirs[0], report.PageFile)
	flameGraphs, graphErr := report.SaveFlameGraphs(tables)
	pageErr := report.WriteHTML(page, tables)
	defer func() { err = errors.Join(err, graphErr) }()
	if m.Format == "json" {
		return errors.Join(pageErr, report.Export(m.stdout, "json", tables))
	}
	out := m.Terminal(m.stdout)
	out.Markdown = m.Format == "markdown"
	if err := errors.Join(pageErr, out.Text(m.stdout, tables)); err != nil || out.Markdown {
		return err
	}
	_, err = fmt.Fprintf(m.stdout, "\nreport: %s\n%s%s", page, m.profileHints(r, flameGraphs), m.explainHint(r))
	return err
}

// profileHints returns a line for each flame graph of a difference. For a single configuration, the
// lines have the commands that open its profiles.
func (m measurement) profileHints(r *result.Result, flameGraphs []string) (lines string) {
	for _, path := range flameGraphs {
		lines += "Flame graph: " + path + "\n"
	}
	if len(r.Study.Configs) > 1 {
		return lines
	}
	for _, kind := range m.profiling.Kinds {
		command := []string{"report", "profile", "--kind", string(kind), r.Dirs[0], "-http", ":0"}
		lines += "Flame graph: " + report.Quote(command) + "\n"
	}
	return lines
}

// explainHint returns the line that says how to explain a result. It is empty for a running broker,
// which can be traced only on its own machine, for temporary builds and for jobs.
func (m measurement) explainHint(r *result.Result) string {
	if scriptCommand() != "" || r.Study.OnlyJobs {
		return ""
	}
	for _, run := range r.Runs {
		if run.Store.Remote {
			return ""
		}
	}
	command := loadgenCommand("explain", r.Dirs[0])
	if m.Dir != "" {
		command = append(command, "--dir", m.Dir)
	}
	return "Why was it slow? As root: " + report.Quote(command) + "\n"
}

// runFailure returns an error if any run of r failed, or else if a store cannot run on this
// machine.
//
// A local store that ran out of memory or hung during a step has not failed: its run is valid, and
// has only missed the objective. A remote broker has failed with any status but OK, because the
// network may be the cause.
func runFailure(r *result.Result) error {
	var failed, unavailable []*result.Run
	for _, run := range r.Runs {
		brokerFailed := run.Store.Remote && run.Status != result.OK
		if run.Status == result.Unavailable {
			unavailable = append(unavailable, run)
		} else if !run.Valid() || brokerFailed {
			failed = append(failed, run)
		}
	}
	switch {
	case len(failed) > 0:
		first := failed[0]
		return codedError{exitFailed, fmt.Errorf("%d of %d runs failed; the first is %s in block %d: %s",
			len(failed), len(r.Runs), first.Config, first.Block, study.Outcome(first))}
	case len(unavailable) > 0:
		first := unavailable[0]
		return codedError{exitUnavailable, fmt.Errorf("%s was not measured: %s", first.Config, study.Outcome(first))}
	}
	return nil
}
