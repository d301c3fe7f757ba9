package main

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"commitlab/bench/result"
)

// The test binary is a build of loadgen.
func TestStudy_ProfilesBuildsApartFromTheTimedRuns(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	build, err := os.Executable()
	must(t, err)
	dir, out := t.TempDir(), t.TempDir()
	old, current := filepath.Join(dir, "old"), filepath.Join(dir, "new")
	must(t, os.Symlink(build, old), os.Symlink(build, current))
	// This build looks for another environment variable, and so ignores the request for profiles.
	program, err := os.ReadFile(build)
	oldest := filepath.Join(dir, "oldest")
	must(t, err, os.WriteFile(oldest, bytes.ReplaceAll(program, []byte("_PROFILE_KINDS"), []byte("_profile_kinds")), 0o777))
	stdout, stderr, code := call(t, time.Hour, "--config", strings.Join([]string{oldest, old, current, "file"}, ","),
		"--workload", tinyFile,
		"--rate", "500", "--blocks", "1", "--duration", "100ms", "--profile", "cpu,wall", "--out", out)
	if code != exitOK {
		t.Fatalf("exit code %d; stderr:\n%s", code, stderr)
	}
	text := strings.Join(strings.Fields(stdout), " ")
	for _, want := range []string{
		"Functions of new vs old", "could have been seen", "oldest has recorded no profiles", "file has recorded no profiles",
	} {
		if !strings.Contains(text, want) {
			t.Errorf("%q is missing in:\n%s", want, stdout)
		}
	}
	r := readResult(t, out)
	var loads []result.Load
	for _, config := range []string{"old", "new"} {
		run, err := result.ReadProfiled(result.ProfiledDir(r.Dirs[0], config, 1))
		must(t, err)
		// Unlike Gets, this includes the reads that a busy machine completes only after the step.
		if run.Steps[0].Latency[result.EndToEnd].Count == 0 {
			t.Errorf("%s: no reads were counted", config)
		}
		loads = append(loads, run.Steps[0].Load)
	}
	if len(r.Runs) != 4 || len(slices.Compact(loads)) != 1 {
		t.Errorf("got %d timed runs and the profiled loads %v; want 4 and one load", len(r.Runs), loads)
	}
	page, err := os.ReadFile(filepath.Join(r.Dirs[0], "report.html"))
	must(t, err)
	for _, link := range []string{"profiles/new/cpu-vs-old.html", "profiles/new/wall-vs-old.html"} {
		graph, err := os.ReadFile(filepath.Join(r.Dirs[0], link))
		must(t, err)
		if !strings.Contains(string(page), `href="`+link+`"`) || !strings.Contains(string(graph), "new minus old") {
			t.Errorf("%s is not linked, or is no flame graph of the difference", link)
		}
	}
}

func TestStudy_EndsAtTheFirstRunOfAProgramWithoutTheProtocol(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	for name, script := range map[string]string{"exits": "exit 0", "prints": "yes usage: program FILE"} {
		program, out := filepath.Join(t.TempDir(), name), t.TempDir()
		must(t, os.WriteFile(program, []byte("#!/bin/sh\n"+script+"\n"), 0o777))
		cmd := process(t, "--config", program, "--workload", tinyFile, "--rate", "500", "--out", out)
		output, _ := cmd.CombinedOutput()
		runs := readResult(t, out).Runs
		if cmd.ProcessState.ExitCode() != exitFailed || len(runs) != 1 || !strings.Contains(string(output), "PROTOCOL.md") {
			t.Errorf("%s: got %v after %d runs:\n%s", name, cmd.ProcessState, len(runs), output)
		}
	}
}
