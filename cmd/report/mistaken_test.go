package main

import (
	"io"
	"strings"
	"testing"
)

func TestCommands_NameAFileOfAnotherKind(t *testing.T) {
	for _, command := range []string{"show", "export --format csv", "profile"} {
		args := append(strings.Fields(command), "../../bench/internal/textfile/testdata/small.hlog.gz")
		err := run(args, io.Discard, io.Discard)
		if err == nil || !strings.Contains(err.Error(), "interval log") {
			t.Errorf("%s: got %v, want an error that names an interval log", command, err)
		}
	}
}

func TestCommands_RefuseTracedRuns(t *testing.T) {
	dir := explained(t, "plain")
	for _, args := range [][]string{{dir}, {"export", "--format", "csv", dir}, {"compare", dir, dir}} {
		err := run(args, io.Discard, io.Discard)
		if err == nil || !strings.Contains(err.Error(), "loadgen explain") {
			t.Errorf("%q: got %v, want an error that names the command", args, err)
		}
	}
}
