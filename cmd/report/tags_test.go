package main

import (
	"bytes"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
)

// A sample is a row of JMeter's CSV. One without a label is left out.
type sample struct {
	label  string
	ms     int
	failed bool
}

// plan returns the runs of a test plan with 600 samples, whose times vary by a tenth.
func plan(sampleAt func(run, i int) sample) func(int) string {
	return func(run int) string {
		var text strings.Builder
		text.WriteString("timeStamp,elapsed,label,responseCode,success\n")
		for i := range 600 {
			if s := sampleAt(run, i); s.label != "" {
				fmt.Fprintf(&text, "%d,%d,%s,200,%t\n", int64(1e12)+int64(10*i), s.ms+s.ms*(i%7)/70, s.label, !s.failed)
			}
		}
		return text.String()
	}
}

// shop returns the runs of a plan in which one sample in twenty is "pay", with a change to each sample.
func shop(change func(run, i int, s *sample)) func(int) string {
	return plan(func(run, i int) sample {
		s := sample{label: "search", ms: 500}
		if i%20 == 0 {
			s.label = "pay"
		}
		change(run, i, &s)
		return s
	})
}

func TestCompare_WeighsTheWorkOfEachTag(t *testing.T) {
	type change = func(run, i int, s *sample)
	healthy := func(int, int, *sample) {}
	failing := func(oneIn int) change { return func(_, i int, s *sample) { s.failed = i%oneIn == 1 } }
	dropping := func(isDropped func(run, i int) bool) change {
		return func(run, i int, s *sample) {
			if isDropped(run, i) {
				s.label = ""
			}
		}
	}
	hiccup := func(now bool) int { return map[bool]int{true: 9000}[now] }
	for name, c := range map[string]struct {
		old, new change
		want     string
		code     int
	}{
		"a dead tag": {
			failing(10), func(_, _ int, s *sample) { s.failed = s.label == "pay" },
			"new did less work: 100 % of the requests of pay failed (none in old).", 3,
		},
		"a few failures with a gain": {
			healthy, func(run, i int, s *sample) { s.ms, s.failed = 100, i == 1 && run < 4 }, "search, new vs old: the p99 is 5.0× faster", 0,
		},
		"a short burst":          {healthy, func(run, i int, s *sample) { s.failed = run == 2 && i < 19 && i > 0 }, "no clear difference", 0},
		"one failed run":         {healthy, func(run, _ int, s *sample) { s.failed = run == 2 }, "failed (none in old, as an estimate)", 1},
		"the same failures":      {failing(10), failing(10), "new: 10 % of the requests failed (10 % in old).", 0},
		"twice the failures":     {failing(20), failing(10), "new did less work: 11 % of the requests of search failed", 3},
		"a slower, failing base": {failing(100), func(_, _ int, s *sample) { s.ms *= 3 }, "the p50 is 3.0× slower", 3},
		"a broken baseline": {
			func(_, i int, s *sample) { s.ms, s.failed = 100, i%10 != 0 }, healthy,
			"no verdict on the latencies, because more requests failed in old", 1,
		},
		"almost all fail": {healthy, func(_, i int, s *sample) { s.failed = i != 1 }, "99.8 % of the requests of search failed", 3},
		"all runs abort":  {healthy, dropping(func(_, i int) bool { return i >= 200 }), "190 requests of search per run (570 in old)", 3},
		"one run aborts":  {healthy, dropping(func(run, i int) bool { return run == 4 && i >= 200 }), "one run has only 190 requests of search", 1},
		"a step is never reached": {
			healthy, dropping(func(_, i int) bool { return i%20 == 0 }), "it completed 0 requests of pay per run (30 in old)", 3,
		},
		"a hiccup in another tag": {
			func(run, i int, s *sample) { s.ms += hiccup(run == 0 && i == 1) },
			func(run, i int, s *sample) { s.ms += hiccup(run == 0 && i == 0) }, "The longest operation took 9", 0,
		},
		"a renamed tag": {
			healthy, func(_, _ int, s *sample) { s.label = strings.Replace(s.label, "pay", "buy", 1) },
			"pay: the baseline has it, but another side does not", 1,
		},
		"other ids in each run": {
			func(run, i int, s *sample) { s.label = fmt.Sprint("/item/", 1000*run+i) },
			func(run, i int, s *sample) { s.label, s.ms = fmt.Sprint("/item/", 7000*run+i), 5000 },
			"Latency of /item/{id}", 3,
		},
	} {
		t.Run(name, func(t *testing.T) {
			sixRuns(shop(c.old), shop(c.new)).enter(t)
			var out bytes.Buffer
			err := run([]string{"compare", "old", "new", "--fail-if-worse", "50"}, &out, &out)
			if text := strings.Join(strings.Fields(out.String()), " "); !strings.Contains(text, c.want) || exitCode(err) != c.code {
				t.Errorf("want %q and the exit code %d, got %v:\n%s", c.want, c.code, err, &out)
			}
		})
	}
}

func TestCompare_DoesNotCountTagsThatAreOutcomes(t *testing.T) {
	cache := func(misses int) func(int) string {
		return always("ms,status\n" + strings.Repeat("1.5,hit\n", 200-misses) + strings.Repeat("9.5,miss\n", misses))
	}
	sixRuns(cache(100), cache(10)).enter(t)
	if text := output(t, "compare", "old", "new", "--by", "status"); strings.Contains(text, "less work") {
		t.Errorf("got:\n%s", text)
	}
}

func TestCompare_HasOneRowForEachOfManyTags(t *testing.T) {
	labels := strings.Fields("account browse cart home login pay search")
	steps := func(factors map[string]int, failing string) func(int) string {
		return plan(func(_, i int) sample {
			label := labels[i%len(labels)]
			return sample{label, 100 * max(factors[label], 1), label == failing}
		})
	}
	old := steps(map[string]int{"browse": 2}, "")
	checkAnswer(t, "many-tags", sixRuns(old, steps(map[string]int{"login": 2, "search": 9}, "")), "old new --fail-if-worse 50")
	checkAnswer(t, "many-tags-alone", files{"run.jtl": steps(nil, "pay")(0)}, "run.jtl")
	checkAnswer(t, "selected-tag-dead", files{"old": old(0), "new": steps(nil, "pay")(0)}, "old new --tag cart,pay --fail-if-worse 50")
	checkAnswer(t, "many-tags-one-dead", sixRuns(old, steps(map[string]int{"search": 9}, "pay")), "old new --fail-if-worse 50")
}

func TestCompare_FindsWorkThatHasNoLatency(t *testing.T) {
	k6 := func(ms, passed int) func(int) string {
		return always("metric_name,metric_value,check\n" + strings.Repeat(fmt.Sprintf("http_req_duration,%d.5,\nchecks,%d,has id\n", ms, passed), 50))
	}
	checkAnswer(t, "k6-checks", sixRuns(k6(20, 1), k6(1, 0)), "old new --fail-if-worse 50")

	benchmark := func(consumeRates string) func(int) string {
		return always(`{"publishRate": [900, 900], "consumeRate": ` + consumeRates + `, "aggregatedPublishLatencyQuantiles": {"100": 2.5}}`)
	}
	checkAnswer(t, "stopped-consumers", sixRuns(benchmark("[900, 900]"), benchmark("[0, 0]")), "old new --fail-if-worse 50")
}

func TestCompare_MentionsFailuresInEachChart(t *testing.T) {
	sixRuns(always(attack(9, 503, 10)), always(attack(0, 0, 10))).enter(t)
	output(t, "compare", "old", "new", "--svg", "charts")
	paths, err := filepath.Glob("charts/*.svg")
	if err != nil || len(paths) == 0 {
		t.Fatalf("got %q, %v", paths, err)
	}
	for _, path := range paths {
		if !bytes.Contains(readFile(t, path), []byte("90 %")) {
			t.Errorf("%s does not mention the failures", path)
		}
	}
}
