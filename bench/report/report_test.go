package report

import (
	"encoding/csv"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"math"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/perf/benchfmt"

	"commitlab/bench/compare"
	"commitlab/bench/result"
)

func render(t *testing.T, write func(io.Writer, []*compare.Table) error, tables []*compare.Table) string {
	t.Helper()
	var b strings.Builder
	if err := write(&b, tables); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

func html(t *testing.T, tables []*compare.Table) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), PageFile)
	must(t, WriteHTML(path, tables))
	return readFile(t, path)
}

func export(t *testing.T, format string, tables []*compare.Table) string {
	t.Helper()
	return render(t, func(w io.Writer, tables []*compare.Table) error { return Export(w, format, tables) }, tables)
}

// troubled returns a study with a long name that needs escaping, a store that crashed, and many
// notes.
func troubled() *result.Result {
	hostile := model{"<script>" + strings.Repeat("long-", 12), 5000}
	r := synthetic(1, append(slices.Clone(threeStores), hostile, model{"broken", 1e4})...)
	broken := r.Runs[len(r.Runs)-1]
	broken.Status, broken.Error = result.Crashed, "panic:\n\x1b[31m"+strings.Repeat("at frame\n", 200)
	for i := range 12 {
		r.Study.Notes = append(r.Study.Notes, fmt.Sprintf("This is note %d.", i))
	}
	return r
}

func TestReport_AnswersOneLoadWithLatenciesAlone(t *testing.T) {
	if testing.Short() {
		t.Skip("renders a large study; run without -short")
	}
	r := oneLoad(9, threeStores...)
	r.Runs[0].MachineBusy, r.Runs[1].MachineBusy = true, true
	tables := analyze(t, r)
	text, encoded := render(t, wide.Text, tables), export(t, "json", tables)
	rows := len(tables[0].Comparison.Rows)
	if strings.Count(text, latencyScale.below) < rows {
		t.Errorf("verdicts are missing:\n%s", text)
	}
	all := text + encoded + html(t, tables) + export(t, "bench", tables) + export(t, "svg", tables)
	if regexp.MustCompile(`(?i)highest.?rate`).MatchString(all) {
		t.Error("a study with one rate mentions a highest rate")
	}
	var got struct {
		Latencies []struct {
			Metric, Config, Verdict string
			Percentile              float64
			Value                   int64 `json:"value_ns"`
			Ratio, Low, High        float64
		}
	}
	must(t, json.Unmarshal([]byte(encoded), &got))
	if len(got.Latencies) != rows*len(threeStores) {
		t.Fatalf("got %+v", got)
	}
	for _, l := range got.Latencies {
		compared := l.Low > 0 && l.Low <= l.Ratio && l.Ratio <= l.High && l.Verdict != ""
		if compared == (l.Config == "plain") || !strings.Contains(text, formatDuration(time.Duration(l.Value))) {
			t.Errorf("%+v has the wrong fields, or another value than the text", l)
		}
	}
}

func TestReport_HasNoHighestRateWithoutHolds(t *testing.T) {
	r := synthetic(1, threeStores...)
	r.Study.HoldDuration = 0
	tables := analyze(t, r)
	text := render(t, wide.Text, tables)
	all := text + html(t, tables) + export(t, "json", tables)
	if regexp.MustCompile(`(?i)highest.(put )?rate`).MatchString(all) || !strings.Contains(text, "160,000") {
		t.Errorf("want every step and no highest rate, got:\n%s", text)
	}
}

func TestReport_ComparesTheHighestRateWithThePeak(t *testing.T) {
	r := synthetic(1, threeStores[0])
	r.Study.Workload.PeakRate = analyze(t, r)[0].Rows[0].HighestRate.Value / 2.5
	tables := analyze(t, r)
	text := render(t, wide.Text, tables)
	if !strings.Contains(text, formatPercent(2.5)) || !strings.Contains(html(t, tables), formatPercent(2.5)) {
		t.Errorf("the share is missing from the text or the page:\n%s", text)
	}
}

func TestText_SaysWhatWouldProvideEnoughValues(t *testing.T) {
	text := render(t, wide.Text, analyze(t, oneLoad(1, threeStores[0])))
	if !strings.Contains(text, "--duration") {
		t.Errorf("two deletions are too few, but got:\n%s", text)
	}
}

func TestColors_AreDistinctAndFixedForBuiltInNames(t *testing.T) {
	a, b := colorsOf([]string{"plain", "mine", "tuned"}), colorsOf([]string{"tuned", "rocketmq", "mine"})
	if a["tuned"] != b["tuned"] {
		t.Errorf("got %v and %v", a, b)
	}
	names := strings.Fields("plain a b c d e f g h i j k l m n")
	if classes := slices.Compact(slices.Sorted(maps.Values(colorsOf(names)))); len(classes) != len(names) {
		t.Errorf("got the classes %q for %d names", classes, len(names))
	}
}

func TestPercentileTables_EndAtTheMaximum(t *testing.T) {
	tables := analyze(t, oneLoad(1, threeStores[0]))
	dir := t.TempDir()
	_, err := WritePercentileTables(dir, tables)
	must(t, err)
	for _, s := range comparedStatistics(tables[0]) {
		if s.IsCost() {
			continue
		}
		path := filepath.Join(dir, "plain."+string(s.Metric)+".hgrm")
		rows := regexp.MustCompile(`(?m)^ *([\d.]+) +1\.0+ +(\d+)`).FindAllStringSubmatch(readFile(t, path), -1)
		if len(rows) == 0 {
			t.Fatalf("%s has no row for 100 %%", path)
		}
		got, err := time.ParseDuration(rows[0][1] + "ms")
		want := tables[0].Rows[0].Steps[0].Latency[s.Metric]
		if err != nil || math.Abs(float64(got)/float64(want.Max)-1) > 0.01 || rows[0][2] != fmt.Sprint(want.Count) {
			t.Errorf("%s ends with %q, want %v and %d values", path, rows[0][0], want.Max, want.Count)
		}
	}
}

// A run that is overloaded from its first step still prints the rate that it reached.
func TestText_PrintsTheAchievedRate(t *testing.T) {
	for _, models := range [][]model{{{"slow", 4000}}, {{"slow", 4000}, {"fast", 1e5}}} {
		r := synthetic(1, models...)
		text, want := render(t, wide.Text, analyze(t, r)), formatRate(r.Runs[0].Steps[0].Achieved)
		if !strings.Contains(text, want) {
			t.Errorf("%s is missing:\n%s", want, text)
		}
	}
}

func TestReport_ShowsFailuresAndEscapesNames(t *testing.T) {
	tables := analyze(t, troubled())
	text, page := render(t, wide.Text, tables), html(t, tables)
	if !strings.Contains(text, "crashed") || !strings.Contains(page, "crashed") || !strings.Contains(page, "note 11") {
		t.Errorf("the text or the page omits a warning:\n%s", text)
	}
	if strings.Contains(page+export(t, "svg", tables), "<script>long") || strings.Contains(page, "NaN") {
		t.Error("a name is not escaped, or a coordinate is not a number")
	}
}

func TestReport_GivesEachStatisticOneValue(t *testing.T) {
	if testing.Short() {
		t.Skip("too slow for -short")
	}
	tables := analyze(t, synthetic(2, threeStores...))
	text, page, svg := render(t, wide.Text, tables), html(t, tables), export(t, "svg", tables)
	records, err := csv.NewReader(strings.NewReader(export(t, "csv", tables))).ReadAll()
	if err != nil {
		t.Fatal(err)
	}
	c := tables[0].Comparison
	for i, row := range tables[0].Rows {
		l := row.StepAt(c.Load).Latency[result.Append]
		highest, median := formatHighestRate(row.HighestRate), formatDuration(c.Row(result.Append).Cells[i].Value)
		hasHighest := strings.Contains(text, highest) && strings.Contains(page, highest)
		hasMedian := strings.Contains(text, median) && strings.Contains(page, median)
		if !hasHighest || !hasMedian || !strings.Contains(svg, highest) {
			t.Errorf("%s: %s or %s is missing from the text, the page or the chart", row.Config, highest, median)
		}
		if !slices.ContainsFunc(records, func(r []string) bool {
			return r[0] == row.Config && r[slices.Index(records[0], "p99_ns")] == fmt.Sprint(int64(l.P99))
		}) {
			t.Errorf("%s: the p99 is missing from the CSV", row.Config)
		}
	}
}

func TestReport_ShowsEveryDisk(t *testing.T) {
	if testing.Short() {
		t.Skip("too slow for -short")
	}
	tables := analyze(t, withDisk(synthetic(1, threeStores...)))
	text, page := render(t, wide.Text, tables), html(t, tables)
	share := formatPercent(tables[1].Rows[0].HighestRate.Value / tables[1].DiskRateLimit)
	for _, want := range []string{
		formatHighestRate(compare.Rate{Value: tables[1].DiskRateLimit, Bound: compare.Exact}),
		share,
		rateScale.formatEstimate(tables[1].Rows[0].DiskRatio),
	} {
		if !strings.Contains(text, want) || !strings.Contains(page, want) {
			t.Errorf("%q is missing from the text or the page:\n%s", want, text)
		}
	}
	for _, format := range []string{"json", "csv", "bench", "svg"} {
		if !strings.Contains(export(t, format, tables), "gp3") {
			t.Errorf("the disk is missing from the %s", format)
		}
	}
}

func TestWording_MarksBounds(t *testing.T) {
	inf := math.Inf(1)
	ratio := func(r *compare.Ratio) string {
		r.SampleCount = compare.MinRuns
		return rateScale.ratioCell(r, compare.Better, true).String()
	}
	for got, want := range map[string]string{
		formatHighestRate(compare.Rate{Value: 41_237, Bound: compare.Exact}):         "41,200/s",
		formatHighestRate(compare.Rate{Value: 5000, Bound: compare.AtLeast}):         "at least 5,000/s",
		formatHighestRate(compare.Rate{Value: 500, Bound: compare.Below}):            "below 500/s",
		ratio(&compare.Ratio{Value: 3, Bound: compare.AtLeast, Low: 2.5, High: inf}): "at least 3.0× higher [2.5–∞×]",
		ratio(&compare.Ratio{Value: 0.5, Bound: compare.Below, High: 0.6}):           "at least 2.0× lower [1.7–∞×]",
		rateScale.formatEstimate(&compare.Ratio{Value: 0.5, Bound: compare.AtLeast}): "at most 2.0× lower",
		rateScale.formatInterval(&compare.Ratio{Low: 0.5, High: 1.02}):               "2.0× lower to 1.02× higher",
		rateScale.formatInterval(&compare.Ratio{Low: 0.5, High: 1.004}):              "2.0× lower to equal",
		formatP99(compare.Latency{Summary: result.Summary{Count: 10, P99: 1000}}):    "1.00 µs*",
	} {
		if got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestExport_JSONOfOneRunHasItsRateAndSteps(t *testing.T) {
	var got struct {
		HighestRate float64 `json:"highest_rate"`
		Steps       []struct {
			Offered, Achieved float64
			Met               bool
		}
	}
	r := synthetic(1, threeStores[0])
	tables := analyze(t, r)
	if err := json.Unmarshal([]byte(export(t, "json", tables)), &got); err != nil {
		t.Fatal(err)
	}
	if got.HighestRate != tables[0].Rows[0].HighestRate.Value || len(got.Steps) != len(r.Runs[0].Steps) {
		t.Fatalf("got %+v", got)
	}
	for i, want := range r.Runs[0].Steps {
		if s := got.Steps[i]; s.Offered != want.Offered || s.Achieved != want.Achieved || s.Met != want.MetObjective {
			t.Errorf("step %d is %+v, want %+v", i, s, want)
		}
	}
}

func TestExport_BenchHasOneSampleForEachRun(t *testing.T) {
	if testing.Short() {
		t.Skip("too slow for -short")
	}
	r, samples := synthetic(2, threeStores...), 0
	for reader := benchfmt.NewReader(strings.NewReader(export(t, "bench", analyze(t, r))), "bench"); reader.Scan(); {
		switch record := reader.Result().(type) {
		case *benchfmt.SyntaxError:
			t.Error(record)
		case *benchfmt.Result:
			if string(record.Name.Base()) == "HighestRate" {
				samples++
			}
		}
	}
	if samples != len(r.Runs) {
		t.Errorf("%d samples of the highest rate, want %d", samples, len(r.Runs))
	}
}

func TestReport_GivesNoVerdictAfterUnfairEviction(t *testing.T) {
	r := oneLoad(6, threeStores[:2]...)
	for _, run := range r.Runs {
		if run.Config == "plain" {
			run.NotInEffect = []result.Shortfall{{Feature: result.FairMemoryLimit, Reason: "the reason"}}
		}
	}
	for _, row := range analyze(t, r)[0].Comparison.Rows {
		if got := row.Cells[1].Verdict; got != compare.NoVerdict {
			t.Errorf("%v: got the verdict %s", row.Statistic, got)
		}
	}
}

func TestReport_SaysOnceWhatWasNotInEffect(t *testing.T) {
	if testing.Short() {
		t.Skip("renders a large study; run without -short")
	}
	r := oneLoad(9, threeStores...)
	r.Study.Configs[1].RequiredFeatures = []string{"mlock"}
	for _, run := range r.Runs {
		run.Steps[0].Usage.Unknown.Stalls, run.MemoryLimitBytes = true, 0
		if run.Config != "plain" {
			run.NotInEffect = []result.Shortfall{{Feature: "huge pages", Reason: "first reason"}}
		}
	}
	r.Runs[1].NotInEffect = append(r.Runs[1].NotInEffect, result.Shortfall{Feature: "mlock", Reason: "second reason"})
	tables := analyze(t, r)
	text, encoded := render(t, wide.Text, tables), export(t, "json", tables)
	for _, got := range []string{text, html(t, tables), encoded} {
		for _, want := range []string{"first reason", "second reason", "/proc/pressure"} {
			if n := strings.Count(got, want); n != 1 {
				t.Errorf("%q appears %d times in:\n%.2000s", want, n, got)
			}
		}
	}
	for _, row := range tables[0].Comparison.Rows {
		if row.Cells[1].Verdict != compare.NoVerdict || row.Cells[2].Verdict != compare.Better {
			t.Errorf("%v: got %s and %s, want a verdict only for tuned",
				row.Statistic, row.Cells[1].Verdict, row.Cells[2].Verdict)
		}
	}
	if strings.Contains(text, "of memory") || !strings.Contains(encoded, `"memory_stall": null`) {
		t.Errorf("the text claims a memory limit, or an unknown counter has a value:\n%s", text)
	}
}
