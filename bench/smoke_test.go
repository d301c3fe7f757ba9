package bench

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	"github.com/HdrHistogram/hdrhistogram-go"

	"commitlab/bench/internal/configs"
)

func TestBenchmarks_ReportTimesWriteLogsAndCleanUp(t *testing.T) {
	if testing.Short() {
		t.Skip("runs every benchmark; not with -short")
	}
	dir, logs := t.TempDir(), t.TempDir()
	out, err := exec.Command(os.Args[0], "-test.run=^$", "-test.bench=.", "-test.benchtime=2x", "-test.short",
		"-messages=100", "-dir", dir, "-hlog", logs).CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	if left, err := os.ReadDir(dir); err != nil || len(left) > 0 {
		t.Errorf("the benchmarks left %v behind; error %v", left, err)
	}
	for _, job := range []string{"Write", "Replay", "Pipeline", "Find", "Restart"} {
		for _, config := range []string{"plain", "tuned"} {
			if !regexp.MustCompile(`(?m)^Benchmark` + job + `/config=` + config + `/.* [1-9][0-9.]* cpu-ns/`).Match(out) {
				t.Errorf("%s reports no CPU time for %s\n%s", job, config, out)
			}
		}
	}
	for _, config := range configs.All {
		const numbers = `\s+2\s.* ns/op`
		result := regexp.MustCompile(`(?m)^Benchmark(\w+)/config=` + config.Name + `(/\w+=\w+)?\S*` + numbers)
		var reported []string
		for _, match := range result.FindAllStringSubmatch(string(out), -1) {
			reported = append(reported, match[1]+match[2])
		}
		logged := loggedOperations(t, filepath.Join(logs, config.Name))
		if len(reported) == 0 || !slices.Equal(reported, logged) {
			t.Errorf("%s has results for %q and histograms for %q, want the same\n%s",
				config.Name, reported, logged, out)
		}
	}
}

func TestBenchmarks_ReportOnlyPercentilesWithEnoughOperations(t *testing.T) {
	for operations, want := range map[string][]string{
		"439x":  {"p50-ns"},
		"4399x": {"p50-ns", "p99-ns"},
		"4400x": {"p50-ns", "p99-ns", "p99.9-ns"},
	} {
		out, err := exec.Command(os.Args[0], "-test.run=^$", "-test.bench=Lookup$/plain", "-test.benchtime="+operations,
			"-messages=100", "-dir", t.TempDir()).CombinedOutput()
		got := regexp.MustCompile(`p[0-9.]+-ns`).FindAllString(string(out), -1)
		if err != nil || !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q; error %v\n%s", operations, got, want, err, out)
		}
	}
}

// loggedOperations returns the tags of the only log in dir. Each histogram must have two values.
func loggedOperations(t *testing.T, dir string) (tags []string) {
	paths, err := filepath.Glob(filepath.Join(dir, "*.hlog"))
	if err != nil || len(paths) != 1 {
		t.Fatalf("%s has the logs %q, want one; error %v", dir, paths, err)
	}
	file, err := os.Open(paths[0])
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	reader := hdrhistogram.NewHistogramLogReader(file)
	for {
		histogram, err := reader.NextIntervalHistogram()
		if err != nil {
			t.Fatal(err)
		}
		if histogram == nil {
			return tags
		}
		if histogram.TotalCount() != 2 {
			t.Errorf("%s: %s has %d values, want 2", paths[0], histogram.Tag(), histogram.TotalCount())
		}
		tags = append(tags, histogram.Tag())
	}
}
