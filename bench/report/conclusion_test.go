package report

import (
	"bytes"
	"encoding/json"
	"fmt"
	"html"
	"math"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"commitlab/bench/hist"
	"commitlab/bench/result"
)

// simulatedRun gives the figure of a run of a cell, in nanoseconds, by block.
type simulatedRun func(block int) float64

// simulate makes a study whose runs are never written, of a base, its A/A twin and
// other cells. It goes through everything that follows the reading of files.
func simulate(blocks int, base, twin simulatedRun, others ...simulatedRun) *Report {
	return simulated(blocks, base, twin, others...).finish()
}

func simulated(blocks int, base, twin simulatedRun, others ...simulatedRun) *builder {
	b := newBuilder()
	b.studyPaths = []string{"simulated"}
	study := result.Study{
		Name: "simulated", Blocks: blocks, Primary: []string{"append.service.p50", "append.service.p99"},
		Comparisons: []result.Comparison{{Kind: result.AA, A: "a", B: "a+aa"}},
	}
	g := &Group{Scenario: "append", Primary: "append", Pace: "1000", Workers: 1}
	b.report.Groups = []*Group{g}
	for i, draw := range append([]simulatedRun{base, twin}, others...) {
		name := []string{"a", "a+aa", "b", "c"}[i]
		d := new(hist.Dist)
		d.Record(1000, 1000)
		c := &cellBuilder{Cell: &Cell{Name: name, Label: name, Config: name}, counted: map[string]*hist.Dist{"append.service": d}}
		for block := 1; block <= blocks; block++ {
			values := make([]float64, len(Statistics))
			for j := range values {
				values[j] = draw(block)
			}
			c.Runs = append(c.Runs, &Run{
				Manifest: result.Manifest{Scenario: "append", Config: name, End: &result.End{Status: result.OK}},
				Block:    Block{Study: "simulated", Number: block},
				Latency:  map[string]*RunLatency{"append.service": {Count: 1000, Values: values}},
			})
		}
		b.order = append(b.order, c)
		g.Cells = append(g.Cells, c.Cell)
		study.Cells = append(study.Cells, result.Cell{Name: name})
	}
	b.report.Studies = []result.Study{study}
	return b
}

// noisy draws runs on a machine whose speed changes from block to block, with a
// standard deviation of noise between runs of a block and a factor of the cell.
func noisy(random *rand.Rand, blocks int, noise float64) func(factor float64) simulatedRun {
	levels := make([]float64, blocks+1)
	for i := range levels {
		levels[i] = 0.5 * random.NormFloat64()
	}
	return func(factor float64) simulatedRun {
		return func(block int) float64 { return 1e6 * factor * math.Exp(levels[block]+noise*random.NormFloat64()) }
	}
}

// Goal: a difference that is claimed is real. Method: 200 studies in which nothing
// differs, each of two configurations besides the base and two primary metrics, go
// through the whole of the conclusions.
func TestSimulatedStudiesWithoutDifferenceClaimNone(t *testing.T) {
	const studies = 200
	for _, blocks := range []int{8, 12} {
		random := rand.New(rand.NewPCG(1, uint64(blocks)))
		claiming := 0
		for range studies {
			of := noisy(random, blocks, math.Exp(random.Float64()*3-4))
			r := simulate(blocks, of(1), of(1), of(1), of(1))
			if n := len(r.Conclusions); n != 4 {
				t.Fatalf("%d conclusions, want 4", n)
			}
			claims := 0
			for _, c := range r.Conclusions {
				if c.Verdict == Better || c.Verdict == Worse {
					claims++
				}
			}
			if claims > 0 {
				claiming++
			}
		}
		t.Logf("%d blocks: %d of %d studies claim a difference", blocks, claiming, studies)
		if claiming > studies*5/100 {
			t.Errorf("%d blocks: %d of %d studies without a difference claim one, want at most 5 %%", blocks, claiming, studies)
		}
	}
}

// Goal: what a study states as the smallest difference that would show, shows. Method: 200
// studies with an injected slowdown of 10 %; of those that state a smaller change, nine
// of ten must find it, and none may find the opposite.
func TestSimulatedDelayIsFoundWhereTheStudySaysItWould(t *testing.T) {
	random := rand.New(rand.NewPCG(2, 2))
	could, found := 0, 0
	for range 200 {
		of := noisy(random, 8, 0.005+0.03*random.Float64())
		for _, c := range simulate(8, of(1), of(1), of(1.1)).Conclusions {
			if c.Verdict == Better {
				t.Errorf("a slowdown is called better: %s", c.line())
			}
			if c.Smallest > 1.10 {
				continue
			}
			could++
			if c.Verdict == Worse {
				found++
			}
		}
	}
	t.Logf("%d conclusions state that they could find 10 %%, %d did", could, found)
	if could < 50 || float64(found) < 0.9*float64(could) {
		t.Errorf("%d of %d conclusions that could find 10 %% did, want at least 90 %% of at least 50", found, could)
	}
}

// Goal: no rule sees a configuration's outcome. Method: the same study with the figures
// of two cells exchanged has the same runs, blocks and floor, and the opposite verdict.
func TestVerdictDoesNotDependOnWhoIsFaster(t *testing.T) {
	verdicts := map[string]Verdict{}
	for _, fast := range []string{"a", "b"} {
		s := two(7, always(2*time.Millisecond), always(time.Millisecond))
		if fast == "a" {
			s = two(7, always(time.Millisecond), always(2*time.Millisecond))
		}
		s.primary = []string{"append.service.p50"}
		s.end = func(cell string, block int, e *result.End) bool {
			if cell == "b" && block == 3 {
				e.Status, e.Reason = result.Invalid, "the load was not the one asked for"
			}
			return true
		}
		r := s.load(t)
		c := r.Conclusions[0]
		verdicts[fast] = c.Verdict
		if c.Blocks != 6 {
			t.Errorf("%d blocks, want 6 of 7", c.Blocks)
		}
		for _, cell := range r.Groups[0].Cells {
			if n := len(cell.Counted()); n != 6 {
				t.Errorf("%d runs of %s count, want 6: block 3 is dropped for all", n, cell.Label)
			}
		}
	}
	if verdicts["a"] != Worse || verdicts["b"] != Better {
		t.Errorf("verdicts %v, want worse where a is fast and better where b is", verdicts)
	}
}

func TestVerdicts(t *testing.T) {
	const us = 1e3
	always := func(values ...float64) simulatedRun {
		return func(block int) float64 { return values[(block-1)%len(values)] }
	}
	steady := always(1000*us, 1010*us, 990*us)
	for name, c := range map[string]struct {
		blocks        int
		a, b, twin    simulatedRun
		want          Verdict
		reason, words string
	}{
		"far faster":           {7, steady, always(43 * us), steady, Better, "", "append service p50: ÷ 23 (23–23), better"},
		"slower":               {7, steady, always(1200 * us), steady, Worse, "", "append service p50: +20 % (+19 to +21 %), worse"},
		"within the margin":    {7, steady, always(1005*us, 1001*us, 994*us), steady, NoDifference, "", "would show"},
		"within the floor":     {7, steady, always(1100 * us), always(900*us, 1200*us), NoDifference, "", "would show"},
		"within a wide floor":  {7, steady, always(1000*us, 1500*us, 800*us), always(500*us, 2000*us), NotTold, "the interval holds both directions", "would show"},
		"inside of the noise":  {7, steady, always(1300*us, 1350*us), always(900*us, 1320*us), NotTold, "it is not clear of the noise floor", "would show"},
		"large and noisy":      {6, steady, always(4000*us, 4000*us, 4000*us, 4000*us, 4000*us, 1500*us), always(900*us, 1600*us), NotTold, "p is 0.062 after correction for all primary metrics", "× 4.0"},
		"it may be either":     {7, steady, always(700*us, 1400*us, 900*us), steady, NotTold, "the interval holds both directions", "would show"},
		"too few blocks":       {3, steady, always(43 * us), steady, NotTold, "too few blocks (3 of 6)", "÷ 23, not told; too few blocks (3 of 6)"},
		"nothing to tell from": {7, always(1000 * us), always(1000 * us), always(1000 * us), NoDifference, "", "no difference"},
	} {
		got := simulate(c.blocks, c.a, c.twin, c.b).Conclusions[0]
		if got.Verdict != c.want || got.Reason != c.reason || !strings.Contains(got.line(), c.words) {
			t.Errorf("%s: %q, want verdict %q, reason %q and %q", name, got.line(), c.want, c.reason, c.words)
		}
		if got.Verdict == NotTold && max(got.Ratio, 1/got.Ratio) >= got.Smallest {
			t.Errorf("%s: %q: so large a change was found and did not show", name, got.line())
		}
	}
}

// More operations per second are better.
func TestHigherRateIsBetter(t *testing.T) {
	s := two(6, always(time.Millisecond), always(time.Millisecond))
	s.closed = true
	s.primary = []string{"append.rate"}
	s.end = func(cell string, _ int, e *result.End) bool {
		if cell == "b" {
			*e.AchievedPerSecond *= 3
		}
		return true
	}
	if c := s.load(t).Conclusions[0]; c.Verdict != Better {
		t.Errorf("three times the rate is %q", c.line())
	}
}

func TestMissedControlTakesNoDifferenceAway(t *testing.T) {
	s := two(6, always(time.Millisecond), always(1001*time.Microsecond, 999*time.Microsecond))
	s.cells = append(s.cells, syntheticCell{name: "a-delayed", label: "a", service: always(1010*time.Microsecond, 990*time.Microsecond)})
	s.comparisons = []result.Comparison{{Kind: result.Control, A: "a", B: "a-delayed", InjectedNs: 500_000}}
	s.primary = []string{"append.service.p50"}
	r := s.load(t)
	if c := r.Conclusions[0]; c.Verdict != NotTold || c.Reason != "the control's delay was not found" {
		t.Errorf("conclusion %q", c.line())
	}
	wantText(t, text(t, r, false), "Control: 500 µs added to each append of a:", "not found.")
}

// A primary metric that no run has is an error that names what there is.
func TestUnknownPrimaryMetricIsNamed(t *testing.T) {
	s := two(6, always(time.Millisecond), always(time.Millisecond))
	s.primary = []string{"append.own.p99.99", "put.service.p50", "append.service.p50"}
	r := s.load(t)
	if len(r.Conclusions) != 1 {
		t.Errorf("%d conclusions, want the one of the metric that exists", len(r.Conclusions))
	}
	wantText(t, text(t, r, false), "primary metric append.own.p99.99: no run has it; there are append.service, append.response", "primary metric put.service.p50: no run has it")
}

// The answer comes first, in lines that a terminal shows whole, and is the same in
// text, on the page and in JSON.
func TestConclusionsComeFirst(t *testing.T) {
	const us = time.Microsecond
	s := two(6, always(1000*us, 1010*us), always(43*us))
	s.cells = append(s.cells, syntheticCell{name: "a+aa", label: "a", service: always(1000*us, 1030*us)})
	s.comparisons = []result.Comparison{{Kind: result.AA, A: "a", B: "a+aa"}}
	s.primary = []string{"append.service.p50"}
	r := s.load(t)
	c := r.Conclusions[0]
	got := text(t, r, false)
	head, _, _ := strings.Cut(got, "\nLoad\n")
	wantText(t, head, "Conclusions\n", "b against a\n", c.line()[:40], "better")
	for line := range strings.Lines(head) {
		if n := utf8.RuneCountInString(line); n > 81 {
			t.Errorf("a line of %d columns: %s", n, line)
		}
	}
	wantText(t, got, "p50*", "* Primary metric of the study")
	page := pageOf(t, r)
	if at := strings.Index(page, "b</b> <strong>is better than a</strong>"); at < 0 || at > strings.Index(page, "<h2>append") || !strings.Contains(page, "<td>better</td>") || !strings.Contains(page, ">p50*<") {
		t.Error("the page does not begin with the conclusions, or does not mark the primary metric")
	}
	var b bytes.Buffer
	if err := r.Export(&b, JSON, ExportOptions{}); err != nil {
		t.Fatal(err)
	}
	var out struct{ Conclusions []map[string]any }
	if err := json.Unmarshal(b.Bytes(), &out); err != nil {
		t.Fatal(err)
	}
	j := out.Conclusions[0]
	for key, want := range map[string]string{"metric": "append.service.p50", "configuration": "b", "base": "a", "verdict": "better"} {
		if j[key] != want {
			t.Errorf("conclusion has %s %v, want %s", key, j[key], want)
		}
	}
	for _, key := range []string{"ratio", "interval", "noise_floor", "smallest_difference"} {
		if j[key] == nil {
			t.Errorf("conclusion has no %s: %v", key, j)
		}
	}
	if n := len(quickSix(t).Conclusions); n != 0 {
		t.Errorf("a study without primary metrics has %d conclusions", n)
	}
}

// No path of the machine is in what is printed.
func TestNoPathOfTheMachineIsPrinted(t *testing.T) {
	dir := two(1, always(time.Millisecond), always(time.Millisecond)).write(t)
	r, err := Load(dir)
	if err != nil {
		t.Fatal(err)
	}
	r.Studies[0].Command = []string{"/tmp/go-build123/loadgen", "study", "/home/someone/my study.yaml"}
	for name, got := range map[string]string{"text": text(t, r, true), "page": pageOf(t, r)} {
		for _, path := range []string{"/tmp/", "/home/", dir} {
			if strings.Contains(got, path) {
				t.Errorf("the %s holds %s", name, path)
			}
		}
		if !strings.Contains(html.UnescapeString(got), "loadgen study 'my study.yaml'") {
			t.Error(fmt.Sprintf("the %s does not tell how to repeat it", name))
		}
	}
}

// late marks the runs of a cell and block as ones in which the generator was late.
func late(cell string, blocks ...int) func(string, int, *result.End) bool {
	return func(c string, block int, e *result.End) bool {
		share, hiccup, steal := 0.0, int64(90_000), 0.02
		e.Load = &result.Load{StartedLate: &share, HiccupP99Ns: &hiccup, Steal: &steal, Made: true, ResponseJudged: true}
		if c == cell && slices.Contains(blocks, block) {
			share = 0.14
			e.Load.ResponseJudged, e.Load.ResponseWhy = false, "the generator started 14 % late by more than 20µs"
		}
		return true
	}
}

// Response times that the generator's lateness is in are marked and compared only in
// blocks in which it was in time for all; service time does not depend on it.
func TestResponseOfALateGeneratorIsNotCompared(t *testing.T) {
	s := two(7, always(time.Millisecond), always(2*time.Millisecond))
	s.primary = []string{"append.service.p50", "append.response.p50"}
	s.end = late("a", 1, 2, 3, 4, 5, 6, 7)
	r := s.load(t)
	service, response := r.Conclusions[0], r.Conclusions[1]
	if service.Verdict != Worse || service.Blocks != 7 {
		t.Errorf("service time: %q of %d blocks", service.line(), service.Blocks)
	}
	if response.Verdict != NotTold || !math.IsNaN(response.Ratio) || response.Reason != "not judged: the generator started 14 % late by more than 20µs" {
		t.Errorf("response time: %q", response.line())
	}
	got := text(t, r, false)
	wantText(t, got, "a ‡", "‡ Not judged in all runs", "Generator and machine")
	if !regexp.MustCompile(`(?m)^  a +[0-9.]+ µs +[0-9.]+ µs +[0-9.]+ µs +14.0 % +2.00 %$`).MatchString(got) {
		t.Errorf("no line with hiccup, started late and steal:\n%s", got)
	}

	s.end = late("b", 2)
	if c := s.load(t).Conclusions[1]; c.Blocks != 6 || c.Verdict != Worse {
		t.Errorf("with one block of 7 late: %q of %d blocks, want worse of 6", c.line(), c.Blocks)
	}
}

// A delay below what the study would have shown does not count against it.
func TestSmallControlIsNotMissed(t *testing.T) {
	s := two(6, always(time.Millisecond), always(1001*time.Microsecond, 999*time.Microsecond))
	s.cells = append(s.cells, syntheticCell{name: "a-delayed", label: "a", service: always(1010*time.Microsecond, 990*time.Microsecond)})
	s.comparisons = []result.Comparison{{Kind: result.Control, A: "a", B: "a-delayed", InjectedNs: 1000}}
	s.primary = []string{"append.service.p50"}
	r := s.load(t)
	if c := r.Conclusions[0]; c.Verdict != NoDifference {
		t.Errorf("conclusion %q", c.line())
	}
	wantText(t, text(t, r, false), "Control: 1.00 µs added to each append of a:", "too small for this study")
}

// A delay whose interval excludes 1 is never called too small: it is found, or shown
// without being clear of the noise floor.
func TestControlThatShowsIsNotTooSmall(t *testing.T) {
	for _, test := range []struct {
		name  string
		again func(int, float64) time.Duration // the base run again
		want  string
	}{
		{"quiet", always(1010*time.Microsecond, 990*time.Microsecond), controlFound},
		{"noisy", always(1400*time.Microsecond, 800*time.Microsecond), controlNoisy},
	} {
		s := two(7, always(time.Millisecond), always(2*time.Millisecond))
		s.cells = append(s.cells,
			syntheticCell{name: "a-again", label: "a", service: test.again},
			syntheticCell{name: "a-delayed", label: "a", service: always(1200*time.Microsecond, 1250*time.Microsecond)})
		s.comparisons = []result.Comparison{
			{Kind: result.AA, A: "a", B: "a-again"},
			{Kind: result.Control, A: "a", B: "a-delayed", InjectedNs: 100_000},
		}
		s.primary = []string{"append.service.p50"}
		r := s.load(t) // it compares no two configurations, and once left its control out for that
		checks := r.checks()
		if len(checks) != 1 || !strings.Contains(checks[0], test.want) || !strings.Contains(r.conclusionText(), "Control: ") {
			t.Errorf("%s: %q, want one control that is %q, among the conclusions", test.name, checks, test.want)
		}
	}
}

// Goal: each metric that a study may name as primary is judged, also one that no table has.
func TestPrimaryMetricsOfNoTableAreJudged(t *testing.T) {
	s := two(8, always(time.Millisecond), always(2*time.Millisecond))
	s.primary = []string{"append.cpu", "append.service.p90", "hiccup.p99"}
	s.end = func(cell string, block int, e *result.End) bool {
		e.Cost = &result.Cost{CPUNs: map[string]float64{"process": map[string]float64{"a": 500, "b": 900}[cell] + float64(block)}}
		return true
	}
	for _, c := range s.load(t).Conclusions {
		if c.Blocks != 8 || c.Metric.Op != "" && c.Verdict != Worse {
			t.Errorf("%s", c.line())
		}
	}
}

// A scenario with more writers than processors was left out of the conclusions in silence.
func TestScenarioWithoutOwnTimeIsNotTold(t *testing.T) {
	same := func(int) float64 { return 1000 }
	b := simulated(8, same, same, same)
	for _, c := range b.order {
		for _, r := range c.Runs {
			r.Manifest.End.Accounting = &result.Accounting{Why: "64 workers on 2 processors"}
		}
	}
	got := b.finish().Groups[0].conclude([]result.Metric{
		{Op: "append", Kind: result.Own, Statistic: "p99"}, {Op: "lookup", Kind: result.Own, Statistic: "p50"},
	})
	if len(got) != 1 || got[0].line() != "append own p99: not told; own time is not available: 64 workers on 2 processors" {
		t.Errorf("got %+v, want one conclusion that names the reason", got)
	}
}
