package main

import (
	"bytes"
	"flag"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"commitlab/bench/result/hist"
)

var update = flag.Bool("update", false, "write the golden files in testdata/answers")

var originPattern = regexp.MustCompile(`\ncommitlab [\d.]+:\s+report compare .*\n`)

func TestCompare_EndsWithItsCommandAndThoseOfTheResults(t *testing.T) {
	const runs = "../../results/reference-quick/runs/"
	var out bytes.Buffer
	if err := run([]string{"compare", runs + "plain", runs + "tuned", "--format", "markdown"}, &out, &out); err != nil {
		t.Fatal(err)
	}
	want := `commit \w+.*:\s+loadgen.*\s+commitlab [\d.]+:\s+report compare \S+plain \S+tuned --format markdown\n$`
	if !regexp.MustCompile(want).MatchString(out.String()) {
		t.Errorf("nothing matches %s in:\n%s", want, &out)
	}
}

// files maps relative paths to their contents.
type files map[string]string

// enter writes the files to a new directory, which becomes the working directory.
func (f files) enter(t *testing.T) {
	t.Chdir(t.TempDir())
	for path, text := range f {
		if err := os.MkdirAll(filepath.Dir(path), 0o777); err != nil {
			t.Fatal(err)
		}
		writeFile(t, path, []byte(text))
	}
}

// checkAnswer compares the output and the exit code of report compare with a golden file.
func checkAnswer(t *testing.T, name string, inputs files, args string) {
	t.Run(name, func(t *testing.T) {
		golden, err := filepath.Abs(filepath.Join("testdata", "answers", name+".txt"))
		if err != nil {
			t.Fatal(err)
		}
		inputs.enter(t)
		out := bytes.NewBufferString("$ report compare " + args + "\n")
		if err = run(strings.Fields("compare "+args), out, out); err != nil {
			fmt.Fprintln(out, "report:", err)
		}
		fmt.Fprintln(out, "exit code", exitCode(err))
		// The version changes with each release, and the first line already has the command.
		out = bytes.NewBuffer(originPattern.ReplaceAll(out.Bytes(), nil))
		if *update {
			writeFile(t, golden, out.Bytes())
		}
		if diff := cmp.Diff(string(readFile(t, golden)), out.String()); diff != "" {
			t.Errorf("the answer differs (-want +got); -update accepts it:\n%s", diff)
		}
	})
}

// ramp returns 5,000 latencies, one per line, that rise evenly from 1,000 to 2,000 times a factor.
func ramp(factor int) string {
	var text strings.Builder
	for i := range 5000 {
		fmt.Fprintln(&text, (1000+i/5)*factor)
	}
	return text.String()
}

// sixRuns returns the directories old and new, each with six lists.
func sixRuns(oldRun, newRun func(run int) string) files {
	f := files{}
	for run := range 6 {
		f[fmt.Sprintf("old/%d.txt", run)], f[fmt.Sprintf("new/%d.txt", run)] = oldRun(run), newRun(run)
	}
	return f
}

func always(text string) func(int) string { return func(int) string { return text } }

// interval returns a line of an interval log with 5,000 equal values. fields precede the histogram.
func interval(fields string, ns int64) string {
	var values hist.Dist
	values.Record(ns, 5000)
	return fmt.Sprintf("%s,0,%s\n", fields, new(hist.Encoder).Encode(&values))
}

const gated = "old new --unit us --fail-if-worse 50"

func TestCompare_NeverCallsALargeDifferenceNone(t *testing.T) {
	usual := always(ramp(1))
	checkAnswer(t, "equal", sixRuns(usual, usual), gated)
	checkAnswer(t, "one-slow-run", sixRuns(usual, func(run int) string { return ramp(1 + 49*(run/5)) }), gated)
	checkAnswer(t, "varying-runs", sixRuns(usual, func(run int) string { return ramp(1 + run%2) }), gated)
	for name, longest := range map[string]string{"stall": "800000\n", "hiccup": "20000\n"} {
		checkAnswer(t, name, sixRuns(usual, func(run int) string { return ramp(1) + strings.Repeat(longest, run/5) }), gated)
	}
	misses := func(n int) string { return strings.Repeat("100\n", 5000-n) + strings.Repeat("5000\n", n) }
	checkAnswer(t, "more-misses", sixRuns(always(misses(100)), always(misses(2000))), gated)
	checkAnswer(t, "fewer-misses", sixRuns(always(misses(2000)), always(misses(150))), gated)
	// The slow operations spread from 0.1 to 1 ms in one continuous tail, which begins earlier or later.
	tail := func(n int) string {
		text := strings.Repeat("100\n", 4900-n) + strings.Repeat("1000\n", 100)
		for i := range n {
			text += fmt.Sprintln(int(100 * math.Pow(10, float64(i)/float64(n))))
		}
		return text
	}
	checkAnswer(t, "wider-tail", sixRuns(always(tail(500)), always(tail(2000))), gated)

	// Whole milliseconds hid a regression in github.com/apache/iggy/issues/4021.
	zeros := always(strings.Repeat("0\n", 5000))
	checkAnswer(t, "zero-baseline", sixRuns(zeros, always(strings.Repeat("22\n", 5000))), "old new --unit ms --fail-if-worse 50")
	checkAnswer(t, "only-zeros", sixRuns(zeros, zeros), "old new --unit ms --fail-if-worse 50")
	checkAnswer(t, "wrong-unit", sixRuns(always(ramp(100)), always(ramp(200))), "old new --unit s --fail-if-worse 50")
	checkAnswer(t, "minutes", sixRuns(usual, always(ramp(2))), "old new --unit s --fail-if-worse 50")

	reads := interval("Tag=READ,0,1", 1000)
	checkAnswer(t, "new-tag", sixRuns(always(reads), always(reads+interval("Tag=SCAN,0,1", 9000))), gated)
}

// YCSB writes a log for each operation; see github.com/brianfrankcooper/YCSB/issues/1059.
func TestCompare_KeepsOperationsApart(t *testing.T) {
	ycsb := func(operation string, ns int64) string {
		return "#[Logging for: " + operation + "]\n" + interval("0,1", ns)
	}
	checkAnswer(t, "ycsb", files{
		"old/1.hdr": ycsb("READ", 1000), "old/2.hdr": ycsb("UPDATE", 1000),
		"new/1.hdr": ycsb("READ", 1000), "new/2.hdr": ycsb("UPDATE", 50_000),
	}, gated)

	named := files{}
	for run := range 6 {
		for path, ns := range map[string]int64{"old/read": 1000, "old/write": 1000, "new/read": 1000, "new/write": 2000} {
			named[fmt.Sprintf("%s-run%d.hlog", path, run)] = interval("0,1", ns)
		}
	}
	checkAnswer(t, "operations-in-names", named, gated)

	for _, names := range []string{"a b c", "run-1 run-2 run-3", "3fa9c2 ab12cd 77de01", "2026-01-05T10 2026-01-06T11 2026-01-07T09"} {
		runs := files{}
		for name := range strings.FieldsSeq(names) {
			runs["logs/"+name+".hlog"] = interval("0,1", 1000)
		}
		runs.enter(t)
		if text := output(t, "compare", "logs", "logs", "--unit", "ns"); !strings.Contains(strings.Join(strings.Fields(text), " "), "logs 3 3") {
			t.Errorf("%s: want three runs, got\n%s", names, text)
		}
	}
}

func TestCompare_NamesTheSidesByWhatDiffers(t *testing.T) {
	const long = "latency-of-the-payment-service-"
	for paths, want := range map[[2]string]string{
		{"before/latency.txt", "after/latency.txt"}:                    "after vs before",
		{"ci/12/out/latency.txt", "ci/13/out/latency.txt"}:             "13 vs 12",
		{long + "v1.2-at-10k.txt", long + "v1.3-at-10k.txt"}:           "v1.3 vs v1.2",
		{long + "1-2.txt", long + "2-1.txt"}:                           "2-1 vs 1-2",
		{strings.Repeat("x", 40) + "1", strings.Repeat("x", 40) + "2"}: "xx2 vs …xx",
	} {
		files{paths[0]: "1\n", paths[1]: "1\n"}.enter(t)
		if text := output(t, "compare", paths[0], paths[1], "--unit", "ms"); !strings.Contains(text, want) {
			t.Errorf("%s: want %q, got\n%s", paths, want, text)
		}
	}
}
