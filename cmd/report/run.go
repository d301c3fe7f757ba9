package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"path/filepath"

	"commitlab/bench/compare"
	"commitlab/bench/report"
	"commitlab/bench/result"
	"commitlab/cmd/internal/commandline"
)

// commandLine declares the commands and flags for kong.
type commandLine struct {
	commandline.Flags

	Show    showCommand    `cmd:"" default:"withargs" help:"Print the short answer of a study (the default)."`
	Export  exportCommand  `cmd:"" help:"Export the results in a format for other programs."`
	Compare compareCommand `cmd:"" help:"Compare the latencies of results, or the latency files of other tools."`
	Profile profileCommand `cmd:"" passthrough:"" help:"Show a profile, or the difference between two, with pprof."`
}

// usageError indicates an invalid command line.
type usageError struct{ error }

func (e usageError) Unwrap() error { return e.error }

// exitCode returns the process exit code for an error from a subcommand.
func exitCode(err error) int {
	switch {
	case err == nil:
		return 0
	case errors.Is(err, compare.ErrWorse):
		return commandline.ExitWorse
	case errors.As(err, new(usageError)):
		return 2
	}
	return 1
}

// run parses args, executes the selected command and writes its output to stdout.
func run(args []string, stdout, stderr io.Writer) error {
	parsed, err := commandline.Program{
		Name:        "report",
		Description: "Display and compare the benchmark results that loadgen has written.",
		Commands:    &commandLine{},
		Stdout:      stdout,
		Stderr:      stderr,
	}.Parse(args)
	if err != nil {
		return usageError{err}
	}
	if parsed == nil { // the help or the version was printed
		return nil
	}
	parsed.BindTo(stdout, (*io.Writer)(nil)) // kong passes stdout to the Run methods
	return parsed.Run()
}

// input selects the results to display.
type input struct {
	Results  []string `arg:"" name:"result" help:"The directory of a study or of one of its runs, or those of its shards."`
	Baseline string   `placeholder:"NAME" help:"Compare the other configurations with this one. The default is the first."`
}

// read reads the results. A single path may also name a configuration or a run within a result.
func (in input) read() (*result.Result, error) {
	if len(in.Results) == 1 {
		return result.ReadPart(in.Results[0])
	}
	return result.Read(in.Results...)
}

func (in input) tables() ([]*compare.Table, error) {
	r, err := in.read()
	if err != nil {
		return nil, err
	}
	return in.analyze(r)
}

// analyze compares the configurations of r with the baseline. Any error but compare.ErrNothing is
// due to an invalid --baseline, and becomes a usage error.
func (in input) analyze(r *result.Result) ([]*compare.Table, error) {
	tables, err := compare.Analyze(r, in.Baseline)
	if err != nil && !errors.Is(err, compare.ErrNothing) {
		err = usageError{fmt.Errorf("--baseline: %w", err)}
	}
	return tables, err
}

type showCommand struct {
	input
	commandline.AnswerFlags
	outputFlags
	Format string `default:"text" enum:"text,markdown" help:"Output format: text or markdown."`
}

// Run prints the short answer, followed by the runs that did not finish. A result with only such
// runs is not an error. Run also saves the files that the flags ask for.
func (c *showCommand) Run(stdout io.Writer) error {
	if err := c.checkFormat(c.Format); err != nil {
		return err
	}
	r, err := c.read()
	if err != nil {
		return err
	}
	out := c.Terminal(stdout)
	out.Markdown = c.Format == "markdown"
	partialRuns := r.PartialRuns()
	tables, err := c.analyze(r)
	switch {
	case errors.Is(err, compare.ErrNothing) && len(partialRuns) > 0: // only unfinished runs to show
	case err != nil:
		return err
	case c.Histogram:
		if err := out.Histograms(stdout, compare.Comparisons(tables)); err != nil {
			return err
		}
	default:
		if err := out.Text(stdout, tables); err != nil {
			return err
		}
	}
	if len(tables) > 0 && len(partialRuns) > 0 {
		fmt.Fprintln(stdout)
	}
	if err := out.Partial(stdout, partialRuns); err != nil {
		return err
	}
	return c.save(stdout, c.Format,
		func(path string) error {
			var graphErr error
			if c.Baseline != "" && len(tables) > 0 { // the study has saved only those against its own baseline
				_, graphErr = report.SaveFlameGraphs(tables)
			}
			return errors.Join(report.WriteHTML(path, tables, partialRuns...), graphErr)
		},
		func(dir string) ([]string, error) { return report.SaveCharts(dir, tables, partialRuns...) })
}

type exportCommand struct {
	input
	Format string `required:"" enum:"csv,json,bench,svg,hgrm" help:"Output format: csv, json, bench (for benchstat), svg (the percentile plots) or hgrm (files for HdrHistogram's plotter, in ms)."`
	Out    string `placeholder:"DIR" help:"Directory for the files of the format hgrm. Default: hgrm in the result."`
}

// Run prints the export, or the paths of its files.
func (c *exportCommand) Run(stdout io.Writer) error {
	if c.Out != "" && c.Format != "hgrm" {
		return usageError{fmt.Errorf("--out applies only to the format hgrm; %s is written to standard output. "+
			"To save each chart, use report RESULT --svg DIR", c.Format)}
	}
	tables, err := c.tables()
	if _, _, inResult := result.Locate(c.Results[0]); err != nil && !inResult {
		err = fmt.Errorf("%w. To export logs, use report compare with --svg DIR, --format markdown or --format json", err)
	}
	if err != nil {
		return err
	}
	if c.Format != "hgrm" {
		return report.Export(stdout, c.Format, tables)
	}
	// The files that were written are listed even after an error.
	paths, err := report.WritePercentileTables(cmp.Or(c.Out, filepath.Join(c.Results[0], "hgrm")), tables)
	for _, path := range paths {
		fmt.Fprintln(stdout, path)
	}
	return err
}
