package main

import (
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"commitlab/bench/result"
)

// The server at the address closes each connection, so a confirmed run ends at once.
func TestRun_ContactsATargetOnlyAfterConfirmation(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	for _, c := range []struct {
		name, answer string
		flags        []string
		code         int
	}{
		{name: "no answer", code: exitUsage},
		{name: "no", answer: "n\n", code: exitUsage},
		{name: "yes", answer: "y\n", code: exitUnavailable},
		{name: "flag", flags: []string{"--yes"}, code: exitUnavailable},
		{name: "pilot", flags: []string{"--yes", "--rate", "max"}, code: exitUnavailable},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			listener, err := net.Listen("tcp", "127.0.0.1:0")
			must(t, err)
			defer listener.Close()
			var contacted atomic.Bool
			go func() {
				for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
					contacted.Store(true)
					_ = conn.Close()
				}
			}()
			var stdout, stderr syncBuffer
			address, out := listener.Addr().String(), t.TempDir()
			args := []string{"run", "--target", address, "--workload", tinyFile, "--out", out, "--quiet"}
			args = append(args, c.flags...)
			err = console{strings.NewReader(c.answer), &stdout, &stderr, time.Hour}.run(t.Context(), args)
			if t.Log(&stderr, err); exitCode(err) != c.code || contacted.Load() != (c.code != exitUsage) {
				t.Errorf("exit code %d, want %d; contacted: %t", exitCode(err), c.code, contacted.Load())
			}
			text := stderr.String()
			if !strings.Contains(text, address) || !strings.Contains(text, "commitlab-") {
				t.Error("the description is missing the address or the names of the topics")
			}
			if c.name == "yes" {
				run := readResult(t, out).Runs[0]
				if run.Status != result.Unavailable || !strings.Contains(run.Error, address) {
					t.Errorf("the saved run is %s (%s)", run.Status, run.Error)
				}
			}
		})
	}
}
