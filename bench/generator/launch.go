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

// launch starts the store's process and waits until the store is open. If the store is a broker,
// launch connects to it. For a broker that is already running, it only connects. After starting a
// process, it also adjusts the memory limit to the memory that the open store uses.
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
	if s.brokerAddress != "" { // set by the reply to OpOpen
		if err := s.connect(ctx, s.brokerAddress); err != nil {
			return err
		}
	}
	return s.addAnonMemoryToLimit()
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

// handleOpenReply handles the reply to OpOpen. It records the store's description and capabilities.
func (s *Session) handleOpenReply(reply *target.Frame) error {
	if reply.Failed() {
		return errors.New(string(reply.Payload))
	}
	var info target.Opened
	if err := json.Unmarshal(reply.Payload, &info); err != nil {
		return fmt.Errorf("%w: want a JSON object, got %.80q", target.ErrProtocol, reply.Payload)
	}
	s.run.Store = result.Store{
		Name:           info.Store,
		Durability:     info.Durability,
		Settings:       info.Settings,
		ReportsBacklog: info.Backlog,
	}
	s.brokerAddress = info.Address
	s.hasStatus = info.Status
	for _, name := range info.Unsupported {
		if !slices.Contains(result.OptionalOperations, result.Metric(name)) {
			return fmt.Errorf("%w: got %q as unsupported, want one of %v",
				target.ErrProtocol, name, result.OptionalOperations)
		}
		s.markUnsupported(result.Metric(name))
	}
	return nil
}

// markUnsupported records that the store does not support an operation, which the generator then
// omits.
func (s *Session) markUnsupported(operation result.Metric) {
	s.run.Store.Unsupported = result.AppendNew(s.run.Store.Unsupported, operation)
	if operation == result.Lookup {
		s.plan.Workload.Lookups = 0
	}
}

// askStatus asks the store which of its techniques are not in effect, and waits for the reply. It
// does nothing if the store does not support OpStatus.
func (s *Session) askStatus(ctx context.Context) error {
	if !s.hasStatus {
		return nil
	}
	s.awaitsStatus = true // until handleStatusReply clears it
	s.send(&target.Frame{Op: target.OpStatus}, request{})
	return s.loop(ctx, func(time.Duration) (time.Duration, bool) { return never, !s.awaitsStatus })
}

// handleStatusReply handles the reply to OpStatus. It adds each new shortfall to the run.
func (s *Session) handleStatusReply(reply *target.Frame) error {
	var shortfalls []result.Shortfall
	s.awaitsStatus = false
	if reply.Failed() || json.Unmarshal(reply.Payload, &shortfalls) != nil {
		return fmt.Errorf("%w: want a JSON list as the status, got %.80q", target.ErrProtocol, reply.Payload)
	}
	for _, shortfall := range shortfalls {
		if !s.run.RanWithout(shortfall.What) {
			s.run.NotInEffect = append(s.run.NotInEffect, shortfall)
		}
	}
	return nil
}

// addAnonMemoryToLimit sets the cgroup's limit to the plan's limit plus the store's current
// anonymous memory, such as a JVM's heap. It applies only to programs that set StartupBytes.
func (s *Session) addAnonMemoryToLimit() error {
	if s.cgroup == nil || s.plan.Program.StartupBytes == 0 {
		return nil
	}
	anonBytes, err := s.cgroup.AnonBytes()
	if err != nil {
		return err
	}
	s.run.MemoryLimitBytes = s.plan.MemoryLimit + anonBytes
	return s.cgroup.SetLimit(s.run.MemoryLimitBytes)
}
