package main

import (
	"fmt"
	"io"
)

// outputFlags say what the commands show and compare print in place of the table, and what they save.
type outputFlags struct {
	Histogram bool   `help:"Print the histogram of each latency in place of the table."`
	HTML      string `name:"html" placeholder:"FILE" help:"Also write the HTML report, with its charts, to this file."`
	SVG       string `name:"svg" placeholder:"DIR" help:"Also save each chart as an SVG file in this directory."`
}

// checkFormat returns a usage error if the flags contradict the output format.
func (f outputFlags) checkFormat(format string) error {
	if f.Histogram && format != "text" {
		return usageError{fmt.Errorf("--histogram is text, so it cannot be combined with --format %s", format)}
	}
	return nil
}

// save writes the page and the charts if the flags ask for them. It prints where they are only in the
// format text, because the other formats are meant to be passed on as they are.
func (f outputFlags) save(stdout io.Writer, format string,
	writePage func(path string) error, saveCharts func(dir string) ([]string, error),
) error {
	saved := ""
	if f.HTML != "" {
		if err := writePage(f.HTML); err != nil {
			return err
		}
		saved += "report: " + f.HTML + "\n"
	}
	if f.SVG != "" {
		paths, err := saveCharts(f.SVG)
		if err != nil {
			return err
		}
		for _, path := range paths {
			saved += "chart: " + path + "\n"
		}
	}
	if saved == "" || format != "text" {
		return nil
	}
	_, err := io.WriteString(stdout, "\n"+saved)
	return err
}
