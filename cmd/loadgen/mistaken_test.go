package main

import (
	"path/filepath"
	"strings"
	"testing"
)

func TestCommands_NameAFileOfAnotherKind(t *testing.T) {
	skipIfShort(t)
	table, err := filepath.Abs("../../bench/internal/textfile/testdata/percentile-table.hgrm")
	must(t, err)
	store, out := sampleStore(t), t.TempDir()
	for _, command := range []string{
		"study", "doctor", "run --out " + out + " --workload", "run --out " + out + " --config",
	} {
		inputs := map[string]string{table: "percentiles", store: "store directory"}
		for path, want := range inputs {
			cmd := process(t, append(strings.Fields(command), path)...)
			stderr, _ := cmd.CombinedOutput()
			if code := cmd.ProcessState.ExitCode(); code != exitUsage || !strings.Contains(string(stderr), want) {
				t.Errorf("%s %s: got code %d and %q, want a usage error with %q", command, path, code, stderr, want)
			}
		}
	}
}

func TestStoreCommands_RejectWhatIsNotAStore(t *testing.T) {
	for _, command := range []string{"workload", "store stat", "store verify", "store dump", "store repair"} {
		for _, path := range []string{tinyFile, t.TempDir()} {
			wantUsageError(t, "not a store directory", append(strings.Fields(command), path)...)
		}
	}
}

func TestCommands_ShowTheRightFormAfterAMistake(t *testing.T) {
	for args, want := range map[string]string{
		"production --blocks 3": "loadgen study production --blocks 3",
		"explain 1234":          "loadgen explain --pid 1234",
		"--no-such-flag":        "loadgen study --help",
	} {
		wantUsageError(t, want, strings.Fields(args)...)
	}
}
