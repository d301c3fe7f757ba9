package main

import (
	"errors"
	"fmt"
	"io"

	"commitlab/bench/commandline"
	"commitlab/bench/compare"
	"commitlab/bench/report"
)

// commandLine is what kong parses. Text is the command when none is named.
type commandLine struct {
	commandline.Flags

	Text    textCommand    `cmd:"" default:"withargs" help:"Print the comparison as text (the default)."`
	HTML    htmlCommand    `cmd:"" name:"html" help:"Write one self-contained page."`
	Export  exportCommand  `cmd:"" help:"Print the figures for other programs."`
	Compare compareCommand `cmd:"" help:"Compare two results that were not run together (unpaired)."`
	Gate    gateCommand    `cmd:"" help:"Decide whether a change costs more than a budget; the exit code is the outcome."`
	Trend   trendCommand   `cmd:"" help:"Show where the figures of a study that was run again and again changed."`
	Archive archiveCommand `cmd:"" help:"Write a copy that is small enough to be committed."`
	Profile profileCommand `cmd:"" passthrough:"" help:"Show where a profiled run spends, or where two differ, with pprof."`
}

type textCommand struct {
	Results []string `arg:"" name:"result" predictor:"dir" help:"Directories of studies or runs."`
	Runs    bool     `help:"List each run by itself too."`
}

type htmlCommand struct {
	Results []string `arg:"" name:"result" predictor:"dir" help:"Directories of studies or runs."`
	Output  string   `short:"o" required:"" placeholder:"FILE" help:"Where the page goes; - is stdout."`
}

type exportCommand struct {
	Results []string `arg:"" name:"result" predictor:"dir" help:"Directories of studies or runs."`
	Format  string   `required:"" enum:"hgrm,csv,json,bench" help:"hgrm (HdrHistogram), csv, json or bench (benchstat)."`
	Unit    string   `default:"us" enum:"ns,us,ms" help:"Unit of latencies in hgrm and csv: ns, us or ms."`
	Config  string   `placeholder:"NAME" help:"Only this configuration."`
	Tag     string   `placeholder:"OP.KIND" help:"Only this distribution, for example append.service."`
}

type compareCommand struct {
	A    string `arg:"" predictor:"dir" help:"Directory of a study or run: the base."`
	B    string `arg:"" predictor:"dir" help:"Directory of a study or run: what is compared with it."`
	Runs bool   `help:"List each run by itself too."`
}

type archiveCommand struct {
	Study string `arg:"" predictor:"dir" help:"Directory of a study."`
	Dir   string `arg:"" help:"Where the copy goes; it must not exist."`
}

type gateCommand struct {
	Results []string `arg:"" name:"result" predictor:"dir" help:"Directories of two studies, the base first (unpaired), or of one that ran both, also in shards."`
	Budget  []string `required:"" sep:"none" placeholder:"METRIC<=+N%" help:"How much worse a metric may be: append.own.p99<=+5% or append.rate>=-5%. May be repeated."`
	Format  string   `default:"text" enum:"text,json,markdown" help:"text, json or markdown."`
}

type trendCommand struct {
	Results []string `arg:"" name:"result" predictor:"dir" help:"Directories of studies, in any order."`
	Metric  []string `placeholder:"METRIC" help:"What to follow, such as append.own.p50; without it, the primary metrics of the studies. May be repeated."`
	Format  string   `default:"text" enum:"text,html,json,markdown" help:"text, html, json or markdown."`
}

// usageError is a wrong command line.
type usageError struct{ error }

func (e usageError) Unwrap() error { return e.error }

// outcomeError is the outcome of a gate that does not pass.
type outcomeError struct {
	outcome compare.Outcome
	error
}

func (e outcomeError) Error() string { return string(e.outcome) + ": " + e.error.Error() }

// exitCode is the code of what run returned.
func exitCode(err error) int {
	var gate outcomeError
	switch {
	case err == nil:
		return 0
	case errors.As(err, new(usageError)):
		return 2
	case errors.As(err, &gate):
		return map[compare.Outcome]int{compare.GateRegression: 1, compare.GateInconclusive: 3, compare.GateNotComparable: 4}[gate.outcome]
	}
	return 1
}

// run is the whole program: it parses args, writes the report to stdout and
// returns what went wrong.
func run(args []string, stdout, stderr io.Writer) error {
	parsed, err := commandline.Program{
		Name: "report", Description: "Show results that loadgen left behind.", Commands: &commandLine{}, Stdout: stdout, Stderr: stderr,
	}.Parse(args)
	if err != nil {
		return usageError{err}
	}
	if parsed == nil {
		return nil
	}
	parsed.BindTo(stdout, (*io.Writer)(nil))
	return parsed.Run()
}

// Run prints the comparison.
func (c *textCommand) Run(stdout io.Writer) error {
	r, err := report.Load(c.Results...)
	if err != nil {
		return err
	}
	return errors.Join(r.Text(stdout, c.Runs), corruptionError(r))
}

// Run prints the comparison of two results.
func (c *compareCommand) Run(stdout io.Writer) error {
	a, err := compare.LoadUnpaired(c.A, c.B)
	if err != nil {
		return err
	}
	r := report.New(a)
	return errors.Join(r.Text(stdout, c.Runs), corruptionError(r))
}

// Run prints the outcome of each budget, and returns that of all as an error unless they
// are kept.
func (c *gateCommand) Run(stdout io.Writer) error {
	g, err := compare.NewGate(c.Budget, c.Results...)
	switch {
	case errors.Is(err, compare.ErrBudget):
		return usageError{err}
	case err != nil:
		return outcomeError{compare.GateNotComparable, err}
	}
	write := map[string]func(io.Writer, *compare.Gate) error{
		"text": report.GateText, "json": report.GateJSON, "markdown": report.GateMarkdown,
	}[c.Format]
	if err := write(stdout, g); err != nil || g.Outcome == compare.GatePass {
		return err
	}
	return outcomeError{g.Outcome, errors.New("the gate does not pass")}
}

// Run prints the trend.
func (c *trendCommand) Run(stdout io.Writer) error {
	t, err := compare.NewTrend(c.Metric, c.Results...)
	if err != nil {
		return err
	}
	write := map[string]func(io.Writer, *compare.Trend) error{
		"text": report.TrendText, "html": report.TrendHTML, "json": report.TrendJSON, "markdown": report.TrendMarkdown,
	}[c.Format]
	return write(stdout, t)
}

// Run writes the copy.
func (c *archiveCommand) Run() error {
	dir, err := compare.Open(c.Study)
	if err != nil {
		return err
	}
	return dir.Archive(c.Dir)
}

// Run prints the export.
func (c *exportCommand) Run(stdout io.Writer) error {
	r, err := report.Load(c.Results...)
	if err != nil {
		return err
	}
	o := report.ExportOptions{Unit: report.Unit(c.Unit), Config: c.Config, Tag: c.Tag}
	return errors.Join(r.Export(stdout, report.Format(c.Format), o), corruptionError(r), r.CheckValid(o))
}

// Run writes the page.
func (c *htmlCommand) Run(stdout io.Writer) error {
	r, err := report.Load(c.Results...)
	if err != nil {
		return err
	}
	if c.Output == "-" {
		return errors.Join(r.HTML(stdout), corruptionError(r))
	}
	return errors.Join(r.WriteHTML(c.Output), corruptionError(r))
}

// damage is the error of a report that was written without some of its runs.
func corruptionError(r *report.Report) error {
	if r.Corruption == nil {
		return nil
	}
	return fmt.Errorf("damaged runs are in no figure that is compared: %w", r.Corruption)
}
