package explain

import (
	"strings"
	"syscall"
	"testing"
	"time"

	"commitlab/bench/internal/calltrace"
	"commitlab/bench/result"
)

// Only Go's trace shows the first half of the call, and only the kernel's explains the second.
func TestSession_JoinsBothTracesOfASlowCall(t *testing.T) {
	if testing.Short() {
		t.Skip("too slow for -short")
	}
	const half = 100 * time.Millisecond
	if err := Check(); err != nil {
		t.Skipf("needs the privilege to trace: %v", err)
	}
	s, err := NewSession(t.TempDir(), Threshold)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	variable, address, _ := strings.Cut(s.Env(), "=")
	t.Setenv(variable, address)
	if err := calltrace.Offer(); err != nil {
		t.Fatal(err)
	}

	s.Start(syscall.Getpgrp())
	start := time.Now()
	time.Sleep(half)
	for woke := time.Now(); time.Since(woke) < half; {
	}
	took := time.Since(start)
	calltrace.MarkIfSlow(Append, start, took)
	time.Sleep(readInterval) // ends the span in which the call ended

	e, err := s.Explain(&result.Run{Status: result.OK})
	if err != nil {
		t.Fatal(err)
	}
	named, _ := e.NamedShare(Append)
	paused := lostTimes(s.tracer.tally)[Append+"/"+string(StorePause)+"/"]
	if (e.SlowCalls[Append]-took).Abs() > took/100 || named < 0.8 || paused == 0 {
		t.Errorf("a call of %v with a pause was split into %+v", took, e.Totals)
	}
}
