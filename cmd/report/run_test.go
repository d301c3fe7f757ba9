package main

import (
	"bytes"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"commitlab/bench/result"
	"commitlab/bench/result/hist"
)

// study writes one block of the configurations one and two, and returns the directory.
func study(t *testing.T, status result.Status) string {
	t.Helper()
	load := result.Load{Duration: time.Second, Offered: 1000}
	dir, err := result.Create(t.TempDir(), result.Study{
		Name:      "small",
		Blocks:    1,
		Configs:   []result.Config{{Name: "one"}, {Name: "two"}},
		Disks:     []result.Disk{{Steps: []result.Load{load}}},
		Objective: result.DefaultObjective,
	})
	if err != nil {
		t.Fatal(err)
	}
	defer dir.Close()
	values := new(hist.Dist)
	values.Record(3000, 1000)
	for _, config := range []string{"one", "two"} {
		err := dir.Save(&result.Run{
			Config: config, Block: 1, Status: status,
			Steps: []result.Step{
				{
					Load:         load,
					Achieved:     1000,
					Dispatched:   1000,
					MetObjective: true,
					Latency:      map[result.Metric]result.Summary{result.Append: result.Summarize(values)},
				},
			},
			Intervals: []result.Interval{{Metric: result.Append, End: time.Second, Values: values}},
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	return dir.Path()
}

// output runs the command and returns its standard output. The command must succeed and write
// nothing to standard error.
func output(t *testing.T, args ...string) string {
	t.Helper()
	var stdout, stderr bytes.Buffer
	if err := run(args, &stdout, &stderr); err != nil {
		t.Fatalf("report %s: %v", strings.Join(args, " "), err)
	}
	if stderr.Len() > 0 {
		t.Errorf("report %s wrote to stderr: %s", strings.Join(args, " "), stderr.String())
	}
	return stdout.String()
}

func TestRun_PrintsTheSameBytesTwice(t *testing.T) {
	dir, page := study(t, result.OK), filepath.Join(t.TempDir(), "page.html")
	all := func() string {
		text := output(t, dir, "--html", page) + string(readFile(t, page))
		for _, format := range []string{"csv", "json", "bench", "svg"} {
			text += output(t, "export", "--format", format, dir)
		}
		return text
	}
	if first := all(); first != all() || !strings.Contains(first, "3.00 µs") {
		t.Errorf("the output differs between two calls, or has no latency:\n%s", first)
	}
}

func TestRun_ListsTheBaselineFirst(t *testing.T) {
	text := output(t, study(t, result.OK), "--baseline", "two")
	if two, one := strings.Index(text, " two"), strings.Index(text, " one"); two < 0 || one < two {
		t.Errorf("two is not the first column:\n%s", text)
	}
}

func TestHelp_Fits80Columns(t *testing.T) {
	for _, command := range []string{"", "show", "export", "compare", "profile"} {
		text := output(t, strings.Fields(command+" --help")...)
		if text == "" {
			t.Errorf("report %s --help prints nothing", command)
		}
		for _, line := range strings.Split(text, "\n") {
			if len([]rune(line)) > 80 {
				t.Errorf("report %s --help: more than 80 columns: %s", command, line)
			}
		}
	}
}

func TestRun_ReportsErrors(t *testing.T) {
	dir, corrupt := study(t, result.OK), study(t, result.OK)
	writeFile(t, filepath.Join(corrupt, "runs", "one", "1", "latency.hlog"), nil)
	unfinished := profiled(t, "f", time.Second)
	if err := os.Remove(filepath.Join(unfinished, result.ProfilesDir, "tuned", "run.json")); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		args []string
		code int
		want string
	}{
		{nil, 2, "result"},
		{[]string{"export", "--format", "xlsx", dir}, 2, "csv"},
		{[]string{dir, "--baseline", "three"}, 2, "one, two"},
		{[]string{filepath.Join(dir, "runs")}, 1, "study.json"},
		{[]string{corrupt}, 1, "latency.hlog"},
		{[]string{study(t, result.Crashed)}, 1, "crashed"},
		{[]string{dir, "--html", filepath.Join(dir, "none", "page.html")}, 1, "page.html"},
		{[]string{"profile", dir}, 1, "--profile cpu"},
		{[]string{"profile", unfinished}, 1, "go tool pprof"},
		{[]string{"profile", "--kind", "trace", dir}, 2, "wall"},
		{[]string{"profile", "-flames", dir}, 2, "-flames"},
		{[]string{"profile", dir, dir, dir}, 2, "got 3 runs"},
	} {
		err := run(c.args, io.Discard, io.Discard)
		if exitCode(err) != c.code || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%q: error %v, want exit code %d and a mention of %q", c.args, err, c.code, c.want)
		}
	}
}
