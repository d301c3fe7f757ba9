package main

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// Each directory in testdata/releases is a result that a release has written, with one block. Most are
// shortened to two metrics. A release that changes the shape of a result adds one.
func TestShow_OpensTheResultsOfEveryRelease(t *testing.T) {
	type table struct{ title, configs, appendP99 string }
	for release, tables := range map[string][]table{
		"0.1": {{"100 appends/s on gp3", "rocketmq +tuned", "26.3 ms +21.6 ms"}},
		"0.2": {{"appends/s", "plain +tuned", "3.72 ms +674 µs"}},
		"0.3": {
			{"10,000 appends/s in condition writer", "plain +plain-mlock", "27.9 ms +43.0 ms"},
			{"20,000 appends/s in condition held", "tuned +tuned-blocking", "6.08 ms +4.65 ms"},
		},
		"0.4": {
			{"10,000 appends/s in condition ample", "plain +plain-warm", "22.7 ms +14.9 ms"},
			{"20,000 appends/s in condition lookups", "plain +plain-random", "16.8 ms +3.71 ms"},
		},
		"0.5": {{"appends/s on real,fs=ext4", "plain +tuned", "812 µs +675 µs"}},
		"0.6": {{"5,000 appends/s", "plain +tuned", "454 µs +282 µs"}},
		"0.8": {{"5,000 appends/s", "plain +tuned", "908 µs +592 µs"}},
		"0.9": {{"by message size", "1 KiB +4 KiB", "plain +19.2 ms +63.4 ms"}},
	} {
		dir := filepath.Join("testdata/releases", release)
		text := output(t, dir, "--html", filepath.Join(t.TempDir(), "report.html"))
		shown := strings.Split(text, "\nLatency ")[1:]
		if len(shown) != len(tables) {
			t.Errorf("%s has %d tables, want %d:\n%s", release, len(shown), len(tables), text)
			continue
		}
		for i, want := range tables {
			pattern := `(?s)^[^\n]*` + want.title + `.* ` + want.configs + `\n.*append p99 +` + want.appendP99
			if !regexp.MustCompile(pattern).MatchString(shown[i]) {
				t.Errorf("%s: want a table with %q, got:\n%s", release, want, shown[i])
			}
		}
		output(t, "export", dir, "--format", "json")
	}
}

func TestShow_KeepsTheConditionsOfAResultApart(t *testing.T) {
	const dir = "testdata/releases/0.4"
	for _, c := range []struct{ args, want []string }{
		{[]string{dir}, []string{"Condition ample. Workload ample: 8 KiB", "Condition lookups. Workload lookups: 1 KiB"}},
		{[]string{dir, "--baseline", "plain-warm"}, []string{"plain vs plain-warm in", "plain-random vs plain in"}},
		{[]string{dir + "/runs/plain@lookups"}, []string{"in condition lookups", "16.8 ms"}},
		{[]string{"export", dir, "--format", "bench"}, []string{"disk: ample\n", "disk: lookups\n"}},
		{[]string{"compare", dir, dir}, []string{"plain in condition ample", "plain in condition lookups"}},
	} {
		text := output(t, c.args...)
		for _, want := range c.want {
			if !strings.Contains(text, want) {
				t.Errorf("report %v: want %q in:\n%s", c.args, want, text)
			}
		}
	}
}
