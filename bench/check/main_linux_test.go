package main

import (
	"context"
	"errors"
	"io"
	"os"
	"slices"
	"strings"
	"testing"

	"commitlab/bench/check/internal/torture"
	"commitlab/engine/fsutil/dirtest"
)

// The test binary also acts as the child processes.
func TestMain(m *testing.M) {
	if slices.Contains(os.Args, "torture-child") || slices.Contains(os.Args, "serve") {
		main()
		return
	}
	m.Run()
}

// call runs a command line in this process.
func call(t *testing.T, args string) (stdout, stderr string, err error) {
	var out, errOut strings.Builder
	err = run(t.Context(), strings.Fields(args), &out, &errOut)
	return out.String(), errOut.String(), err
}

func skipIfShort(t *testing.T) {
	t.Helper()
	if testing.Short() {
		t.Skip("kills and restarts a store; not with -short")
	}
}

func TestTorture_ReportsSuccessAndResumes(t *testing.T) {
	skipIfShort(t)
	t.Chdir(dirtest.Scratch(t)) // a relative path once made the power cuts panic
	stdout, stderr, err := call(t, "torture dir --rounds 2 --acks 10")
	if err != nil || !strings.Contains(stdout, "no violation") || !strings.Contains(stdout, "rounds 1 to 2") {
		t.Fatalf("error %v; stdout:\n%s\nstderr:\n%s", err, stdout, stderr)
	}
	if !strings.Contains(stderr, "round 1 (1 of 2): sync-pwrite: ") {
		t.Errorf("no progress on stderr: %s", stderr)
	}

	stdout, _, err = call(t, "torture dir --rounds 1 --acks 10")
	if err != nil {
		t.Fatalf("%v; stdout:\n%s", err, stdout)
	}
	unpadded := strings.Join(strings.Fields(stdout), " ")
	for _, want := range []string{"rounds 3 to 3 ", "Audits of all files: 2 ", "no violation"} {
		if !strings.Contains(unpadded, want) {
			t.Errorf("resumed: want %q in:\n%s", want, stdout)
		}
	}
	if _, _, err := call(t, "torture dir --seed 2"); !errors.Is(err, torture.ErrDirectory) {
		t.Errorf("another seed: got %v, want %v", err, torture.ErrDirectory)
	}
}

// An interrupter cancels a command when the command prints a text.
type interrupter struct {
	text   string
	cancel context.CancelFunc
}

func (i interrupter) Write(p []byte) (int, error) {
	if strings.Contains(string(p), i.text) {
		i.cancel()
	}
	return len(p), nil
}

func TestTorture_ResumesWithTheRoundsThatAreLeft(t *testing.T) {
	skipIfShort(t)
	t.Chdir(dirtest.Scratch(t))
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	err := run(ctx, strings.Fields("torture dir --rounds 9 --acks 10"), io.Discard, interrupter{"round 2 ", cancel})
	if want := "--from 2 --rounds 8"; err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want a command with %s", err, want)
	}
}

func TestTorture_FailsAndPrintsHowToReproduce(t *testing.T) {
	skipIfShort(t)
	t.Chdir(dirtest.Scratch(t))
	_, _, err := call(t, "torture dir --fault drop --rounds 9 --acks 10")
	if err == nil {
		t.Fatal("the fault was not detected")
	}
	_, command, found := strings.Cut(err.Error(), "to repeat the round: go run ./bench/check ")
	if !found {
		t.Fatalf("no command in %q", err)
	}
	stdout, _, err := call(t, command)
	if err == nil || !strings.Contains(stdout, "VIOLATION in round 1 ") {
		t.Errorf("repeated: error %v; stdout:\n%s", err, stdout)
	}
}

func TestSoak_ReportsLatenciesAndRemovesItsStore(t *testing.T) {
	skipIfShort(t)
	t.Chdir(t.TempDir())
	if err := os.WriteFile("slow.yaml", []byte("{rate: 10, groups: [{}], log: 2MiB, file: 1MiB}"), 0o666); err != nil {
		t.Fatal(err)
	}
	stdout, stderr, err := call(t, "soak --dir disk --workload slow.yaml --duration 1s --kill-every 1s "+
		"--set maxBodyBytes=8KiB --set indexSlots=1000 --set indexItems=40000 "+
		"--set appendStallTimeout=1m --set putTimeout=1m")
	if err != nil || !strings.Contains(stdout, "append p99") {
		t.Fatalf("error %v; stdout:\n%s\nstderr:\n%s", err, stdout, stderr)
	}
	if files, err := os.ReadDir("disk"); err != nil || len(files) > 0 {
		t.Errorf("got the files %v and the error %v, want an empty directory", files, err)
	}
}

func TestUsage_RejectsInvalidFlagsBeforeWriting(t *testing.T) {
	const most = "9223372036854775807"
	t.Chdir(t.TempDir())
	for _, c := range []struct{ args, want string }{
		{"torture t --rounds=-1", "at least one round"},
		{"torture t --acks 0", "one put"},
		{"torture t --from=-1", "negative"},
		{"torture t --from " + most, "want at most 67108863"}, // once reported false data loss
		{"torture t --duration=-1s", "negative"},
		{"torture t --seed=-1", "--seed: "},
		{"torture t --max-log=-1", "is not a size"},
		{"torture t --max-log 99999999999GiB", "--max-log: "},
		{"torture t --rounds 0", "at least one round"},
		{"torture t --max-log 1", ""},
		{"torture t --large --max-log 4MiB", "--large"},
		{"torture /proc/new", "cannot start the crash test in this directory"},
		{"soak --dir d --duration 1m", "--kill-every"},
	} {
		if _, _, err := call(t, c.args); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want an error with %q", c.args, err, c.want)
		}
		if files, _ := os.ReadDir("."); len(files) > 0 {
			t.Fatalf("%s: created %v", c.args, files)
		}
	}
}
