package main

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"commitlab/bench/compare"
	"commitlab/bench/report"
)

// fakeBenchmarks writes a program that stands for a build of the Go benchmarks. It runs the commands if it
// is asked for Replay, and otherwise reports 100 ns.
func fakeBenchmarks(t *testing.T, forReplay string) (path string) {
	path = filepath.Join(t.TempDir(), "bench.test")
	script := "#!/bin/sh\nns=100\ncase $2 in *Replay*) " + forReplay + " ;; esac\n" +
		"echo \"BenchmarkJob/config=tuned-2 1 $ns cpu-ns/message $ns ns/message 1000000 memory-B\"\n"
	if err := os.WriteFile(path, []byte(script), 0o777); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestJobs_DecideTheGateAndOpenTheAnswer(t *testing.T) {
	for _, c := range []struct {
		replay, firstSentence string
		code                  int
	}{
		{":", "no clear difference.", exitOK},
		{"ns=300", "“Replay 100 B” takes 3.0× the CPU time.", 3},
		{"echo '  jobs.go:7: lost a message'; exit 1", "“Replay 100 B” failed (exit status 1): jobs.go:7: lost a message.", 3},
		{"exit 0", "no clear difference.", exitFailed},
	} {
		t.Setenv("COLUMNS", "200")
		out := t.TempDir()
		stdout, stderr, code := call(t, time.Hour, "study", "--config", "plain,tuned", "--out", out, "--blocks", "6",
			"--benchmarks", fakeBenchmarks(t, ":")+","+fakeBenchmarks(t, c.replay),
			"--jobs", "replay 100|find", "--job-time", "0s", "--fail-if-worse", "50")
		want := "tuned vs plain at full speed: " + c.firstSentence + "\n"
		if code != c.code || !strings.HasPrefix(stdout, want) {
			t.Errorf("%s: got the code %d, want %d with %q\n%s", c.replay, code, c.code, want, stdout)
		}
		if code == exitOK && !strings.Contains(stderr, "covered 2 jobs at full speed") {
			t.Errorf("the pass does not say what it covered:\n%s", stderr)
		}
		saved := readResult(t, out)
		page, err := os.ReadFile(filepath.Join(saved.Dirs[0], "report.html"))
		if len(saved.Jobs) == 0 || len(saved.Runs) > 0 || !strings.Contains(string(page), "Replay 100 B") {
			t.Errorf("%s: the result has %d jobs, %d runs and no page that lists the jobs; error %v",
				c.replay, len(saved.Jobs), len(saved.Runs), err)
		}
		tables, err := compare.Analyze(saved, defaultBaseline)
		if err != nil {
			t.Fatal(err)
		}
		for _, format := range []string{"json", "csv", "bench", "svg"} {
			if err := report.Export(io.Discard, format, tables); (err == nil) != (format == "json") {
				t.Errorf("the export %s returned %v, but only json has the jobs", format, err)
			}
		}
	}
}

func TestJobs_ThatMatchNothingAreRefusedWithTheirNames(t *testing.T) {
	program := fakeBenchmarks(t, ":")
	cmd := process(t, "study", "--config", "plain,tuned", "--out", t.TempDir(),
		"--benchmarks", program+","+program, "--jobs", "Rewind")
	cmd.Stdout, cmd.Stderr = nil, nil
	output, _ := cmd.CombinedOutput()
	if code := cmd.ProcessState.ExitCode(); code != exitUsage || !strings.Contains(string(output), "Restart with an old log") {
		t.Errorf("got the code %d, want %d and the names of the jobs\n%s", code, exitUsage, output)
	}
}
