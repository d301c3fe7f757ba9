package main

import (
	"bytes"
	"strings"
	"testing"
)

// Protocol violations must appear in the output and the exit code. The individual requirements are
// tested in bench/peer.
func TestPeerCheck_ReportsProtocolViolations(t *testing.T) {
	for program, want := range map[string]struct {
		code int
		text string
	}{
		"echo no JSON":       {exitFailed, "FAILED  the commands check and info succeed: the output of info must be a JSON"},
		"echo no disk; exit": {exitFailed, "FAILED  a run leaves complete results"},
		"exit 3":             {exitUnavailable, ""},
	} {
		var stdout, stderr bytes.Buffer
		err := run(t.Context(), []string{"peer", "check", "sh", "-c", program}, strings.NewReader(""), &stdout, &stderr)
		if code := exitCode(err); code != want.code || !strings.Contains(stdout.String(), want.text) {
			t.Errorf("%s: exit code %d, %v; want %d and %q in\n%s", program, code, err, want.code, want.text, &stdout)
		}
	}
}
