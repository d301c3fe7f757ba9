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

// launch makes the store ready for requests. It starts the store's process and asks it to open the
// store. If the process turns out to be a broker, launch also connects to it over the network. If
// the plan has the address of a running broker, launch only connects.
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
		if s.requests.inFlight > 0 {
			err = fmt.Errorf("%w: %w", target.ErrNoReply, err)
		}
		return fmt.Errorf("open the store: %w", err)
	}
	if s.brokerAddress != "" { // set by the reply to OpOpen
		return s.connect(ctx, s.brokerAddress)
	}
	return nil
}

// setup returns the content of the request to open the store.
func (p *Plan) setup() target.Setup {
	w := &p.Workload
	return target.Setup{
		Dir:         p.Dir,
		Topics:      w.Topics,
		Queues:      w.QueuesPerTopic,
		Sync:        w.Sync,
		FileBytes:   int64(w.FileSize),
		MemoryBytes: p.MemoryLimit,
		Evict:       p.Evict,
		PutWorkers:  w.Producers,
		TailWorkers: tailReadWorkers,
		OldWorkers:  oldReadWorkers,
		Settings:    p.Program.Settings,
	}
}

// startProcess starts the store's program within the plan's limits.
func (s *Session) startProcess() (err error) {
	// A goroutine that waits for a page fault occupies one of the GOMAXPROCS scheduler slots. Give
	// a Go store one slot per read worker and some extra, so that page faults in the readers do not
	// stall its other goroutines.
	const backgroundProcs = 8
	procs := max(runtime.NumCPU(), tailReadWorkers+oldReadWorkers+backgroundProcs)
	program := s.plan.Program
	program.Env = append([]string{"GOMAXPROCS=" + strconv.Itoa(procs), s.meter.StoreMark()}, program.Env...)

	limits := target.Limits{OpenFiles: s.plan.Pressure.MaxOpenFiles}
	if program.CountSyncs {
		limits.OnThread = s.meter.CountSyncs
	}
	if s.cgroup != nil {
		limits.Cgroup = s.cgroup.ProcsFile()
		if err := s.cgroup.SetLimit(s.plan.MemoryLimit + program.ExtraMemoryBytes); err != nil {
			return err
		}
	}
	s.process, err = target.Start(program, limits, s.storeStderr)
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
	s.supportsStatus = info.Status
	for _, name := range info.Unsupported {
		if !slices.Contains(result.OptionalOperations, result.Metric(name)) {
			return fmt.Errorf("%w: got %q as unsupported, want one of %v",
				target.ErrProtocol, name, result.OptionalOperations)
		}
		s.markUnsupported(result.Metric(name))
	}
	return nil
}

// markUnsupported records that the store does not support an operation of the workload, which the
// generator then omits.
func (s *Session) markUnsupported(operation result.Metric) {
	if operation == result.Lookup && s.plan.Workload.LookupRate == 0 {
		return // nothing is omitted
	}
	s.run.Store.Unsupported = result.AppendNew(s.run.Store.Unsupported, operation)
}

// askStatus asks the store which of the requested techniques, such as mlock or huge pages, are not
// in effect. It waits until the reply has been recorded in the run. It does nothing if the store
// does not support OpStatus.
func (s *Session) askStatus(ctx context.Context) error {
	if !s.supportsStatus {
		return nil
	}
	s.awaitsStatus = true // until handleStatusReply clears it
	s.send(&target.Frame{Op: target.OpStatus}, request{})
	untilAnswered := func(time.Duration) (next time.Duration, done bool) { return never, !s.awaitsStatus }
	return s.loop(ctx, untilAnswered)
}

// handleStatusReply handles the reply to OpStatus, which lists the store's shortfalls: techniques
// that were requested but are not in effect. It adds those that the run does not list yet.
func (s *Session) handleStatusReply(reply *target.Frame) error {
	var shortfalls []result.Shortfall
	s.awaitsStatus = false
	if reply.Failed() || json.Unmarshal(reply.Payload, &shortfalls) != nil {
		return fmt.Errorf("%w: want a JSON list as the status, got %.80q", target.ErrProtocol, reply.Payload)
	}
	for _, shortfall := range shortfalls {
		alreadyListed := s.run.RanWithout(shortfall.Feature)
		if !alreadyListed {
			s.run.NotInEffect = append(s.run.NotInEffect, shortfall)
		}
	}
	if s.run.RanWithout(result.MemoryLimit) {
		s.run.MemoryLimitBytes, s.run.LimitedByEviction = 0, false
	}
	return nil
}

// addAnonMemoryToLimit gives a store with a large heap, such as a JVM, as much page cache as other
// stores. It sets the cgroup's limit to the plan's limit plus the store's current anonymous memory.
// A program asks for this by setting ExtraMemoryBytes, which is the most that it gets.
func (s *Session) addAnonMemoryToLimit() error {
	if s.cgroup == nil || s.plan.Program.ExtraMemoryBytes == 0 {
		return nil
	}
	anonBytes, err := s.cgroup.AnonBytes()
	if err != nil {
		return err
	}
	s.run.MemoryLimitBytes = s.plan.MemoryLimit + min(anonBytes, s.plan.Program.ExtraMemoryBytes)
	return s.cgroup.SetLimit(s.run.MemoryLimitBytes)
}
