package main

import (
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"

	"commitlab/bench/report"
	"commitlab/bench/result"
)

// print writes the result of one run to w in the format selected by --format.
func (c *runCommand) print(w io.Writer, dir string) error {
	if c.Format == "json" {
		return printJSON(w, dir)
	}
	r, err := report.Load(dir)
	if err != nil {
		return err
	}
	if c.Format == "md" {
		if err := printMarkdown(w, dir, c.Unit); err != nil {
			return err
		}
		return r.PhasesMarkdown(w)
	}
	if c.Format == "text" {
		if r.Groups[0].IsBroker() {
			err = r.Phases(w)
		} else {
			err = r.Text(w, false)
		}
		if err != nil {
			return err
		}
		_, err := fmt.Fprintf(w, "\nresult: %s\n", dir)
		return err
	}
	return r.Export(w, report.Format(c.Format), report.ExportOptions{Unit: report.Unit(c.Unit)})
}

func summary(dir string) (result.Summary, error) {
	run, err := result.OpenRun(dir)
	if err != nil {
		return result.Summary{}, err
	}
	return run.Summary()
}

func printJSON(w io.Writer, dir string) error {
	s, err := summary(dir)
	if err != nil {
		return err
	}
	return encode(w, s)
}

// printMarkdown writes a Markdown table with one row for each operation and latency type.
func printMarkdown(w io.Writer, dir, unit string) error {
	s, err := summary(dir)
	if err != nil {
		return err
	}
	fmt.Fprintf(w, "**%s, %s**: status %s, offered %s/s, achieved %s/s\n\n", s.Scenario, s.Config, s.Status, rate(s.OfferedPerSecond), rate(s.AchievedPerSecond))
	fmt.Fprintf(w, "| %s | count |", unit)
	rule := "|---|--:|"
	var columns []string
	for _, p := range result.Percentiles {
		columns = append(columns, p.Name)
	}
	columns = append(columns, "max")
	for _, name := range columns {
		fmt.Fprintf(w, " %s |", name)
		rule += "--:|"
	}
	fmt.Fprintf(w, "\n%s\n", rule)
	row := func(name string, f result.LatencyStats) {
		fmt.Fprintf(w, "| %s | %d |", name, f.Count)
		for _, column := range columns {
			fmt.Fprintf(w, " %s |", latency(f.Value(column), unit))
		}
		fmt.Fprintln(w)
	}
	for _, op := range slices.Sorted(maps.Keys(s.Ops)) {
		for _, kind := range result.Kinds {
			if stats := s.Ops[op].Of(kind); stats.Count > 0 || op == s.Primary {
				row(result.Tag(op, kind), stats)
			}
		}
	}
	row(result.HiccupTag, s.Hiccup)
	for _, warning := range s.Warnings {
		fmt.Fprintf(w, "\n**Warning**: %s\n", warning)
	}
	return nil
}

func rate(v *float64) string {
	if v == nil {
		return "–"
	}
	return strconv.FormatFloat(*v, 'f', 0, 64)
}

// latency formats a duration in nanoseconds in the given unit, without losing precision.
func latency(ns *int64, unit string) string {
	if ns == nil {
		return "–"
	}
	switch unit {
	case "ms":
		return strconv.FormatFloat(float64(*ns)/1e6, 'f', 6, 64)
	case "us":
		return strconv.FormatFloat(float64(*ns)/1e3, 'f', 3, 64)
	default:
		return strconv.FormatInt(*ns, 10)
	}
}

// encode writes v as indented JSON.
func encode(out io.Writer, v any) error {
	e := json.NewEncoder(out)
	e.SetIndent("", "  ")
	return e.Encode(v)
}
