package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"syscall"
	"time"

	"commitlab/bench/measure"
)

// restarter is the measure.Instance of recover_killed. Opening repairs a store, so for each
// operation another process fills a new one and is killed. It has one worker.
type restarter struct {
	*target
	killed bool  // the directory is as that process left it
	err    error // of Prepare
}

// crash is that process. It prints the last position.
func crash(p *plan) error {
	t := &target{plan: p}
	if err := t.create(p.MaxBytes); err != nil {
		return err
	}
	fmt.Println(t.last.Load())
	return syscall.Kill(os.Getpid(), syscall.SIGKILL)
}

// Setup leaves the first store.
func (r *restarter) Setup(context.Context) error {
	if r.plan.Workers != 1 {
		return fmt.Errorf("%d workers, want 1: a store is opened once at a time", r.plan.Workers)
	}
	return r.leaveKilled()
}

func (r *restarter) leaveKilled() error {
	self, err := os.Executable()
	if err := errors.Join(err, os.RemoveAll(r.plan.settings.dir)); err != nil {
		return err
	}
	out, ended := exec.Command(self, r.plan.library, "crash", r.plan.dir).CombinedOutput()
	var last uint64
	if _, err := fmt.Sscanln(string(out), &last); err != nil {
		return fmt.Errorf("fill a store in another process: %w: %s", ended, out)
	}
	syscall.Sync() // as with commitlab's engine, no opening waits for the writeback of the filling
	r.last.Store(last)
	r.killed = true
	return nil
}

// Prepare leaves the next store, unless the window is over.
func (r *restarter) Prepare(w *measure.Worker) {
	if !r.killed && (r.plan.RatePerSecond > 0 || w.Now() < r.plan.WarmupNs+r.plan.DurationNs) {
		r.err = r.leaveKilled()
	}
}

// Op opens the store, which is timed apart, compares every message and closes it.
func (r *restarter) Op(w *measure.Worker) (err error) {
	if !r.killed {
		return errors.Join(errors.New("there is no killed store"), r.err)
	}
	r.killed = false
	start := w.Now()
	if r.store, err = r.plan.open(); err != nil {
		return err
	}
	took := w.Now() - start
	w.Observe("recover.open", took)
	w.Observe("recover.mib", time.Duration(float64(took)*(1<<20)/float64(r.plan.MaxBytes)))
	return errors.Join(r.compare(), r.store.Close())
}

// Verify has only a failure of the last Prepare left to report.
func (r *restarter) Verify(context.Context) error { return r.err }

// Close has nothing to close.
func (r *restarter) Close() error { return nil }
