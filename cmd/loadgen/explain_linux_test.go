package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"commitlab/bench/explain"
	"commitlab/bench/report"
	"commitlab/bench/result"
	"commitlab/bench/study"
	"commitlab/bench/target/targettest"
)

func needTracer(t *testing.T) {
	t.Helper()
	if err := checkTracer(); err != nil {
		t.Skipf("needs the privilege to trace: %v", err)
	}
}

var checkTracer = sync.OnceValue(explain.Check) // it reads all symbols of the kernel

// stalledConfigs returns the configuration of each stall in an answer in JSON.
func stalledConfigs(t *testing.T, stdout string) (configs []string) {
	t.Helper()
	var answer struct{ Stalls []struct{ Config string } }
	if err := json.Unmarshal([]byte(stdout), &answer); err != nil || answer.Stalls == nil {
		t.Fatalf("got %q, want a list of stalls; error %v", stdout, err)
	}
	for _, stall := range answer.Stalls {
		configs = append(configs, stall.Config)
	}
	return configs
}

func TestExplain_AnswersForTheOtherStoresIfOneCrashes(t *testing.T) {
	skipIfShort(t)
	needTracer(t)
	t.Parallel()
	crashing := targettest.Store{Fault: targettest.Crash, FaultAt: 1}
	slow := targettest.Store{LookupDelay: 5 * explain.Threshold}
	out := t.TempDir()
	stdout, stderr, code := call(t, time.Hour, "explain", writeStudy(t, "", crashing, slow),
		"--lookups", "100", "--duration", "200ms", "--format", "json", "--out", out)
	if code != exitFailed || !slices.Contains(stalledConfigs(t, stdout), "b") {
		t.Errorf("exit code %d, want %d and the stalls of b:\n%s%s", code, exitFailed, stdout, stderr)
	}
	dirs, _ := filepath.Glob(filepath.Join(out, "*"))
	if len(dirs) == 0 {
		t.Error("nothing was saved")
	}
	for _, dir := range dirs {
		if isResultDir(dir) || !exists(filepath.Join(dir, report.PageFile)) {
			t.Errorf("%s should have a report, and not be the result of a study", dir)
		}
	}
}

// The result is a shard of a search for the highest rate, and is from another machine.
func TestExplain_RepeatsTheRatesOfAResultOnceAndOnlyReadsIt(t *testing.T) {
	skipIfShort(t)
	needTracer(t)
	t.Parallel()
	out := t.TempDir()
	call(t, time.Hour, "study", writeStudy(t, "blocks: 1", targettest.Store{}), "--out", out)
	plan := readResult(t, out).Study
	plan.Machine.Build = "another"
	plan.Blocks = 6
	plan.Shard = "2/2"
	plan.HoldDuration = holdForTests
	plan.Disks[0].Steps[0].Offered = 700
	out = t.TempDir()
	dir, err := result.Create(out, plan)
	must(t, err)
	must(t, dir.Close())
	before := readResult(t, out)

	want := result.Load{Offered: 700, Duration: 30 * time.Millisecond}
	traces, err := study.TraceResult(t.Context(), dir.Path(), want.Duration, study.Options{Out: out})
	must(t, err, tracingFailure(traces))
	if len(traces.Runs) != 1 {
		t.Fatalf("got %d runs, want 1", len(traces.Runs))
	}
	if steps := traces.Runs[0].Run.Steps; len(steps) != 1 || steps[0].Load != want {
		t.Errorf("got the steps %+v, want only %+v", steps, want)
	}
	if !reflect.DeepEqual(readResult(t, out), before) {
		t.Error("the result has changed")
	}
	wantUsageError(t, "--duration", "explain", dir.Path(), "--rate", "5k")
}

func TestExplain_AnswersHoweverTheWatchEnds(t *testing.T) {
	skipIfShort(t)
	needTracer(t)
	interrupted, cancel := context.WithCancel(t.Context())
	cancel()
	for _, c := range []struct {
		name  string
		ctx   context.Context
		flags string
		want  int
	}{
		{"Ctrl-C", interrupted, "", exitOK},
		{"Ctrl-C before the end", interrupted, "--duration 1h", exitInterrupted},
		{"unwritable directory", t.Context(), "--duration 1ms --out /proc/new", exitFailed},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			var stdout strings.Builder
			args := "explain --format json --pid " + strconv.Itoa(os.Getpid()) + " " + c.flags
			err := run(c.ctx, strings.Fields(args), nil, &stdout, io.Discard)
			if exitCode(err) != c.want {
				t.Errorf("exit code %d, want %d: %v", exitCode(err), c.want, err)
			}
			stalledConfigs(t, stdout.String())
		})
	}
}

func TestExplain_AppliesTheThresholdAndNamesUnwatchedChildren(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	needTracer(t)
	shell := exec.Command("sh", "-c", "sleep 600 & echo $!; wait")
	shell.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	output, err := shell.StdoutPipe()
	must(t, err, shell.Start())
	t.Cleanup(func() {
		must(t, syscall.Kill(-shell.Process.Pid, syscall.SIGKILL))
		_ = shell.Wait() // reports the signal
	})
	var child string
	_, err = fmt.Fscanln(output, &child)
	must(t, err, shell.Process.Signal(syscall.SIGSTOP))
	_, err = syscall.Wait4(shell.Process.Pid, nil, syscall.WUNTRACED, nil)
	must(t, err)

	for threshold, wantStalls := range map[string]bool{"1ms": true, "1h": false} {
		stdout, stderr, _ := call(t, time.Hour, "explain", "--pid", strconv.Itoa(shell.Process.Pid),
			"--threshold", threshold, "--duration", "20ms", "--format", "json", "--out", t.TempDir())
		if hasStalls := len(stalledConfigs(t, stdout)) > 0; hasStalls != wantStalls {
			t.Errorf("with a threshold of %s, a stopped process got:\n%s%s", threshold, stdout, stderr)
		}
		if !strings.Contains(stdout, "pid "+child) {
			t.Errorf("the child %s is missing from:\n%s", child, stdout)
		}
	}
}

// A process in a new user namespace has none of its parent's privileges.
func TestExplain_DoesNothingWithoutThePrivilege(t *testing.T) {
	paranoid, _ := os.ReadFile("/proc/sys/kernel/perf_event_paranoid")
	if strings.HasPrefix(string(paranoid), "-") {
		t.Skip("every user may trace on this machine")
	}
	for _, args := range []string{"explain", "explain --pid 1 --duration 1ms"} {
		cmd := process(t, strings.Fields(args)...)
		cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWUSER}
		output, err := cmd.CombinedOutput()
		if cmd.ProcessState == nil {
			t.Skipf("cannot create a user namespace: %v", err)
		}
		if cmd.ProcessState.ExitCode() != exitUnavailable || exists(filepath.Join(cmd.Dir, "results")) {
			t.Errorf("%s: got %v, want exit code %d and no results:\n%s", args, err, exitUnavailable, output)
		}
	}
}
