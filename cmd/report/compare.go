package main

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/alecthomas/kong"

	"commitlab/bench/compare"
	"commitlab/bench/report"
	"commitlab/cmd/internal/commandline"
)

type compareCommand struct {
	commandline.AnswerFlags
	commandline.GateFlags
	outputFlags
	Format string `default:"text" enum:"text,markdown,json" help:"Output format: text, markdown or json."`

	Paths []string      `arg:"" name:"path" help:"What to compare, baseline first: results, directories of configurations within results, HdrHistogram logs, text files with one latency per line, or directories with one such file for each run."`
	Unit  []string      `placeholder:"UNIT" help:"Unit of the values in the logs of other tools, or one for each path: ns, us, ms or s. Without it, the report warns that it assumes ns."`
	Tag   []string      `placeholder:"TAG" help:"Compare only this tag of the logs, or one tag for each path. Lines without a tag are called untagged."`
	From  time.Duration `placeholder:"DURATION" help:"Skip this much at the start of each log, such as a warm-up of 30s."`
	To    time.Duration `placeholder:"DURATION" help:"Stop at this time after the start of each log."`
}

var logUnits = map[string]time.Duration{
	"ns": time.Nanosecond,
	"us": time.Microsecond,
	"µs": time.Microsecond,
	"ms": time.Millisecond,
	"s":  time.Second,
}

// Run prints the comparison. With --fail-if-worse, it returns an error for a regression.
func (c *compareCommand) Run(stdout io.Writer, parsed *kong.Context) error {
	units, unitErr := c.valuePerPath("--unit", c.Unit)
	tags, tagErr := c.valuePerPath("--tag", c.Tag)
	if err := errors.Join(unitErr, tagErr); err != nil {
		return usageError{err}
	}
	if err := c.checkFormat(c.Format); err != nil {
		return err
	}
	emptyRange := c.To != 0 && c.To <= c.From // without --to, c.To is 0
	if c.From < 0 || emptyRange {
		return usageError{fmt.Errorf("got --from %v and --to %v, want 0 ≤ from < to", c.From, c.To)}
	}
	var sources []compare.Source
	for i, path := range c.Paths {
		unit, known := logUnits[units[i]] // without --unit, the name is "" and the unit is 0
		if !known && units[i] != "" {
			return usageError{fmt.Errorf("--unit: got %q, want ns, us, ms or s", units[i])}
		}
		sources = append(sources, compare.Source{Path: path, Unit: unit, Tag: tags[i], From: c.From, To: c.To})
	}
	comparison, err := compare.Compare(sources...)
	if err != nil {
		return err
	}
	if err := c.printAndSave(stdout, comparison); err != nil {
		return err
	}
	if c.FailIfWorse == nil {
		return nil
	}
	return c.FailIfWorse.ReportOutcome(parsed.Stderr, c.FailIfWorse.CheckSources(comparison))
}

// printAndSave prints the comparison, and saves the files that the flags ask for.
func (c *compareCommand) printAndSave(stdout io.Writer, comparison *compare.Sources) error {
	out := c.Terminal(stdout)
	out.Markdown = c.Format == "markdown"
	write := out.SourcesText
	if c.Format == "json" {
		write = report.SourcesJSON
	} else if c.Histogram {
		write = out.SourcesHistograms
	}
	if err := write(stdout, comparison); err != nil {
		return err
	}
	return c.save(stdout, c.Format,
		func(path string) error { return report.WriteSourcesHTML(path, comparison) },
		func(dir string) ([]string, error) { return report.SaveSourcesCharts(dir, comparison) })
}

// valuePerPath returns the value of a flag for each path. Without the flag, all values are empty. A
// single value applies to all paths.
func (c *compareCommand) valuePerPath(flag string, values []string) ([]string, error) {
	switch len(values) {
	case 0:
		return make([]string, len(c.Paths)), nil
	case 1:
		return slices.Repeat(values, len(c.Paths)), nil
	case len(c.Paths):
		return values, nil
	}
	return nil, fmt.Errorf("%s: got %d values, want one, or one for each of the %d paths",
		flag, len(values), len(c.Paths))
}
