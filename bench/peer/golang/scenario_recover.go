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

// restarter implements the scenario recover_killed, with a single worker. Opening a store repairs
// it, so every operation needs a new store that a child process filled before it was killed.
type restarter struct {
	*target
	killed bool  // the store has not been opened since the child was killed
	err    error // the error of the last Prepare
}

// crash runs in the child process. It fills the store, prints the last position and kills itself.
func crash(p *plan) error {
	t := &target{plan: p}
	if err := t.create(p.MaxBytes); err != nil {
		return err
	}
	fmt.Println(t.last.Load())
	return syscall.Kill(os.Getpid(), syscall.SIGKILL)
}

// Setup creates the crashed store for the first operation.
func (r *restarter) Setup(context.Context) error {
	if r.plan.Workers != 1 {
		return fmt.Errorf("recover_killed needs exactly 1 worker, got %d: a store cannot be opened concurrently", r.plan.Workers)
	}
	return r.createCrashedStore()
}

func (r *restarter) createCrashedStore() error {
	self, err := os.Executable()
	if err := errors.Join(err, os.RemoveAll(r.plan.settings.dir)); err != nil {
		return err
	}
	out, ended := exec.Command(self, r.plan.library, "crash", r.plan.dir).CombinedOutput()
	var last uint64
	if _, err := fmt.Sscanln(string(out), &last); err != nil {
		return fmt.Errorf("fill the store in a child process: %w: %s", ended, out)
	}
	syscall.Sync() // keep writeback out of the measurement, as for commitlab's engine
	r.last.Store(last)
	r.killed = true
	return nil
}

// Prepare creates the crashed store for the next operation, unless the measurement is over.
func (r *restarter) Prepare(w *measure.Worker) {
	if !r.killed && (r.plan.RatePerSecond > 0 || w.Now() < r.plan.WarmupNs+r.plan.DurationNs) {
		r.err = r.createCrashedStore()
	}
}

// Op opens the store, verifies every message and closes it. The opening is also timed separately.
func (r *restarter) Op(w *measure.Worker) (err error) {
	if !r.killed {
		return errors.Join(errors.New("no crashed store was prepared for this operation"), r.err)
	}
	r.killed = false
	start := w.Now()
	if r.store, err = r.plan.open(); err != nil {
		return err
	}
	elapsed := w.Now() - start
	w.Observe("recover.open", elapsed)
	w.Observe("recover.mib", time.Duration(float64(elapsed)*(1<<20)/float64(r.plan.MaxBytes)))
	return errors.Join(r.compare(), r.store.Close())
}

// Verify returns the error of the last Prepare. Op has already verified the messages.
func (r *restarter) Verify(context.Context) error { return r.err }

// Close does nothing, because Op closes the store.
func (r *restarter) Close() error { return nil }
