package generator

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"time"

	"commitlab/bench/machine"
	"commitlab/bench/result"
	"commitlab/bench/target"
	"commitlab/bench/workload"
)

// A Session is a store under the control of the generator. It is not safe for concurrent use. After
// any method has returned an error, only Close may be called.
type Session struct {
	plan     Plan
	messages *workload.Messages
	origin   time.Time // all times of a session are durations since then
	run      result.Run

	store         store           // nil while none runs
	process       *target.Process // of the store; nil for a broker that was already running
	isBroker      bool            // see broker.go
	brokerAddress string          // at which the process is a broker, or ""
	storeStderr   io.Writer
	cgroup        *machine.Cgroup // nil unless it enforces a memory limit
	meter         *machine.Meter
	stopPressure  func() ([]string, error)

	requests       requests
	answeredGets   int64
	failedGets     int64         // those of them that the store refused
	reading        read          // the sum of all gets of the lagging groups
	lastProgressAt time.Duration // when the store last made progress, or had nothing to do
	lastRefusal    string        // the last reason why the store refused a read or a deletion

	ledger    ledger
	recorder  recorder
	producer  producer
	groups    []*group
	lookups   lookups
	retention retention
	backlog   backlog
	fillRate  float64 // messages per second
	filled    totals  // just before the last sync of the fill

	watch       watch
	stream      *stream    // nil until the warm-up is over
	keptPeriods result.Run // the periods if the plan has no Record; owned by stream until that is closed

	searchDeadline    time.Duration // 0 until the search begins
	nextHoldCheckAt   time.Duration // when endHoldIfFailed is due
	nextDelayedPollAt time.Duration // when pollForDelayed is due
	supportsStatus    bool          // the store answers requests for its status
	awaitsStatus      bool          // such a request is in flight
}

// A store answers frames. It is a target.Process or a remoting.Broker.
type store interface {
	Send(*target.Frame)
	Exchange(wait time.Duration, receive func(*target.Frame, time.Time) error) error
	Stop(timeout time.Duration) error
}

// Every store gets these numbers of workers for reading.
const (
	tailReadWorkers = 4
	oldReadWorkers  = 16
)

// Start starts a store, fills its log and warms it up. The caller must call Close, unless Start
// returns an error.
func Start(ctx context.Context, plan Plan) (*Session, error) {
	s, err := start(ctx, plan)
	if err != nil {
		// Close may know more about a failure, such as a kill for memory. An interruption keeps its
		// original error, so that errors.Is recognizes it.
		if run := s.Close(ctx, err); run.Status != result.Interrupted {
			err = errors.New(run.Error)
		}
		return nil, err
	}
	return s, nil
}

// start is like Start, but always returns a session that must be closed.
func start(ctx context.Context, plan Plan) (*Session, error) {
	s, err := openAndFill(ctx, plan)
	if err != nil {
		return s, err
	}
	return s, s.warmUp(ctx, plan.Steps[0])
}

// newSession returns a session that has no store yet.
func newSession(plan Plan) *Session {
	plan.Timeout = cmp.Or(plan.Timeout, 30*time.Second)
	w := &plan.Workload
	s := &Session{
		plan:        plan,
		messages:    w.Messages(plan.Seed),
		origin:      time.Now(),
		storeStderr: io.Discard,
		meter:       machine.NewMeter(plan.Dir, plan.EmulatedDiskUsage),
	}
	s.run.Started = s.origin.UTC()
	s.run.MemoryLimitBytes = plan.MemoryLimit
	s.run.LimitedByEviction = plan.Evict
	s.ledger.queues = make([]queue, w.Topics*w.QueuesPerTopic)
	s.producer = newProducer(s)
	s.lookups = lookups{Session: s, rng: rand.New(rand.NewPCG(plan.Seed, 0))}
	s.retention = newRetention(s)
	return s
}

// openAndFill starts a store and fills its log. It always returns a session that must be closed.
func openAndFill(ctx context.Context, plan Plan) (s *Session, err error) {
	s = newSession(plan)
	if plan.StderrPath != "" {
		stderr, err := os.Create(plan.StderrPath)
		if err != nil {
			return s, err
		}
		s.storeStderr = stderr
	}
	if plan.MemoryLimit > 0 && !plan.Evict {
		s.cgroup, err = machine.NewCgroup(plan.MemoryLimit)
		if err != nil {
			return s, err
		}
	}
	if err := s.fillStaleCache(); err != nil {
		return s, fmt.Errorf("fill the page cache with stale pages: %w", err)
	}
	s.reportProgress("opening")
	if err := s.launch(ctx); err != nil {
		return s, err
	}
	s.reportProgress("filling")
	s.watch.fillBegan = s.now()
	if err := s.fill(ctx, s.pause); err != nil {
		return s, fmt.Errorf("fill the log: %w", err)
	}
	return s, s.addAnonMemoryToLimit()
}

// fillStaleCache fills the memory of the store before it starts, if the plan asks for that.
func (s *Session) fillStaleCache() error {
	if !s.plan.Pressure.StaleCache {
		return nil
	}
	if s.cgroup == nil {
		return errors.New("the store has no cgroup")
	}
	err := s.cgroup.FillCache(s.plan.Dir, s.plan.MemoryLimit)
	if shortfall, ok := errors.AsType[result.Shortfall](err); ok {
		s.run.NotInEffect = append(s.run.NotInEffect, shortfall)
		return nil
	}
	return err
}

// warmUp starts the consumers and runs a short step whose results are discarded. It then prepares
// the measurement: it starts the planned disturbances (Plan.Pressure), calls Plan.Ready, and starts
// recording.
func (s *Session) warmUp(ctx context.Context, load result.Load) (err error) {
	s.reportProgress("warming up")
	s.startGroups()
	if err := s.warmUpStep(ctx, load); err != nil {
		return fmt.Errorf("warm up: %w", err)
	}
	// The store's memory use and status may have changed under load, so read them now. Both calls
	// always run, and cmp.Or returns the first error.
	if err := cmp.Or(s.addAnonMemoryToLimit(), s.askStatus(ctx)); err != nil {
		return err
	}
	s.stopPressure, err = s.plan.Pressure.Start(s.plan.Dir, s.cgroup, s.plan.MemoryLimit)
	if err != nil {
		return err
	}
	s.retention.startSlowReaders()
	if s.plan.Ready != nil {
		s.plan.Ready(s.Pid())
	}
	s.startStream()
	return nil
}

// warmUpStep offers a load for the warm-up time and waits for the deletions that it causes. It
// discards the step's results, even after an error.
func (s *Session) warmUpStep(ctx context.Context, load result.Load) error {
	defer func() {
		s.run.Steps = nil
		s.recorder = recorder{}
	}()
	load.Duration = s.plan.warmUpTime(load)
	if _, err := s.Step(ctx, load); err != nil {
		return err
	}
	return s.finishDeletions(ctx)
}

func (s *Session) reportProgress(doing string) {
	if s.plan.Progress != nil {
		s.plan.Progress(doing)
	}
}

// Pid returns the ID of the store's process, or 0 if the session has not started it.
func (s *Session) Pid() int {
	if s.process == nil {
		return 0
	}
	return s.process.Pid()
}

// Reopen starts a new process on the store's directory after StepAndKill, and returns how long it
// took to open. The consumer groups resume only after ReadAll.
func (s *Session) Reopen(ctx context.Context) (opening time.Duration, err error) {
	began := time.Now()
	err = s.launch(ctx)
	opening = time.Since(began)
	s.filled = s.readTotals() // the counters of the killed process are lost
	return opening, err
}

// Close stops the store and returns the record of the run. The argument err is the error that ended
// the session, if any. Without one, Close first checks that the store has every message once.
func (s *Session) Close(ctx context.Context, err error) *result.Run {
	if err == nil && s.store != nil {
		err = s.finalChecks(ctx)
	}
	// Release every resource even after an error, and keep the first error.
	if s.stopPressure != nil {
		notes, stopErr := s.stopPressure()
		s.run.Notes = result.AppendNew(s.run.Notes, append(notes, s.retention.describeReaders()...)...)
		err = cmp.Or(err, stopErr)
	}
	if s.store != nil {
		err = s.stopStore(err)
	}
	killedForMemory := s.cgroup != nil && s.cgroup.OOMKilled()
	if s.cgroup != nil {
		err = cmp.Or(err, s.cgroup.Remove())
	}
	if f, ok := s.storeStderr.(*os.File); ok {
		err = cmp.Or(err, f.Close())
	}
	if s.stream != nil {
		s.stream.close()
	}
	return s.finishRun(err, killedForMemory)
}

// finalChecks checks that the store has every message once, asks for its final status, and counts
// the bytes that it has written.
func (s *Session) finalChecks(ctx context.Context) error {
	if err := s.drainAndCheckCounts(ctx); err != nil {
		return err
	}
	if err := s.askStatus(ctx); err != nil {
		return err
	}
	if last := len(s.run.Steps) - 1; last >= 0 && s.process != nil {
		machine.SyncFileSystem(s.plan.Dir)
		s.run.Steps[last].Usage.WrittenPerMessage = s.writtenPerMessage(s.readTotals())
	}
	return nil
}

// stopStore stops the store gracefully if sessionErr is nil, and otherwise at once. It returns
// sessionErr combined with any error from stopping.
func (s *Session) stopStore(sessionErr error) error {
	if sessionErr == nil {
		// A store may sync each of its files before it exits. With thousands of queues on a hard
		// disk, that takes far longer than any request.
		return s.store.Stop(4 * s.plan.Timeout)
	}
	if err := s.store.Stop(0); err != nil {
		return fmt.Errorf("%w; %v", sessionErr, err)
	}
	return sessionErr
}

// finishRun completes the record of a run that has ended with err, which may be nil. A crash is
// reported as OutOfMemory if the kernel killed the store for memory.
func (s *Session) finishRun(err error, killedForMemory bool) *result.Run {
	s.run.Intervals = s.keptPeriods.Intervals
	s.run.Samples = s.keptPeriods.Samples
	s.run.Rolls = s.keptPeriods.Rolls
	s.run.Deletions = s.keptPeriods.Deletions
	s.run.Status = statusOf(err)
	if killedForMemory && s.run.Status == result.Crashed {
		s.run.Status = result.OutOfMemory
		err = fmt.Errorf("the kernel killed the store at its memory limit of %d MiB; raise it with --memory",
			s.run.MemoryLimitBytes>>20)
	}
	if err != nil {
		s.run.Error = err.Error()
	}
	return new(s.run) // a copy, because a pointer into s would keep the ledger alive
}

var (
	errHung        = errors.New("the store hangs")
	errWrongResult = errors.New("wrong result")
)

// statusOf returns the status of a run that has ended with err.
func statusOf(err error) result.Status {
	switch {
	case err == nil:
		return result.OK
	case errors.Is(err, context.Canceled), errors.Is(err, context.DeadlineExceeded):
		return result.Interrupted
	case errors.Is(err, errHung):
		return result.Hung
	case errors.Is(err, errWrongResult), errors.Is(err, target.ErrProtocol):
		return result.Invalid
	case errors.Is(err, target.ErrUnavailable):
		return result.Unavailable
	}
	return result.Crashed
}
