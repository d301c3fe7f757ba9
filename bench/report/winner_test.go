package report

import (
	"encoding/json"
	"io"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"commitlab/bench/compare"
	"commitlab/bench/result"
)

// gridOf returns the stored runs of equal columns, renamed, with some latencies multiplied by a factor.
func gridOf(t *testing.T, names []string, factors map[string]map[result.Metric]float64) *result.Result {
	r, err := result.Read(references + "equal")
	must(t, err)
	r.Runs = slices.DeleteFunc(r.Runs, func(run *result.Run) bool { return r.Study.ConfigIndex(run.Config) >= len(names) })
	for _, run := range r.Runs {
		run.Config = names[r.Study.ConfigIndex(run.Config)]
		for m, factor := range factors[run.Config] {
			summary := run.Steps[0].Latency[m]
			summary.P99 = time.Duration(factor * float64(summary.P99))
			run.Steps[0].Latency[m] = summary
		}
	}
	r.Study.Configs = r.Study.Configs[:len(names)]
	for i, name := range names {
		r.Study.Configs[i].Name = name
	}
	return r
}

// tradeOff has a winner for appends that dispatches slowly, and two for lookups.
func tradeOff(t *testing.T) *result.Result {
	return gridOf(t, []string{"a", "b", "c", "d"}, map[string]map[result.Metric]float64{
		"b": {result.Lookup: 0.2},
		"c": {result.Lookup: 0.2},
		"d": {result.Append: 0.1, result.Dispatch: 10},
	})
}

func withoutFactors(paragraphs []string) string {
	return factorPattern.ReplaceAllString(strings.Join(paragraphs, "\n"), "N×")
}

func TestConclusion_NamesTheWinnersInPlaceOfEachPair(t *testing.T) {
	tables := analyze(t, tradeOff(t))
	paragraphs := studyConclusion(tables)
	want := "d is best for appends, N× faster than the next. Its price: compared with c, dispatches are N× slower at p99 " +
		"and clients see N× slower lookups (p99).\n" +
		"c or b is best for lookups, up to N× faster than the next. " +
		"The price of c: compared with d, clients see N× slower appends (p99). b has a price in the same rows. " +
		"No configuration is clearly best for end-to-end delivery."
	if got := withoutFactors(paragraphs); got != want {
		t.Errorf("got:\n%s\nwant:\n%s", got, want)
	}
	for _, answer := range []string{render(t, wide.Text, tables), render(t, markdown.Text, tables), html(t, tables)} {
		if first, _, _ := strings.Cut(paragraphs[0], ":"); !strings.Contains(answer, first) {
			t.Errorf("%q is missing in:\n%.2000s", first, answer)
		}
	}
}

func TestConclusion_SaysOnceThatNothingIsBest(t *testing.T) {
	got := studyConclusion(analyzeReference(t, "equal", ""))
	if want := noWinner + ", and none differs clearly from plain."; len(got) != 1 || got[0] != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestConclusion_KeepsBothPairsOfThreeConfigurations(t *testing.T) {
	r := gridOf(t, []string{"a", "b", "c"}, map[string]map[result.Metric]float64{"c": {result.Append: 0.1, result.Dispatch: 0.1}})
	got := studyConclusion(analyze(t, r))
	if len(got) != 3 || !strings.HasPrefix(got[0], "c is best for appends") || !strings.HasPrefix(got[1], "b vs a: ") ||
		withoutFactors(got[2:]) != "c vs a: inside the store, dispatches are N× faster at p99." {
		t.Errorf("got %q", got)
	}
}

func TestConclusion_SaysWhichConfigurationCannotWin(t *testing.T) {
	r := tradeOff(t)
	for _, run := range r.Runs {
		if run.Config == "b" {
			run.Steps[0].FailedPuts = 1
		}
	}
	got := withoutFactors(studyConclusion(analyze(t, r)))
	if !strings.Contains(got, "\nNot counting b: d is best for appends") || !strings.Contains(got, "\nc is best for lookups") {
		t.Errorf("got:\n%s", got)
	}
}

func TestConclusion_GivesTheGainOfAConfigurationThatCannotWin(t *testing.T) {
	wantMatch(t, withoutFactors(studyConclusion(analyzeReference(t, "stores-gp3", ""))),
		`^Not counting file: tuned is best`, `(?m)^file vs plain on gp3: .*[Cc]lients see .*N× faster`)
}

func exportedWinners(t *testing.T, r *result.Result) []jsonWinner {
	var study struct{ Winners []jsonWinner }
	export := func(w io.Writer, tables []*compare.Table) error { return Export(w, "json", tables) }
	must(t, json.Unmarshal([]byte(render(t, export, analyze(t, r))), &study))
	return study.Winners
}

func TestExport_HasTheWinnersInJSON(t *testing.T) {
	got := exportedWinners(t, tradeOff(t))
	if len(got) != 2 || !slices.Equal(got[0].Configs, []string{"d"}) || len(got[1].Configs) != 2 {
		t.Fatalf("got %+v, want d, and two for lookups", got)
	}
	lead, price := got[0].Leads[0], got[0].Price[0]
	if lead.Metric != result.Append || lead.Config != "d" || lead.Verdict != compare.Better || lead.High > 0.2 {
		t.Errorf("got the lead %+v", lead)
	}
	if price.Metric != result.Dispatch || price.Config != "d" || price.Verdict != compare.Worse || price.Low < 5 {
		t.Errorf("got the price %+v", price)
	}
}

func TestExport_GivesTheSettingOfAWinner(t *testing.T) {
	r := tradeOff(t)
	for i := 1; i < len(r.Study.Configs); i++ {
		value := result.Value{Field: "window", Text: strconv.Itoa(i), Number: float64(i)}
		r.Study.Configs[i].Variant = &result.Variant{Curve: "tuned", Value: value}
	}
	winner := exportedWinners(t, r)[0]
	for _, l := range slices.Concat(winner.Leads[:1], winner.Price[:1]) {
		if l.Varied == nil || l.Varied.Number != 3 {
			t.Errorf("got %+v, want the window of d", l)
		}
	}
}

func TestExport_HasTheWinnersAtEachRate(t *testing.T) {
	r := tradeOff(t)
	second := r.Study.Disks[0].Steps[0]
	second.Offered++
	r.Study.Disks[0].Steps = append(r.Study.Disks[0].Steps, second)
	for _, run := range r.Runs {
		run.Steps = append(run.Steps, run.Steps[0])
		run.Steps[1].Load = second
	}
	got := exportedWinners(t, r)
	if len(got) != 4 || got[0].Leads[0].Offered == second.Offered || got[2].Leads[0].Offered != second.Offered {
		t.Errorf("got %+v, want two winners at each rate", got)
	}
}
