package generator

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"strconv"
	"time"

	"commitlab/bench/result"
	"commitlab/bench/target"
)

// launch starts the store's process and waits until the store is open.
func (s *Session) launch(ctx context.Context) error {
	if address := s.plan.Program.Address; address != "" {
		return s.connect(ctx, address)
	}
	setup, err := json.Marshal(s.plan.setup())
	if err != nil {
		return err
	}
	if err := s.startProcess(); err != nil {
		return err
	}
	s.send(&target.Frame{Op: target.OpOpen, Payload: setup}, request{})
	untilAnswered := func(time.Duration) (next time.Duration, done bool) { return never, s.requests.inFlight == 0 }
	if err := s.loop(ctx, untilAnswered); err != nil {
		return fmt.Errorf("open the store: %w", err)
	}
	if s.address != "" {
		if err := s.connect(ctx, s.address); err != nil {
			return err
		}
	}
	return s.grantOwnMemory()
}

// setup returns the content of the request to open the store.
func (p *Plan) setup() target.Setup {
	w := &p.Workload
	return target.Setup{
		Dir:         p.Dir,
		Topics:      w.Topics,
		Queues:      w.Queues,
		Sync:        w.Sync,
		FileBytes:   int64(w.File),
		MemoryBytes: p.MemoryLimit,
		PutWorkers:  w.Producers,
		TailWorkers: tailWorkers,
		OldWorkers:  oldWorkers,
		Settings:    p.Program.Settings,
	}
}

// startProcess starts the store's program within the plan's limits.
func (s *Session) startProcess() (err error) {
	// A goroutine that waits for a page fault keeps its P. With one P for each worker that may do
	// so, and some for the background work, a Go store stalls no more than a store with threads.
	const backgroundProcs = 8
	procs := max(runtime.NumCPU(), tailWorkers+oldWorkers+backgroundProcs)
	program := s.plan.Program
	program.Env = append([]string{"GOMAXPROCS=" + strconv.Itoa(procs)}, program.Env...)

	limits := target.Limits{OpenFiles: s.plan.Pressure.OpenFiles}
	if s.cgroup != nil {
		limits.Cgroup = s.cgroup.ProcsFile()
		if err := s.cgroup.SetLimit(s.plan.MemoryLimit + program.StartupBytes); err != nil {
			return err
		}
	}
	s.process, err = target.Start(program, limits, s.log)
	if err != nil {
		return err
	}
	s.store = s.process
	return nil
}

// opened handles the reply to the request to open the store.
func (s *Session) opened(reply *target.Frame) error {
	if reply.Failed() {
		return errors.New(string(reply.Payload))
	}
	var o target.Opened
	if err := json.Unmarshal(reply.Payload, &o); err != nil {
		return fmt.Errorf("%w: want a JSON object, got %.80q", target.ErrProtocol, reply.Payload)
	}
	s.run.Store = result.Store{Name: o.Store, Durability: o.Durability, Settings: o.Settings, ReportsBacklog: o.Backlog}
	s.address = o.Address
	s.hasStatus = o.Status
	for _, name := range o.Unsupported {
		if !slices.Contains(result.OptionalOperations, result.Metric(name)) {
			return fmt.Errorf("%w: got %q as unsupported, want one of %v",
				target.ErrProtocol, name, result.OptionalOperations)
		}
		s.leaveOut(result.Metric(name))
	}
	return nil
}

// leaveOut records that the store does not have an operation, so that it is never asked for it.
func (s *Session) leaveOut(operation result.Metric) {
	s.run.Store.Unsupported = result.AppendNew(s.run.Store.Unsupported, operation)
	if operation == result.Lookup {
		s.plan.Workload.Lookups = 0
	}
}

// askStatus asks the store what is not in effect, if it can say that, and waits for the answer.
func (s *Session) askStatus(ctx context.Context) error {
	if !s.hasStatus {
		return nil
	}
	s.awaitsStatus = true
	s.send(&target.Frame{Op: target.OpStatus}, request{})
	return s.loop(ctx, func(time.Duration) (time.Duration, bool) { return never, !s.awaitsStatus })
}

// gotStatus handles the reply to askStatus.
func (s *Session) gotStatus(reply *target.Frame) error {
	var missing []result.Shortfall
	s.awaitsStatus = false
	if reply.Failed() || json.Unmarshal(reply.Payload, &missing) != nil {
		return fmt.Errorf("%w: want a JSON list as the status, got %.80q", target.ErrProtocol, reply.Payload)
	}
	for _, m := range missing {
		if !s.run.RanWithout(m.What) {
			s.run.NotInEffect = append(s.run.NotInEffect, m)
		}
	}
	return nil
}

// grantOwnMemory raises the memory limit by what the process itself uses now, if its program asks
// for that.
func (s *Session) grantOwnMemory() error {
	if s.cgroup == nil || s.plan.Program.StartupBytes == 0 {
		return nil
	}
	own, err := s.cgroup.AnonBytes()
	if err != nil {
		return err
	}
	s.run.MemoryLimitBytes = s.plan.MemoryLimit + own
	return s.cgroup.SetLimit(s.run.MemoryLimitBytes)
}
