package report

import (
	"strconv"
	"strings"
	"testing"

	"commitlab/bench/compare"
	"commitlab/bench/result"
)

// techniques returns a study with one technique that raises the capacity, and one that lowers it.
func techniques() *result.Result {
	models := []model{{"tuned", 400_000}, {"removed", 60_000}, {"plain", 200_000}, {"added", 20_000}}
	r := oneLoad(1, models...)
	r.Study.Configs[1].Technique = &result.Technique{
		Name:            "huge pages",
		RequiredFeature: "huge pages",
		TargetMetric:    result.Append,
		RemovedFrom:     "tuned",
	}
	r.Study.Configs[3].Technique = &result.Technique{Name: "mlock", TargetMetric: result.Destroy, AddedTo: "plain"}
	return r
}

func TestTechniques_DivideWithByWithoutIfTheyWereInEffect(t *testing.T) {
	for missing, want := range map[string]compare.Verdict{
		"direct I/O": compare.TooFewRuns,
		"huge pages": compare.NoVerdict,
	} {
		r := techniques()
		r.Runs[0].NotInEffect = []result.Shortfall{{Feature: missing}}
		c := analyze(t, r)[0].Comparisons
		removed, added := c[1].Row(result.Append).Cells[1], c[2].Row(result.Append).Cells[1]
		if removed.Verdict != want || removed.Ratio.Value >= 1 || added.Ratio.Value <= 1 {
			t.Errorf("without %s: got %s, %+v and %+v; want %s, and ratios below and above 1",
				missing, removed.Verdict, removed.Ratio, added.Ratio, want)
		}
	}
}

// inConditions joins studies of the same configurations, each as one condition.
func inConditions(parts ...*result.Result) *result.Result {
	all := &result.Result{Study: parts[0].Study}
	all.Study.Disks = nil
	for i, r := range parts {
		d := r.Study.Disks[0]
		d.Condition = result.Condition{Name: strconv.Itoa(i), Workload: r.Study.Workload}
		for _, run := range r.Runs {
			run.Condition, d.Condition.Configs = d.Condition.Name, append(d.Condition.Configs, run.Config)
		}
		all.Study.Disks, all.Runs = append(all.Study.Disks, d), append(all.Runs, r.Runs...)
	}
	return all
}

func TestOverview_ShowsTheGainOfATechniqueNextToItsCost(t *testing.T) {
	r := inConditions(
		oneLoad(6, model{"plain", 400_000}, model{"added", 20_000}),
		oneLoad(6, model{"plain", 20_000}, model{"added", 400_000}))
	r.Study.Configs[1].Technique = &result.Technique{Name: "mlock", TargetMetric: result.Append, AddedTo: "plain"}
	rows := newOverview(analyze(t, r), false).Grid.Rows
	if len(rows) != 1 || rows[0][1].Text != "1" || rows[0][3].Class != "better" || rows[0][5].Class != "worse" {
		t.Errorf("got %v, want a gain in the second condition and a cost", rows)
	}
}

func TestOverview_ShowsACostThatIsInconclusive(t *testing.T) {
	r := inConditions(oneLoad(6, model{"plain", 400_000}, model{"added", 400_000}))
	r.Study.Configs[1].Technique = &result.Technique{Name: "mlock", TargetMetric: result.Append, AddedTo: "plain"}
	tables := analyze(t, r)
	rows := compare.Effects(tables)[0].Intended.Rows
	for i := range rows {
		rows[i].Cells[1].Verdict, rows[i].Cells[1].Ratio = compare.Inconclusive, &compare.Ratio{Value: float64(1 + i%3)}
	}
	if cost := compare.Effects(tables)[0].Cost; cost == nil || cost.Statistic != rows[2].Statistic {
		t.Errorf("got %+v, want the row with the highest ratio", cost)
	}
	rows[1].Cells[1].Verdict = compare.Worse
	if cost := compare.Effects(tables)[0].Cost; cost.Statistic != rows[1].Statistic {
		t.Errorf("got %+v, want the row that is worse", cost)
	}
}

func TestText_ShowsEachConditionIfThereAreNoTechniques(t *testing.T) {
	r := inConditions(
		oneLoad(6, model{"plain", 20_000}, model{"other", 20_000}, model{"tuned", 400_000}),
		oneLoad(6, model{"plain", 400_000}, model{"tuned", 20_000}))
	r.Study.Disks[1].Condition.Pressure = "cpu-hog=2"
	text := render(t, wide.Text, analyze(t, r))
	for _, want := range []string{"appends/s in condition 0", "appends/s in condition 1", "cpu-hog=2"} {
		if !strings.Contains(text, want) {
			t.Errorf("%q is missing in:\n%s", want, text)
		}
	}
}
