package report

import (
	"io"
	"math"
	"slices"
	"strings"
	"testing"

	"commitlab/bench/compare"
	"commitlab/bench/result"
)

// techniques returns a study with three techniques. The first doubles the capacity and
// the memory, the second halves the capacity, and with the third no step is sustained.
func techniques() *result.Result {
	r := synthetic(6, model{"tuned", 120_000}, model{"removed", 60_000}, model{"plain", 40_000}, model{"added", 20_000}, model{"starved", 900})
	r.Study.Configs[1].Technique = &result.Technique{Name: "background destroy", Call: "munmap", Helps: result.Append, RemovedFrom: "tuned"}
	r.Study.Configs[3].Technique = &result.Technique{Name: "mlock", Call: "mlock", Helps: result.Destroy, AddedTo: "plain"}
	r.Study.Configs[4].Technique = &result.Technique{Name: "no read-ahead", Call: "a|b", Helps: result.Lookup, AddedTo: "plain"}
	for _, run := range r.Runs {
		for i := range run.Steps {
			run.Steps[i].Usage.UnreclaimableBytes = 30 << 20
			if run.Config == "tuned" {
				run.Steps[i].Usage.UnreclaimableBytes *= 2
			}
		}
	}
	return r
}

func TestEffects_DivideWithByWithout(t *testing.T) {
	table := analyze(t, techniques())[0]
	removed, added, starved := table.Effects[0], table.Effects[1], table.Effects[2]
	if removed.Verdict != compare.Better || removed.Latency.Value > 0.5 || removed.StoreCPU.High >= 1 || math.Abs(removed.Memory.Value-2) > 1e-9 {
		t.Errorf("the removed technique is %s, with the p99 %+v, CPU time %+v and memory %+v", removed.Verdict, removed.Latency, removed.StoreCPU, removed.Memory)
	}
	if added.Verdict != compare.Worse || added.Rate.Low > 0.5 || added.Rate.High < 0.5 || added.LatencyVerdict == "" {
		t.Errorf("the added technique is %s, with the rate %+v; its latency is %q", added.Verdict, added.Rate, added.LatencyVerdict)
	}
	if got := removed.Load.Offered; got != 40_000 {
		t.Errorf("the first pair is compared at %v/s, want the highest step that both sustained", got)
	}
	if starved.Verdict != compare.Worse || starved.Load != nil || starved.Latency != nil || starved.Memory != nil {
		t.Errorf("without a common step, got %+v", starved)
	}
	if removed.WrittenBytes != nil || table.Rows[3].Ratio != nil {
		t.Error("a cost that was not measured has a ratio, or a technique has a second verdict")
	}
}

func TestEffects_AreTheAnswerInEveryFormat(t *testing.T) {
	tables := analyze(t, withDisk(techniques()))
	text := render(t, Text, tables)
	if slices.ContainsFunc(strings.Split(text, "\n"), func(line string) bool { return columns(line) > lineWidth }) {
		t.Errorf("a line is too long:\n%s", text)
	}
	markdown := export(t, "markdown", tables)
	for format, got := range map[string]string{"text": text, "page": html(t, tables), "svg": export(t, "svg", tables), "markdown": markdown} {
		for _, e := range tables[1].Effects {
			if !strings.Contains(got, e.Name) || !strings.Contains(got, factorWithInterval(e.Rate)) || !strings.Contains(got, "gp3") || strings.Contains(got, "NaN") {
				t.Errorf("the %s does not show the effect of %s on gp3", format, e.Name)
			}
		}
	}
	if !strings.Contains(markdown, `a\|b`) || !strings.Contains(markdown, "3,000 IOPS") || !strings.Contains(export(t, "json", tables), `"effects"`) {
		t.Errorf("a cell is not escaped, the conditions are missing, or the JSON has no effects:\n%s", markdown)
	}
	if Export(io.Discard, "markdown", analyze(t, synthetic(1, threeStores[0]))) == nil {
		t.Error("a study without techniques was exported as their table")
	}
}

func TestEffects_HaveNoVerdictWithoutTheirTechnique(t *testing.T) {
	r := techniques()
	r.Study.Configs[1].Technique.Needs = "huge pages"
	r.Runs[0].NotInEffect = []result.Shortfall{{What: "huge pages"}}
	if e := analyze(t, r)[0].Effects; e[0].Verdict != compare.NoVerdict || e[0].LatencyVerdict != compare.NoVerdict || e[1].Verdict != compare.Worse {
		t.Errorf("got %+v, want no verdict for the first alone", e)
	}
}
