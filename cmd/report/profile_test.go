package main

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	pprof "github.com/google/pprof/profile"

	"commitlab/bench/explain"
	"commitlab/bench/explain/profile"
	"commitlab/bench/report"
	"commitlab/bench/result"
)

// profiled writes a result with a profiled run at 10,000 messages per second and returns its
// directory. The CPU profile has 100 samples per second in the given function.
func profiled(t *testing.T, function string, length time.Duration) string {
	t.Helper()
	root := t.TempDir()
	dir := filepath.Join(root, result.ProfilesDir, "tuned")
	if err := os.MkdirAll(dir, 0o777); err != nil {
		t.Fatal(err)
	}
	half := result.Step{Usage: result.Usage{Messages: int64(5000 * length.Seconds())}}
	run := &result.Run{Config: "tuned", Status: result.OK, Steps: []result.Step{half, half}}
	if err := result.SaveProfiled(dir, run); err != nil {
		t.Fatal(err)
	}
	const period = int64(10 * time.Millisecond)
	samples := 100 * int64(length/time.Second)
	f := &pprof.Function{ID: 1, Name: function}
	l := &pprof.Location{ID: 1, Line: []pprof.Line{{Function: f}}}
	p := &pprof.Profile{
		SampleType: []*pprof.ValueType{{Type: "samples", Unit: "count"}, {Type: "cpu", Unit: "nanoseconds"}},
		PeriodType: &pprof.ValueType{Type: "cpu", Unit: "nanoseconds"}, Period: period, DurationNanos: int64(length),
		Function: []*pprof.Function{f}, Location: []*pprof.Location{l},
		Sample: []*pprof.Sample{{Location: []*pprof.Location{l}, Value: []int64{samples, samples * period}}},
	}
	var b bytes.Buffer
	if err := p.Write(&b); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(profile.CPU.Path(dir), b.Bytes(), 0o666); err != nil {
		t.Fatal(err)
	}
	return root
}

// top runs report profile -top and returns the output.
func top(t *testing.T, args ...string) string {
	t.Helper()
	return process(t, append([]string{"profile", "-top"}, args...)...)
}

func TestProfile_ShowsOneRunOrDifference(t *testing.T) {
	if testing.Short() {
		t.Skip("too slow for -short")
	}
	a, b := profiled(t, "old.copy", 30*time.Second), profiled(t, "new.copy", 60*time.Second)
	got := top(t, a)
	scaled := regexp.MustCompile(`(?m)^ +100s +100% .* old.copy$`)
	if !scaled.MatchString(got) || !strings.Contains(got, "1,000,000 messages") {
		t.Errorf("no line of 100 µs per message, that is 100 s per million:\n%s", got)
	}
	got = top(t, "--kind", "cpu", a, b)
	for _, line := range []string{` +-100s .* old.copy$`, ` +100s .* new.copy$`} {
		if !regexp.MustCompile(`(?m)^` + line).MatchString(got) {
			t.Errorf("no line %s:\n%s", line, got)
		}
	}
	if got := top(t, a, "-focus", "^new", b); strings.Contains(got, "old.copy") || !strings.Contains(got, "new.copy") {
		t.Errorf("not the one function asked for:\n%s", got)
	}
}

func TestProfile_WarnsOfTooFewSamples(t *testing.T) {
	if testing.Short() {
		t.Skip("too slow for -short")
	}
	for length, want := range map[time.Duration]bool{time.Second: true, time.Minute: false} {
		if got := top(t, profiled(t, "copy", length)); strings.Contains(got, "--duration") != want {
			t.Errorf("%v: want a warning: %v; got\n%s", length, want, got)
		}
	}
}

// explained writes a directory of loadgen explain, in which each configuration stalls for 3 s in the
// function CONFIG.wait.
func explained(t *testing.T, configs ...string) string {
	t.Helper()
	var traced []report.Traced
	for _, config := range configs {
		f := &pprof.Function{ID: 1, Name: config + ".wait"}
		stack := []*pprof.Location{{ID: 1, Line: []pprof.Line{{Function: f}}}}
		p := &pprof.Profile{
			SampleType: []*pprof.ValueType{{Type: "delay", Unit: "nanoseconds"}},
			Function:   []*pprof.Function{f},
			Location:   stack,
			Sample:     []*pprof.Sample{{Location: stack, Value: []int64{3e9}}},
		}
		traced = append(traced, report.Traced{Config: config, Explanation: &explain.Explanation{Profile: p}})
	}
	dir := t.TempDir()
	if err := report.SaveStalls(dir, "title", traced); err != nil {
		t.Fatal(err)
	}
	return dir
}

func TestProfile_OpensAFileOrAnExplanationUnscaled(t *testing.T) {
	dir := explained(t, "plain", "tuned")
	for _, args := range [][]string{{filepath.Join(dir, "plain.stalls.pprof")}, {dir, "-tagfocus", "config=plain"}} {
		got := top(t, args...)
		if !regexp.MustCompile(`(?m)^ +3s .* plain.wait$`).MatchString(got) || strings.Contains(got, "tuned.wait") {
			t.Errorf("%q: want only the 3 s of plain, got:\n%s", args, got)
		}
	}
}

func TestProfile_DoesNotSubtractDifferentScales(t *testing.T) {
	dir := profiled(t, "copy", time.Second)
	file := profile.CPU.Path(filepath.Join(dir, result.ProfilesDir, "tuned"))
	err := run([]string{"profile", "-top", dir, file}, io.Discard, io.Discard)
	if exitCode(err) != 2 {
		t.Errorf("got %v, want a usage error", err)
	}
}

func TestProfile_NamesTheChangedFunctionInAShortAnswer(t *testing.T) {
	a := profiled(t, "commitlab/engine.(*Store).Query", 30*time.Second)
	b := profiled(t, "commitlab/engine.(*Store).Put", 30*time.Second)
	got := process(t, "profile", a, b)
	for _, want := range []string{`appends take 100 µs more in B\n +\+100 µs +CPU +engine.\(\*Store\).Put`, "fewer than 5"} {
		if !regexp.MustCompile(want).MatchString(got) {
			t.Errorf("%s is missing in:\n%s", want, got)
		}
	}
}

func TestProfile_RefusesDifferentLoadsUnlessForced(t *testing.T) {
	a, b := profiled(t, "copy", time.Second), profiled(t, "copy", time.Second)
	inResult := filepath.Join(result.ProfilesDir, "tuned")
	faster := result.Step{Load: result.Load{Offered: 20_000}, Usage: result.Usage{Messages: 20_000}}
	record := &result.Run{Config: "tuned", Status: result.OK, Steps: []result.Step{faster}}
	if err := result.SaveProfiled(filepath.Join(b, inResult), record); err != nil {
		t.Fatal(err)
	}
	fileA, fileB := profile.CPU.Path(filepath.Join(a, inResult)), profile.CPU.Path(filepath.Join(b, inResult))
	for _, args := range [][]string{{a, b}, {a, b, "-top"}, {fileA, fileB}} {
		args = append([]string{"profile"}, args...)
		if err := run(args, io.Discard, io.Discard); exitCode(err) != 2 || !strings.Contains(err.Error(), "20,000 appends/s") {
			t.Errorf("%q: got %v, want a usage error with the loads", args, err)
		}
		process(t, append(args, "--force")...)
	}
}

func TestProfile_ShowsADifferenceOfFilesInFewLinesAndReadableUnits(t *testing.T) {
	got := process(t, "profile", "../../profiles/plain.wall.pprof", "../../profiles/tuned.wall.pprof")
	if strings.Count(got, "\n") > 50 || regexp.MustCompile(`\d{5}ns`).MatchString(got) {
		t.Errorf("got:\n%s", got)
	}
}

func TestProfile_SavesAFlameGraphThatNeedsNoServer(t *testing.T) {
	t.Setenv("HOME", "") // as in some services and containers
	t.Setenv("XDG_CONFIG_HOME", "")
	path := filepath.Join(t.TempDir(), "graph.html")
	process(t, "profile", explained(t, "plain"), "--html", path)
	page, err := os.ReadFile(path)
	if err != nil || !bytes.Contains(page, []byte("plain.wait")) || regexp.MustCompile(`<(script|link)[^>]* (src|href)=`).Match(page) {
		t.Errorf("the page has no function, or loads another file; error %v", err)
	}
}

func TestShow_LinksFlameGraphsAgainstAnotherBaseline(t *testing.T) {
	dir := t.TempDir()
	err := os.CopyFS(dir, os.DirFS("../../results/reference-quick"))
	for _, config := range []string{"plain", "tuned"} {
		profiles := filepath.Join(dir, result.ProfilesDir, config)
		recorded := filepath.Join(profiled(t, config+".copy", time.Second), result.ProfilesDir, "tuned")
		step := result.Step{Usage: result.Usage{Messages: 5000}}
		err = errors.Join(err, os.CopyFS(profiles, os.DirFS(recorded)),
			result.SaveProfiled(profiles, &result.Run{Config: config, Status: result.OK, Steps: []result.Step{step}}))
	}
	if err != nil {
		t.Fatal(err)
	}
	page := filepath.Join(dir, "other.html")
	output(t, dir, "--baseline", "tuned", "--html", page)
	link := regexp.MustCompile(`href="(profiles/plain/cpu-vs-tuned.html)"`).FindSubmatch(readFile(t, page))
	if link == nil || len(readFile(t, filepath.Join(dir, string(link[1])))) == 0 {
		t.Error("the page has no link to a flame graph")
	}
}
