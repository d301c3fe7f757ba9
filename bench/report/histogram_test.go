package report

import (
	"io"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"commitlab/bench/compare"
	"commitlab/bench/report/chart"
	"commitlab/bench/result"
	"commitlab/bench/result/hist"
)

// humps returns 70 % of values at 5 µs, almost 30 % at 200 µs, and one in a thousand at 30 ms.
func humps() *hist.Dist {
	d := new(hist.Dist)
	d.Record(5e3, 7000)
	d.Record(200e3, 2990)
	d.Record(30e6, 10)
	return d
}

func TestHistogram_ShowsTheHumpsAndARareTail(t *testing.T) {
	svg := chart.Histogram{Rows: []chart.Distribution{{Values: humps()}}}.Draw().SVG()
	if bars := strings.Count(svg, `<rect class="fill`); bars != 3 || strings.Contains(svg, `height="0`) {
		t.Errorf("want three visible bars:\n%s", svg)
	}
	if shares := regexp.MustCompile(`[\d.]+%<`).FindAllString(svg, -1); !slices.Equal(shares, []string{"70%<", "30%<", "0.1%<"}) {
		t.Errorf("got the shares %q", shares)
	}
	for _, want := range []string{"70% below 100 µs", "99.9% below 1.00 ms"} {
		if !strings.Contains(svg, "<title>"+want+"</title>") {
			t.Errorf("no bar has the tooltip %q", want)
		}
	}
	axis := chart.DecadesOf(humps())
	if got, want := string(textBars(axis.Counts(humps(), 1), humps().Count())), "█ ▄ ▁"; got != want {
		t.Errorf("got the bars %q, want %q", got, want)
	}
}

func TestHistogram_MarksTheSplitOfTheTable(t *testing.T) {
	tables := analyzeReference(t, "quick", "")
	row := regexp.MustCompile(`lookups over (\d+ µs) +(\d+) %`).FindStringSubmatch(render(t, wide.Text, tables))
	if row == nil {
		t.Fatal("the answer has no share of slow lookups")
	}
	if want := row[2] + "% over " + row[1] + "<"; !strings.Contains(html(t, tables), want) {
		t.Errorf("no histogram has the label %q", want)
	}
	var text strings.Builder
	must(t, wide.Histograms(&text, compare.Comparisons(tables)))
	if !regexp.MustCompile(`lookup +plain .*[▂▃▄▅▆▇█].*┊.*█`).MatchString(text.String()) {
		t.Errorf("want a mark between the humps of the lookups:\n%s", &text)
	}
}

func TestHistograms_OfTwoConfigurationsFitOneScreen(t *testing.T) {
	for _, tables := range [][]*compare.Table{
		analyze(t, oneLoad(2, threeStores[:2]...)), analyze(t, oneLoad(2, eightStores()[:2]...)),
	} {
		text := render(t, func(w io.Writer, tables []*compare.Table) error {
			return Terminal{Columns: lineWidth}.Histograms(w, compare.Comparisons(tables))
		}, tables)
		lines := strings.Split(strings.TrimSpace(text), "\n")
		withBars := 0
		for _, line := range lines {
			if textWidth(line) > lineWidth {
				t.Errorf("too wide: %s", line)
			}
			if strings.Contains(line, "█") {
				withBars++
			}
		}
		if want := 2 * len(metricsOf(tables[0].Comparison.Rows)); len(lines) > 23 || withBars != want {
			t.Errorf("got %d lines, %d of them with bars, want %d:\n%s", len(lines), withBars, want, text)
		}
	}
}

func TestHTML_HasOneTableAndDefinesNamesBeforeIt(t *testing.T) {
	r := oneLoad(1, eightStores()...)
	r.Study.Configs[7].Doc = "the last store"
	page := html(t, analyze(t, r))
	top, _, _ := strings.Cut(page, "<svg")
	if n := strings.Count(page, `<div class="latencies">`); n != 1 || !strings.Contains(top, "the last store") {
		t.Errorf("got %d tables, below:\n%s", n, top)
	}
	if got, want := strings.Count(page, `"chart histogram"`), len(metricsOf(analyze(t, r)[0].Comparison.Rows)); got != want {
		t.Errorf("got %d histograms, want %d", got, want)
	}
}

func TestAnswer_GivesTheLatenciesAtEachRate(t *testing.T) {
	r := atRates([]float64{5e3, 10e3, 20e3}, 2, threeStores[1:])
	r.Study.HoldDuration = 0
	tables := analyze(t, r)
	text := render(t, Terminal{Columns: lineWidth}.Text, tables)
	row := "append p99 +locked"
	for i := range r.Study.Disks[0].Steps {
		var p99s []time.Duration
		for _, run := range r.Runs {
			if run.Config == "locked" {
				p99s = append(p99s, run.Steps[i].Latency[result.Append].P99)
			}
		}
		row += " +" + regexp.QuoteMeta(formatDuration((p99s[0]+p99s[1])/2))
	}
	wantMatch(t, text, "at 5,000 to 20,000 appends/s, ", "5,000 +10,000 +20,000\n", row+"\n +tuned")
	wantMatch(t, html(t, tables), "Append p99, for a client, by appends per second")
	wantMatch(t, export(t, "json", tables), `"latencies_by_rate": \[[^]]*"offered": 5000,`)
}

func TestAnswer_SaysInWhatAConfigurationsConditionsDiffer(t *testing.T) {
	r := oneLoad(1, threeStores[:2]...)
	r.Study.Workload.Definition = []byte(`{"size": "1024", "topics": 16}`)
	r.Study.Configs[1].Workload = &result.Workload{Definition: []byte(`{"size": "8192", "topics": 16}`)}
	r.Study.Configs[1].Pressure = new("cpu-hog=1")
	text := render(t, wide.Text, analyze(t, r))
	if !strings.Contains(text, "8192") || !strings.Contains(text, "cpu-hog=1") || strings.Contains(text, "topics") {
		t.Errorf("want only the size and the pressure:\n%s", text)
	}
}

func TestSources_OpenWithTheDifferencesThatMatter(t *testing.T) {
	s, err := compare.Compare(compare.Source{Path: references + "stores-ext4"}, compare.Source{Path: references + "stores-gp3"})
	must(t, err)
	var text strings.Builder
	must(t, wide.SourcesText(&text, s))
	if top, _, _ := strings.Cut(text.String(), "×"); !strings.Contains(top, "gp3 in") || strings.Contains(top, "build") {
		t.Errorf("want the disk before the first factor, and no minor facts:\n%s", top)
	}
}
