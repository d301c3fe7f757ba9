package report

import (
	"encoding/csv"
	"encoding/json"
	"fmt"
	"io"
	"strconv"
	"strings"

	"commitlab/bench/compare"
	"commitlab/bench/report/chart"
	"commitlab/bench/result"
)

// Export writes the tables of a study in one of these formats:
//
//	json      the study and its tables; for a single run also highest_rate and steps at the top level
//	csv       a line for each disk, configuration, step and metric
//	bench     the Go benchmark format, with one sample for each run, for benchstat
//	svg       the chart of the techniques if there are any, or else of p99 against offered load
//	markdown  the table of the techniques with its conditions; an error if there are none
func Export(w io.Writer, format string, tables []*compare.Table) error {
	switch format {
	case "json":
		return exportJSON(w, tables)
	case "csv":
		return exportCSV(w, tables)
	case "bench":
		return exportBench(w, tables)
	case "svg":
		return exportSVG(w, tables)
	case "markdown":
		return exportMarkdown(w, tables)
	}
	return fmt.Errorf("export: unknown format %q; use json, csv, bench, svg or markdown", format)
}

// singleRun is the answer of a study that has one run. If the run is not valid, HighestRate is null
// and there are no steps.
type singleRun struct {
	HighestRate *float64      `json:"highest_rate"`
	Bound       compare.Bound `json:"highest_rate_bound,omitempty"`
	Steps       []result.Step `json:"steps"`
}

func exportJSON(w io.Writer, tables []*compare.Table) error {
	var single *singleRun
	t := tables[0]
	if runs := t.Rows[0].Runs; len(tables) == 1 && len(t.Rows) == 1 && len(runs) <= 1 {
		single = &singleRun{Steps: []result.Step{}}
		if len(runs) == 1 {
			single = &singleRun{&runs[0].Highest.Value, runs[0].Highest.Bound, runs[0].Run.Steps}
		}
	}
	e := json.NewEncoder(w)
	e.SetIndent("", "  ")
	return e.Encode(struct {
		*singleRun
		Dirs   []string         `json:"dirs"`
		Study  result.Study     `json:"study"`
		Tables []*compare.Table `json:"tables"`
	}{single, t.Dirs, t.Study, tables})
}

func exportCSV(w io.Writer, tables []*compare.Table) error {
	records := [][]string{{
		"config", "disk", "highest_rate", "highest_rate_bound", "step", "offered", "achieved", "catch_up_offered", "catch_up_achieved", "runs", "runs_met",
		"metric", "count", "p50_ns", "p99_ns", "p999_ns", "max_ns",
	}}
	for _, t := range tables {
		for _, row := range t.Rows {
			records = append(records, csvRecords(t.Disk, row)...)
		}
	}
	return csv.NewWriter(w).WriteAll(records)
}

func csvRecords(d result.Disk, row compare.Row) (records [][]string) {
	add := func(step []string, latencies map[result.Metric]compare.Latency) {
		for _, m := range result.Metrics {
			l := latencies[m]
			if l.Count == 0 {
				continue
			}
			record := append([]string{row.Config, d.String(), number(row.Highest.Value), string(row.Highest.Bound)}, step...)
			record = append(record, string(m))
			for _, n := range []int64{l.Count, int64(l.P50), int64(l.P99), int64(l.P999), int64(l.Max)} {
				record = append(record, strconv.FormatInt(n, 10))
			}
			records = append(records, record)
		}
	}
	for i, s := range row.Steps {
		add([]string{strconv.Itoa(i + 1), number(s.Offered), number(s.Achieved), number(s.CatchUpOffered), number(s.CatchUpAchieved), strconv.Itoa(s.Reached), strconv.Itoa(s.Met)}, s.Latency)
	}
	add([]string{"pooled", "", "", "", "", "", ""}, row.Pooled)
	return records
}

// number formats a rate for programs, with at most one decimal.
func number(v float64) string { return strings.TrimSuffix(strconv.FormatFloat(v, 'f', 1, 64), ".0") }

// exportBench writes lines such as these, which benchstat -col /config compares:
//
//	disk: gp3
//	BenchmarkHighestRate/config=tuned 1 81234.5 msgs/s
//	BenchmarkStep/config=tuned/step=1/offered=5000 1 4999.3 msgs/s 913407 append-p99-ns/op …
//
// The format cannot express a bound, so a comment precedes a highest rate that is one.
func exportBench(w io.Writer, tables []*compare.Table) error {
	var b strings.Builder
	s := tables[0].Study
	fmt.Fprintf(&b, "goos: %s\ngoarch: %s\ncpu: %s\nworkload: %s\nUnit msgs/s better=higher\n", s.Machine.OS, s.Machine.Arch, s.Machine.CPUModel, oneLine(s.Workload.Name))
	for _, t := range tables {
		fmt.Fprintf(&b, "disk: %s\n", oneLine(t.Disk.String()))
		for _, row := range t.Rows {
			writeBenchmarks(&b, t.Axis, row)
		}
	}
	_, err := io.WriteString(w, b.String())
	return err
}

func writeBenchmarks(b *strings.Builder, axis compare.Axis, row compare.Row) {
	config, unit := strings.NewReplacer(" ", "_", "/", "_").Replace(oneLine(row.Config)), "msgs/s"
	if axis == compare.CatchUpAxis {
		unit = "B/s"
	}
	for _, r := range row.Runs {
		if r.Highest.Bound != compare.Exact {
			fmt.Fprintf(b, "# the next rate is a bound (%s)\n", r.Highest.Bound)
		}
		fmt.Fprintf(b, "BenchmarkHighestRate/config=%s 1 %s %s\n", config, number(r.Highest.Value), unit)
		for i, s := range r.Run.Steps {
			fmt.Fprintf(b, "BenchmarkStep/config=%s/step=%d/offered=%s 1 %s msgs/s", config, i+1, number(axis.Of(s.Load)), number(s.Achieved))
			for _, metric := range headline {
				if l := s.Latency[metric]; l.Count > 0 {
					fmt.Fprintf(b, " %d %s-p99-ns/op", l.P99, metricName(metric))
				}
			}
			b.WriteByte('\n')
		}
	}
}

func exportSVG(w io.Writer, tables []*compare.Table) error {
	conditions := fmt.Sprintf("Workload %s; %s. ", tables[0].Study.Workload.Name, method(tables))
	if hasEffects(tables) {
		_, err := io.WriteString(w, chart.Standalone(effectsTitle, conditions+effectsCaption, effectsFigure(tables)))
		return err
	}
	var figures []chart.Figure
	for _, t := range tables {
		figures = append(figures, loadFigure(t))
	}
	_, err := io.WriteString(w, chart.Standalone(question(tables[0]), conditions+loadCaption, figures...))
	return err
}

const loadCaption = "Bands span the runs; hollow points have too few runs or values."

// loadFigure returns the main chart of a disk, with the highest rates in its legend.
func loadFigure(t *compare.Table) (f chart.Figure) {
	for _, plot := range loadPlots(t) {
		f.Panels = append(f.Panels, plot)
	}
	for _, row := range t.Rows {
		answer := "no valid run"
		if len(row.Runs) > 0 {
			answer = highestRate(t.Axis, row.Highest)
		}
		f.Legend = append(f.Legend, onDisk(row.Config, t)+": "+answer)
	}
	return f
}
