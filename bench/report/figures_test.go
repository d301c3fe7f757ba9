package report

import (
	"encoding/xml"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"commitlab/bench/result"
	"commitlab/bench/result/hist"
)

func TestSaveCharts_WritesEachChartOfThePageWithAllNames(t *testing.T) {
	stores := eightStores()
	stores[1].name = "../<b>&\x1b\xff"
	tables, dir := analyze(t, oneLoad(2, stores...)), filepath.Join(t.TempDir(), "new")
	paths, err := SaveCharts(dir, tables)
	must(t, err)
	if want := strings.Count(html(t, tables), "<svg"); len(paths) != want {
		t.Errorf("got %d files for %d charts", len(paths), want)
	}
	for _, path := range paths {
		var chart struct {
			Texts []string `xml:"g>text"`
		}
		must(t, xml.Unmarshal([]byte(readFile(t, path)), &chart))
		text := strings.Join(chart.Texts, "\n")
		if filepath.Dir(path) != dir || !strings.Contains(text, "10,000 appends/s") {
			t.Errorf("%s is in the wrong place, or does not give the load:\n%s", path, text)
		}
		hasOneSide := strings.Contains(path, "-factors-") || strings.Contains(path, "-over-time")
		for _, m := range stores {
			if name, _, _ := strings.Cut(m.name, "\x1b"); !hasOneSide && !strings.Contains(text, name) {
				t.Errorf("%s does not name %q", path, name)
			}
		}
	}
}

func TestHistogram_MarksThePercentilesOfTheTable(t *testing.T) {
	r := oneLoad(3, threeStores[:2]...)
	addOperations(r.Runs[0], result.Lookup, time.Second, 1000) // would decide the p99 of the merged runs
	c := analyze(t, r)[0].Comparison
	_, client := storeAndClientRows(c)
	for i, h := range histograms(c, client, nil) {
		svg := h.Draw().SVG()
		for _, v := range c.Row(metricsOf(client)[i]).Cells {
			if want := fmt.Sprintf(">p99: %s<", formatDuration(v.Value)); !strings.Contains(svg, want) {
				t.Errorf("%s has no mark %s", h.Title, want)
			}
		}
		if strings.Count(svg, ">p50: ") != len(c.Sides) || strings.Count(svg, ">p99.9: ") != len(c.Sides) {
			t.Errorf("%s does not mark each p50 and p99.9", h.Title)
		}
	}
}

func TestHeatMap_GivesTheIntervalOfTheLongestAndAnyDeletion(t *testing.T) {
	const ms = time.Millisecond
	interval := func(m result.Metric, start, longest time.Duration) result.Interval {
		values := new(hist.Dist)
		values.Record(int64(longest), 1)
		return result.Interval{Metric: m, Start: start, End: start + 330*ms, Values: values}
	}
	run := &result.Run{Deletions: []time.Duration{310 * ms}, Intervals: []result.Interval{
		interval(result.Lookup, 0, 5*ms), interval(result.LookupDeleting, 0, 5*ms),
		interval(result.Append, 0, 4*ms), interval(result.AppendOther, 0, 4*ms),
		interval(result.EndToEnd, 0, 3*ms), interval(result.Dispatch, 660*ms, 2*ms),
	}}
	for m, want := range map[result.Metric]string{
		result.Lookup:   "max 5.00 ms, between 0.00 s and 0.33 s, during a deletion",
		result.Append:   "max 4.00 ms, between 0.00 s and 0.33 s, not during a deletion",
		result.EndToEnd: "max 3.00 ms, between 0.00 s and 0.33 s, possibly during a deletion",
		result.Dispatch: "max 2.00 ms, between 0.66 s and 0.99 s, not during a deletion",
	} {
		if got := newHeatMap(run, m).Longest.String(); got != want {
			t.Errorf("%s: got %q, want %q", m, got, want)
		}
	}
}

func TestHTML_SuggestsAnotherRunOnlyIfItHasHeatMaps(t *testing.T) {
	r := oneLoad(2, threeStores[0])
	for _, hasTimes := range []bool{true, false} {
		page := html(t, analyze(t, r))
		if strings.Contains(page, "--html") != hasTimes || strings.Contains(page, "no heat maps") == hasTimes {
			t.Errorf("with times %t, the page has the wrong advice", hasTimes)
		}
		for _, run := range r.Runs {
			run.DropLog()
		}
	}
}

func TestHTML_OpensWithTheWarnings(t *testing.T) {
	r := oneLoad(1, threeStores...)
	r.Study.Notes = []string{"locked can lose acknowledged messages"}
	if top, _, _ := strings.Cut(html(t, analyze(t, r)), "locked vs plain"); !strings.Contains(top, r.Study.Notes[0]) {
		t.Error("the warning does not precede the conclusion")
	}
}
