package report

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"commitlab/bench/explain/profile"
	"commitlab/bench/host"
	"commitlab/bench/result"
)

func TestAnswer_OpensWithLessWorkAndClaimsNoGain(t *testing.T) {
	for want, change := range map[string]func(*result.Step){
		"catching up is 7.0× slower (93.0 MB/s, against 651 MB/s in plain)": func(s *result.Step) { s.CatchUpAchieved = 93e6 },
		"it reached 4,000 appends/s (10,000 in plain)":                      func(s *result.Step) { s.Achieved = 4000 },
		"90 % of the reads failed (none in plain)":                          func(s *result.Step) { s.FailedGets = 900 },
	} {
		r := oneLoad(9, threeStores[0], threeStores[2])
		for _, run := range r.Runs {
			s := &run.Steps[0]
			s.CatchUpOffered, s.CatchUpAchieved, s.Gets = 5e9, 651e6, 1000
			if run.Config == "tuned" {
				change(s)
			}
		}
		text := render(t, wide.Text, analyze(t, r))
		if !strings.HasPrefix(text, "tuned did less work: "+want+".") || strings.Contains(text, "× faster") {
			t.Errorf("want %q first, and no gain:\n%s", want, text)
		}
	}
}

func TestAnswer_NamesMoreCPUTimeInItsFirstSentence(t *testing.T) {
	r := oneLoad(9, model{"old", 31_000}, model{"new", 400_000})
	for _, run := range r.Runs {
		run.Steps[0].Usage.StoreCPU = map[string]time.Duration{"old": time.Second, "new": 2 * time.Second}[run.Config]
	}
	first, _, _ := strings.Cut(render(t, wide.Text, analyze(t, r)), ". ")
	if !strings.Contains(first, "the CPU time per message is 2.0× higher") {
		t.Errorf("got %q", first)
	}
}

func TestAnswer_HasRowsForAConsumerThatIsBehind(t *testing.T) {
	r := oneLoad(9, threeStores[:2]...)
	for _, run := range r.Runs {
		factor := map[string]float64{"plain": 1, "locked": 4}[run.Config]
		s := &run.Steps[0]
		s.CatchUpOffered, s.CatchUpAchieved = result.MaxCatchUp, 400e6/factor
		s.Reading = result.Reading{Messages: 100, Service: time.Duration(100 * factor * 50e3)}
	}
	text := render(t, wide.Text, analyze(t, r))
	for _, row := range []string{`read per message +50.0 µs +200 µs +4.0× slower`, `catch-up rate +400 MB/s +100 MB/s +4.0× slower`} {
		if !regexp.MustCompile(row).MatchString(text) {
			t.Errorf("nothing matches %s in:\n%s", row, text)
		}
	}
}

func TestAnswer_QuotesTheSameRowsForEachConfiguration(t *testing.T) {
	tables := analyze(t, oneLoad(9, threeStores...))
	rows := tables[0].Comparison.Rows
	rows[0].Cells[1].Ratio.Value, rows[2].Cells[2].Ratio.Value = 0.001, 0.001 // the largest gains
	for _, sentence := range studyConclusion(tables)[1:] {                    // the first is on the winner
		if !strings.Contains(sentence, "appends are") || !strings.Contains(sentence, "dispatches are") {
			t.Errorf("want appends and dispatches in %q", sentence)
		}
	}
}

func TestAnswer_NamesTheDurabilityOfEachStoreIfTheyDiffer(t *testing.T) {
	for promise, differs := range map[string]bool{"on disk when acknowledged": false, "survives a crash of the process": true} {
		r := oneLoad(1, threeStores[:2]...)
		r.Runs[0].Store.Durability, r.Runs[1].Store.Durability = "on disk when acknowledged", promise
		if text := render(t, wide.Text, analyze(t, r)); strings.Contains(text, "locked ("+promise+")") != differs {
			t.Errorf("with %q, got:\n%s", promise, text)
		}
	}
}

func TestAnswer_HasOneValueForTheP99OfAStep(t *testing.T) {
	r := atRates([]float64{200, 2e3, 20e3}, 3, threeStores[2:])
	r.Study.HoldDuration = 0
	tables := analyze(t, r)
	p99 := formatDuration(tables[0].Comparison.Row(result.Append).Cells[0].Value)
	if text := render(t, wide.Text, tables); !regexp.MustCompile(`20,000/s +20,000/s +` + p99).MatchString(text) {
		t.Errorf("want %s in the last step:\n%s", p99, text)
	}
}

func TestAnswer_GivesTheHighestRateInBytesAndBlamesOtherProcesses(t *testing.T) {
	r := synthetic(1, threeStores[0])
	r.Study.Workload.BodyBytes = 1000
	for i := range r.Runs[0].Steps {
		r.Runs[0].Steps[i].Usage.StoreCPU /= 4
	}
	text := render(t, wide.Text, analyze(t, r))
	if !regexp.MustCompile(`^plain held at least [\d,]+/s \([\d.]+ MB/s\)(?s).*other processes`).MatchString(text) {
		t.Errorf("got:\n%s", text)
	}
}

func TestAnswer_EndsWithItsCommandAndNamesTheCommits(t *testing.T) {
	r := oneLoad(1, threeStores[:2]...)
	r.Study.Version, r.Study.Machine.Revision, r.Study.Command = "1.2.3", "0123456789abcdef", "loadgen --rate 10k"
	r.Study.Configs[0].Command, r.Study.Configs[0].Build = []string{"/tmp/x/old"}, host.Build{Revision: "fedcba9876543210"}
	for _, out := range []Terminal{wide, {Columns: lineWidth, Markdown: true}} {
		text := render(t, out.Text, analyze(t, r))
		want := `(?s)commit fedcba9876\n.*commitlab 1.2.3, commit 0123456789:\s+loadgen --rate 10k\n$`
		if !regexp.MustCompile(want).MatchString(text) || strings.Contains(text, "/tmp") {
			t.Errorf("nothing matches %s in:\n%s", want, text)
		}
	}
}

func TestProfiles_NameTheLargestChangeFirst(t *testing.T) {
	change := func(operation string, unit profile.Unit, ns float64, function string) profile.ActivityChange {
		return profile.ActivityChange{
			Activity: profile.Activity{Name: operation, Unit: unit, IsOperation: true}, Time: ns, TimePerAppend: ns, InTotal: true,
			Changes: []profile.Change{{Time: ns, Function: function, Position: "get.go:7"}},
		}
	}
	const gain = "The profiles point to Put (get.go:7): appends take 88 µs less in new."
	for lossNs, want := range map[float64]string{
		1600: gain,
		60e3: gain + " The largest loss is in Get (get.go:7): reads take 60 µs more in new.",
	} {
		changes := []profile.ActivityChange{change("appends", profile.PerAppend, -88e3, "Put"), change("reads", profile.PerRead, lossNs, "Get")}
		if got := summarizeChanges(changes, "new"); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	if got, want := activityHeading(change("reads", profile.PerRead, -0.2, "Get"), "new"), "reads take the same time in new"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
