package report

import (
	"regexp"
	"strings"
	"testing"

	"commitlab/bench/compare"
	"commitlab/bench/result"
)

func TestAnswer_OpensWithTheWinsAndLossesOfEachConfiguration(t *testing.T) {
	tables := analyze(t, oneLoad(6, model{"base", 1e5}, model{"loser", 15e3}, model{"winner", 2e6}))
	first, _, _ := strings.Cut(render(t, wide.Text, tables), "\n")
	if !regexp.MustCompile(`loser\D+0\D+8\D+8\D+winner\D+8\D+8\D+0`).MatchString(first) {
		t.Errorf("got %q, want 8 losses and 8 wins", first)
	}
	if top, _, _ := strings.Cut(html(t, tables), "<table"); !strings.Contains(top, first) {
		t.Errorf("the page does not open with %q", first)
	}
}

func TestAnswer_SeparatesTheStoreFromTheClient(t *testing.T) {
	tables := analyze(t, synthetic(1, threeStores[0]))
	for _, text := range []string{render(t, wide.Text, tables), html(t, tables)} {
		_, text, _ = strings.Cut(text, storeHeading)
		store, client, _ := strings.Cut(text, clientHeading)
		for m, part := range map[result.Metric]string{
			result.AppendService: store, result.LookupService: store, result.Append: client, result.Lookup: client,
		} {
			if want := formatDuration(tables[0].Comparisons[0].Row(m).Cells[0].Value); !strings.Contains(part, want) {
				t.Errorf("%s of %s is missing from its part:\n%.2000s", m, want, part)
			}
		}
	}
}

func TestAnswer_HasATableThatIsLongerThanItsFooter(t *testing.T) {
	r := oneLoad(6, threeStores...)
	for i := range r.Study.Configs {
		r.Study.Configs[i].Doc = "a store"
	}
	tables, out := analyze(t, r), Terminal{Columns: lineWidth}
	table := out.tableLines(latencyGrid(tables[0].Comparisons[0], hideIntervals))
	_, footer, found := strings.Cut(render(t, out.Text, tables), strings.Join(table, "\n")+"\n")
	if !found || strings.Count(footer, "\n") >= len(table) {
		t.Errorf("a table of %d lines has the footer:\n%s", len(table), footer)
	}
}

func TestAnswer_SaysIfMemoryWasLimitedByEviction(t *testing.T) {
	for _, want := range []bool{false, true} {
		r := oneLoad(1, threeStores[0])
		r.Runs[0].LimitedByEviction = want
		tables := analyze(t, r)
		for _, text := range []string{render(t, wide.Text, tables), html(t, tables)} {
			if strings.Contains(text, evictionNote) != want {
				t.Errorf("with eviction %t, got:\n%.2000s", want, text)
			}
		}
	}
}

func TestAnswer_OmitsWhatTheWorkloadOrABrokerDoesNotHave(t *testing.T) {
	r := oneLoad(1, threeStores[0])
	r.Study.ExtraMetrics = []result.Metric{result.LookupDeleting}
	run := r.Runs[0]
	run.Store.Unmeasured = []result.Metric{result.AppendService, result.LookupService}
	for _, m := range append(run.Store.Unmeasured, result.Lookup, result.LookupDeleting) {
		delete(run.Steps[0].Latency, m)
	}
	text := render(t, wide.Text, analyze(t, r))
	if strings.Contains(text, "lookup") || strings.Contains(text, notMeasured) || strings.Contains(text, storeHeading+"\n") {
		t.Errorf("want no lookups, and a reason instead of the service times:\n%s", text)
	}
}

func TestTechniques_AreEvaluatedByTheTailOfTheirMetric(t *testing.T) {
	r := techniques()
	r.Study.Configs[1].Technique.TargetMetric = result.AppendService
	if got := compare.Effects(analyze(t, r))[0].Gain.Percentile; got != 99.9 {
		t.Errorf("got the percentile %v, want 99.9", got)
	}
}
