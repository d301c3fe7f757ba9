package report

import (
	"cmp"
	"encoding/csv"
	"encoding/json"
	"fmt"
	"io"
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"

	"commitlab/bench/compare"
	"commitlab/bench/report/chart"
	"commitlab/bench/result"
)

// Export writes the tables of a study in one of these formats:
//
//	json      the latencies, the winners, the study and its tables; for a single run also its steps, and its
//	          highest_rate if it searched for one
//	csv       a line for each disk, configuration, step and metric
//	bench     the Go benchmark format, with one sample for each run, for benchstat
//	svg       the curves of a sweep; or else the percentile plots, and p99 against the load of a search
//
// If the result has no data for the format, Export writes nothing and returns an error.
func Export(w io.Writer, format string, tables []*compare.Table) error {
	if tables[0].OnlyJobs() && format != "json" {
		return fmt.Errorf("export: the result has only jobs, which the format %s leaves out; use json", format)
	}
	switch format {
	case "json":
		return exportJSON(w, tables)
	case "csv":
		return exportCSV(w, tables)
	case "bench":
		return exportBench(w, tables)
	case "svg":
		return exportSVG(w, tables)
	}
	return fmt.Errorf("export: unknown format %q; use json, csv, bench or svg", format)
}

// singleRun is the answer of a study that has one run. If the run is not valid, it has no steps.
type singleRun struct {
	HighestRate *float64      `json:"highest_rate,omitempty"`
	Bound       compare.Bound `json:"highest_rate_bound,omitempty"`
	Steps       []result.Step `json:"steps"`
}

// jsonLatency is one cell of a comparison. A number that is not known is omitted.
type jsonLatency struct {
	Subject    string          `json:"subject,omitempty"`
	Metric     result.Metric   `json:"metric,omitempty"`
	Percentile float64         `json:"percentile"`
	Part       string          `json:"part,omitempty"`
	Over       time.Duration   `json:"over_ns,omitempty"` // where the part begins
	Config     string          `json:"config"`
	Disk       string          `json:"disk,omitempty"`
	Varied     *result.Value   `json:"varied,omitempty"`
	Offered    float64         `json:"offered"`
	Count      *int64          `json:"count"` // in all runs together; null if the files do not have it
	Value      *time.Duration  `json:"value_ns,omitempty"`
	Rate       float64         `json:"bytes_per_second,omitempty"` // replaces Value in the row of the catch-up rate
	Share      *float64        `json:"share,omitempty"`            // replaces Value in the row of a part's share
	Lateness   time.Duration   `json:"lateness_ns,omitempty"`
	Baseline   string          `json:"baseline,omitempty"`
	Ratio      float64         `json:"ratio,omitempty"`
	Low        float64         `json:"low,omitempty"`
	High       float64         `json:"high,omitempty"`
	Verdict    compare.Verdict `json:"verdict,omitempty"`

	Unsupported bool `json:"unsupported,omitempty"`
}

// jsonLatencies flattens a comparison into one entry for each statistic and configuration. An entry
// includes its ratio to the baseline, unless that is unknown or only a bound.
func jsonLatencies(c *compare.Comparison) (latencies []jsonLatency) {
	for _, row := range c.Rows {
		for i, cell := range row.Cells {
			entry := jsonLatency{
				Subject:     c.Subject,
				Metric:      row.Metric,
				Percentile:  row.Percentile,
				Part:        row.Name,
				Over:        row.Over,
				Config:      c.Sides[i].Name,
				Disk:        c.Disk.Unvaried().Label(),
				Offered:     c.Load.Offered,
				Lateness:    cell.Lateness,
				Verdict:     cell.Verdict,
				Unsupported: cell.Unsupported,
			}
			if row.IsPart() { // a program that selects a metric's p50 must find only that of all operations
				entry.Percentile = 0
			}
			if v := c.Disk.Varied; v != nil {
				entry.Varied = &v.Value
			}
			if c.OfDisks {
				entry.Config, entry.Disk = c.Subject, c.Sides[i].Name
			}
			if !c.Sides[i].CountUnknown {
				entry.Count = &cell.Count
			}
			switch {
			case cell.Count == 0:
			case row.Metric == compare.CatchUp:
				entry.Rate = compare.CatchUpRate(float64(cell.Value))
			case row.Share:
				entry.Share = new(cell.Share())
			default:
				entry.Value = &cell.Value
			}
			if r := cell.Ratio; r != nil && r.Bound == compare.Exact && !r.OfZero {
				entry.Baseline = c.Sides[0].Name
				entry.Ratio = r.Value
				entry.Low = r.Low
				if !math.IsInf(r.High, 1) { // JSON has no infinity, so an open end is omitted
					entry.High = r.High
				}
			}
			latencies = append(latencies, entry)
		}
	}
	return latencies
}

// newSingleRun returns the steps of a study's only run, and its highest rate if it searched for
// one. It returns nil if the study has several disks, configurations or valid runs.
func newSingleRun(tables []*compare.Table) *singleRun {
	t := tables[0]
	if len(tables) > 1 || len(t.Rows) != 1 || len(t.Rows[0].Runs) > 1 {
		return nil
	}
	runs := t.Rows[0].Runs
	if len(runs) == 0 { // the run is not valid
		return &singleRun{Steps: []result.Step{}} // encodes as [] rather than null
	}
	run := runs[0]
	single := &singleRun{Steps: run.Run.Steps}
	if t.HasRateSearch() {
		single.HighestRate = &run.HighestRate.Value
		single.Bound = run.HighestRate.Bound
	}
	return single
}

// jsonStudy is the whole export. Its lists are never null.
type jsonStudy struct {
	Latencies   []jsonLatency      `json:"latencies"`
	ByRate      []jsonLatency      `json:"latencies_by_rate,omitempty"` // at each of several fixed rates
	Winners     []jsonWinner       `json:"winners"`
	NotInEffect []result.Shortfall `json:"not_in_effect"`
	Notes       []string           `json:"notes"`
	*singleRun
	Dirs   []string         `json:"dirs"`
	Study  result.Study     `json:"study"`
	Tables []*compare.Table `json:"tables"`
}

// exportJSON writes a study with the latencies and notes of all its tables. The lists start empty
// rather than nil, so that they never encode as null.
func exportJSON(w io.Writer, tables []*compare.Table) error {
	s := jsonStudy{
		Latencies:   []jsonLatency{},
		Winners:     []jsonWinner{},
		NotInEffect: notInEffect(tables),
		Notes:       []string{},
		singleRun:   newSingleRun(tables),
		Dirs:        tables[0].Dirs,
		Study:       tables[0].Plan,
		Tables:      tables,
	}
	for _, c := range compare.Comparisons(tables) {
		s.Latencies = append(s.Latencies, jsonLatencies(c)...)
		s.Notes = append(s.Notes, latencyNotes(c)...)
	}
	for _, t := range tables {
		for _, c := range t.AllComparisons() {
			s.Winners = append(s.Winners, jsonWinners(c)...)
		}
	}
	addVariedSettings(s.Study, s.Latencies)
	for _, w := range s.Winners {
		addVariedSettings(s.Study, w.Leads)
		addVariedSettings(s.Study, w.Price)
	}
	for _, t := range tables {
		for _, c := range t.ByStep {
			s.ByRate = append(s.ByRate, jsonLatencies(c)...)
		}
	}
	s.Notes = append(s.Notes, warnings(tables)...)
	return writeJSON(w, s)
}

func addVariedSettings(s result.Study, latencies []jsonLatency) {
	for i, l := range latencies {
		latencies[i].Varied = cmp.Or(l.Varied, variedSetting(s, l.Config))
	}
}

// variedSetting returns the value of a configuration on the curve of a setting, or nil.
func variedSetting(s result.Study, config string) *result.Value {
	if i := s.ConfigIndex(config); i >= 0 && s.Configs[i].Variant != nil {
		return &s.Configs[i].Variant.Value
	}
	return nil
}

func writeJSON(w io.Writer, v any) error {
	e := json.NewEncoder(w)
	e.SetIndent("", "  ")
	return e.Encode(v)
}

func exportCSV(w io.Writer, tables []*compare.Table) error {
	records := [][]string{{
		"config", "disk", "highest_rate", "highest_rate_bound", "step",
		"offered", "achieved", "catch_up_offered", "catch_up_achieved",
		"runs", "runs_met",
		"metric", "count", "p50_ns", "p99_ns", "p999_ns", "max_ns",
		"varied", "value",
	}}
	for _, t := range tables {
		for _, row := range t.Rows {
			records = append(records, csvRecords(t, row)...)
		}
	}
	if len(records) == 1 {
		return errNoHistograms
	}
	return csv.NewWriter(w).WriteAll(records)
}

// csvRecords returns a record for each step and metric in which a configuration has values.
func csvRecords(t *compare.Table, row compare.Row) (records [][]string) {
	d, varied := t.Disk.Unvaried(), []string{"", ""}
	v := variedSetting(t.Study, row.Config)
	if t.Disk.Varied != nil {
		v = &t.Disk.Varied.Value
	}
	if v != nil {
		varied = []string{spreadsheetText(v.Field), strconv.FormatFloat(v.Number, 'f', -1, 64)}
	}
	highest := ""
	if row.HighestRate.Bound != "" { // Bound is empty if no highest rate was measured
		highest = plainNumber(row.HighestRate.Value)
	}
	for i, s := range row.Steps {
		for _, m := range result.Metrics {
			l := s.Latency[m]
			if l.Count == 0 {
				continue
			}
			record := []string{
				spreadsheetText(row.Config), spreadsheetText(d.Label()), highest, string(row.HighestRate.Bound), strconv.Itoa(i + 1),
				plainNumber(s.Offered), plainNumber(s.Achieved),
				plainNumber(s.CatchUpOffered), plainNumber(s.CatchUpAchieved),
				strconv.Itoa(s.RunsReached), strconv.Itoa(s.RunsMet),
				string(m),
			}
			for _, n := range []int64{l.Count, int64(l.P50), int64(l.P99), int64(l.P999), int64(l.Max)} {
				record = append(record, strconv.FormatInt(n, 10))
			}
			records = append(records, append(record, varied...))
		}
	}
	return records
}

// formulaStart matches what a spreadsheet would run as a formula. In some languages, it splits a line
// at semicolons.
var formulaStart = regexp.MustCompile(`(^|;)( *"*[-+=@])`)

// spreadsheetText returns a name with an apostrophe before any formula, which makes it text.
func spreadsheetText(name string) string {
	return formulaStart.ReplaceAllString(oneLine(name), "$1'$2")
}

// plainNumber formats a rate for programs, with at most one decimal.
func plainNumber(v float64) string {
	return strings.TrimSuffix(strconv.FormatFloat(v, 'f', 1, 64), ".0")
}

// exportBench writes lines such as these, which benchstat -col /config compares:
//
//	disk: gp3
//	BenchmarkHighestRate/config=tuned/offered=max 1 81234.5 msgs/s
//	BenchmarkStep/config=tuned/step=1/offered=5000 1 4999.3 msgs/s 913407 append-p99-ns/op …
//
// A highest rate may be only a bound, such as "at least 5000". The format cannot express that, so a
// comment before the line says it.
func exportBench(w io.Writer, tables []*compare.Table) error {
	var b strings.Builder
	s := tables[0].Study
	fmt.Fprintf(&b, "goos: %s\ngoarch: %s\ncpu: %s\n", s.Machine.OS, s.Machine.Arch, s.Machine.CPUModel)
	fmt.Fprintf(&b, "workload: %s\nUnit msgs/s better=higher\n", oneLine(s.Workload.Name))
	for _, t := range tables {
		fmt.Fprintf(&b, "disk: %s\n", oneLine(t.Disk.Unvaried().Label()))
		for _, row := range t.Rows {
			writeBenchmarks(&b, row, t.Disk.Varied)
		}
	}
	_, err := io.WriteString(w, b.String())
	return err
}

// writeBenchmarks writes a configuration's runs in the Go benchmark format. A run gets a line for
// its highest rate, if that was measured, and a line for each planned step. The 1 in each line is
// the iteration count that the format requires.
func writeBenchmarks(b *strings.Builder, row compare.Row, varied *result.Varied) {
	// In a benchmark line, a space would end the name and a slash would divide it.
	sanitizer := strings.NewReplacer(" ", "_", "/", "_")
	config := sanitizer.Replace(oneLine(row.Config))
	if varied != nil {
		config += "/" + sanitizer.Replace(oneLine(varied.String()))
	}
	for _, r := range row.Runs {
		if bound := r.HighestRate.Bound; bound != "" { // empty if no highest rate was measured
			if bound != compare.Exact {
				fmt.Fprintf(b, "# the next rate is a bound (%s)\n", bound)
			}
			// The configuration must not come last, where the -4 of rocketmq-4 would mean GOMAXPROCS.
			fmt.Fprintf(b, "BenchmarkHighestRate/config=%s/offered=max 1 %s msgs/s\n", config, plainNumber(r.HighestRate.Value))
		}
		for i, s := range r.Run.Steps {
			if s.IsHold { // the remaining steps belong to the search for the highest rate
				break
			}
			fmt.Fprintf(b, "BenchmarkStep/config=%s/step=%d/offered=%s 1 %s\n",
				config, i+1, plainNumber(s.Offered), benchmarkValues(s))
		}
	}
}

// benchmarkValues returns the rate and the latencies of a step, each followed by its unit.
func benchmarkValues(s result.Step) string {
	text := plainNumber(s.Achieved) + " msgs/s"
	for _, statistic := range compare.Statistics {
		if cell := statistic.CellOf(&s); cell.Count > 0 {
			name := strings.ReplaceAll(metricName(statistic.Metric), " ", "-")
			if !statistic.IsCost() {
				name += fmt.Sprintf("-p%v", statistic.Percentile)
			}
			text += fmt.Sprintf(" %d %s-ns/op", cell.Value, name)
		}
	}
	return text
}

// exportSVG writes one SVG file with the curves of a study, if it has any. Otherwise the file has the
// percentile plots of each comparison, followed by the load plots of a search for the highest rate.
// The first comparison gives the file its title. A later one shows its own title only if that differs.
func exportSVG(w io.Writer, tables []*compare.Table) error {
	setup := fmt.Sprintf("Workload %s; %s. %s.", tables[0].Study.Workload.Name, describeMethod(tables), describeMachine(tables))
	var figures []chart.Figure
	for _, section := range sweepSections(tables, withoutNotes) {
		f := chart.Figure{Title: section.Title}
		for _, curves := range section.Curves {
			f.Panels = append(f.Panels, curves.Panels...)
		}
		if len(f.Panels) > 0 {
			figures = append(figures, f)
		}
	}
	if len(figures) > 0 {
		_, err := io.WriteString(w, chart.Sheet("Study "+tables[0].Study.Name, setup+"\n"+sweepCaption, figures...))
		return err
	}
	fileTitle := ""
	for _, c := range compare.Comparisons(tables) {
		if fileTitle == "" {
			fileTitle = latencyTitle(c)
		}
		for _, f := range latencyFigures(c, sideColors(tables), "") {
			if latencyTitle(c) != fileTitle {
				f.Title = latencyTitle(c) + ". " + f.Title
			}
			figures = append(figures, f)
		}
	}
	for _, t := range tables {
		if t.HasRateSearch() && !t.WithoutLogs {
			figures = append(figures, chart.Figure{Title: ratesTitle(t), Panels: drawAll(loadPlots(t), "")})
		}
	}
	if len(figures) == 0 {
		return errNoCharts
	}
	_, err := io.WriteString(w, chart.Sheet(fileTitle, setup+"\n"+latencyCaption, figures...))
	return err
}
