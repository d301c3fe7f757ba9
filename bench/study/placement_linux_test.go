package study

import (
	"context"
	"os"
	"regexp"
	"runtime"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"commitlab/bench/host"
	"commitlab/bench/measure"
)

// During a run, the workers must be pinned to their CPUs and all other threads to the remaining
// CPUs. The pinning must be removed afterward.
func TestPlace_PinsWorkersToSeparateCPUs(t *testing.T) {
	if runtime.NumCPU() < 2 {
		t.Skip("needs at least two CPUs")
	}
	before := allowedCPUs(t)
	p, err := host.Place(strings.FieldsFunc(before, func(r rune) bool { return r < '0' || r > '9' })[0], 1)
	if err != nil {
		t.Fatal(err)
	}
	probe := &affinityProbe{t: t}
	plan := measure.Plan{Primary: "ask", Duration: 50 * time.Millisecond}
	restore, err := place(p, &plan)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := measure.Run(t.Context(), probe, plan, nil); err != nil {
		t.Fatal(err)
	}
	if worker, service := probe.worker.Load(), probe.service.Load(); worker != p.Workers.String() || service != p.Services.String() {
		t.Errorf("worker ran on %v and a goroutine of the target on %v, want %s", worker, service, p)
	}
	restore()
	if after := allowedCPUs(t); after != before {
		t.Errorf("afterwards the process may use %s, before %s", after, before)
	}
}

// affinityProbe is a benchmark target that records the CPU affinity of its threads.
type affinityProbe struct {
	t               *testing.T
	worker, service atomic.Value
}

func (a *affinityProbe) Setup(context.Context) error {
	done := make(chan struct{})
	go func() {
		defer close(done)
		runtime.LockOSThread() // never unlocked, so the thread exits with the goroutine
		a.service.Store(allowedCPUs(a.t))
	}()
	<-done
	return nil
}

func (a *affinityProbe) Op(*measure.Worker) error {
	a.worker.Store(allowedCPUs(a.t))
	return nil
}

func (a *affinityProbe) Verify(context.Context) error { return nil }
func (a *affinityProbe) Close() error                 { return nil }

var allowed = regexp.MustCompile(`Cpus_allowed_list:\s*(\S+)`)

func allowedCPUs(t *testing.T) string {
	status, err := os.ReadFile("/proc/thread-self/status")
	if err != nil {
		t.Error(err)
		return ""
	}
	return string(allowed.FindSubmatch(status)[1])
}
