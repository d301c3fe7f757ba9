package explain

import (
	"bufio"
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net"
	"syscall"
	"time"

	"github.com/prometheus/procfs"

	"commitlab/bench/explain/calltrace"
	"commitlab/bench/result"
)

// storeTimeout is how long a store may take to start or to end its execution trace.
const storeTimeout = 30 * time.Second

// A Session traces one run of a store that the lab starts. It is not safe for concurrent use.
type Session struct {
	listener       *net.UnixListener
	symbols        *symbols
	spans, goTrace *spool

	tracer     *tracer
	store      *net.UnixConn // nil if the store sends no execution trace
	copied     chan error    // the end of that trace
	stopped    bool
	groups     map[string]bool  // of the store's threads
	unfinished map[*thread]span // the last span of each thread, if it was blocked in an operation
	err        error
}

// NewSession prepares a trace. It writes a few MB per second to files in dir, which disappear with
// Close.
func NewSession(dir string) (*Session, error) {
	s := &Session{groups: make(map[string]bool), unfinished: make(map[*thread]span)}
	if err := s.open(dir); err != nil {
		s.Close()
		return nil, err
	}
	return s, nil
}

func (s *Session) open(dir string) (err error) {
	s.symbols, err = newSymbols()
	if err != nil {
		return err
	}
	s.spans, err = newSpool(dir)
	if err != nil {
		return err
	}
	s.goTrace, err = newSpool(dir)
	if err != nil {
		return err
	}
	s.listener, err = net.ListenUnix("unix", &net.UnixAddr{Name: "@commitlab-" + rand.Text()})
	return err
}

// Env returns the entry that the store's environment needs.
func (s *Session) Env() string { return calltrace.Variable + "=" + s.listener.Addr().String() }

// Start begins to trace the process group of a store that is open. Explain reports any error.
func (s *Session) Start(pid int) { s.err = s.start(pid) }

func (s *Session) start(pid int) error {
	mainPID, err := s.startGoTrace()
	if err != nil {
		return fmt.Errorf("start the store's execution trace: %w", err)
	}
	main, err := procfs.NewProc(cmp.Or(mainPID, pid))
	if err != nil {
		return err
	}
	stalls := newTally()
	stalls.aliases = map[string]string{"ReputMessageSer": Dispatch} // RocketMQ's dispatcher
	threads := newThreadStalls(stalls)
	emit := func(t *thread, sp span) {
		hasGoTrace := s.store != nil
		isLast := sp.site.state == unknown // of this thread
		if isLast {
			s.groups[threadGroup(t.name)] = true
		}
		// Go's trace explains the calls of the store, but not the time in the pipe.
		if !hasGoTrace || sp.site.operation == Pipe || isLast {
			threads.add(t, sp)
		}
		if hasGoTrace && !isLast {
			s.keep(t, sp, stalls)
		}
	}
	s.tracer, err = startTracer(s.symbols, main, inGroup(pid), stalls, emit)
	return err
}

// keep saves a span of a store in Go, whose slow calls are split after the run.
func (s *Session) keep(t *thread, sp span, stalls *tally) {
	s.spans.writeSpan(t.tid, sp)
	delete(s.unfinished, t)
	switch {
	case sp.site.state == runnable:
		stalls.addToMachine(sp)
	case sp.site.state == blocked && sp.site.operation != "":
		s.unfinished[t] = sp
	}
}

// startGoTrace asks for the execution trace, and returns the ID of the process that sends it. That
// is 0 for a store that has not connected.
func (s *Session) startGoTrace() (pid int, err error) {
	_ = s.listener.SetDeadline(time.Now().Add(100 * time.Millisecond)) // a store connects before it opens
	s.store, err = s.listener.AcceptUnix()
	if err != nil {
		return 0, nil
	}
	stream := bufio.NewReader(s.store)
	_ = s.store.SetDeadline(time.Now().Add(storeTimeout))
	pid, err = calltrace.Request(s.store, stream)
	if err != nil {
		return 0, err
	}
	_ = s.store.SetDeadline(time.Time{})
	s.copied = make(chan error, 1)
	go func() {
		_, err := io.Copy(s.goTrace, stream)
		_ = s.store.Close() // so that a full disk does not block the store
		s.copied <- err
	}()
	return pid, nil
}

// inGroup selects the members of a process group, because a script may have started the store.
func inGroup(group int) func(pid uint32) bool {
	known := map[uint32]bool{0: false} // the idle threads
	return func(pid uint32) bool {
		member, ok := known[pid]
		if !ok {
			id, err := syscall.Getpgid(int(pid))
			member = err == nil && id == group
			known[pid] = member
		}
		return member
	}
}

// Stop ends the trace, if it runs. The store must not have been closed.
func (s *Session) Stop() {
	if s.stopped {
		return
	}
	s.stopped = true
	if s.tracer != nil {
		s.tracer.stop()
	}
	if s.copied != nil {
		_ = s.store.CloseWrite() // fails if the store was killed
		_ = s.store.SetDeadline(time.Now().Add(storeTimeout))
		if err := <-s.copied; err != nil {
			s.err = fmt.Errorf("save the store's execution trace: %w", err)
		}
	}
}

// Explain evaluates the trace of a run, which must have its intervals. Call it once.
func (s *Session) Explain(run *result.Run) (*Explanation, error) {
	s.Stop()
	switch {
	case s.err != nil:
		return nil, s.err
	case s.tracer == nil:
		return nil, errors.New("the run ended before the trace began")
	case s.store != nil:
		err := splitSlowCalls(s.goTrace, s.spans, s.tracer)
		if err != nil && run.Status == result.OK { // a killed store leaves an incomplete trace
			return nil, fmt.Errorf("evaluate the store's execution trace: %w", err)
		}
		if run.Status == result.Hung { // a call that never returned has no mark
			for _, sp := range s.unfinished {
				s.tracer.tally.addCall(sp.site.operation, []span{sp})
			}
		}
	default:
		s.compareWithServiceTimes(run)
	}
	return s.tracer.explanation(), nil
}

// compareWithServiceTimes shows what the stalls of threads leave unexplained, such as waits for a lock
// in Java. It can do so only where threads have the name of an operation.
func (s *Session) compareWithServiceTimes(run *result.Run) {
	t := s.tracer.tally
	operations := map[result.Metric]string{
		result.AppendService:  Append,
		result.LookupService:  Lookup,
		result.DestroyService: Destroy,
	}
	attributed := t.lostByOperation()
	for _, interval := range run.Intervals {
		operation := operations[interval.Metric]
		if s.groups[operation] {
			t.slowCalls[operation] += time.Duration(interval.Values.SumAbove(int64(Threshold)))
		}
	}
	for operation, measured := range t.slowCalls {
		if measured > attributed[operation] {
			t.addTime(operation, notExplainedSite, int64(measured-attributed[operation]))
		}
	}
}

// Close stops the trace, and frees its files.
func (s *Session) Close() {
	s.Stop()
	if s.store != nil {
		_ = s.store.Close()
	}
	if s.listener != nil {
		_ = s.listener.Close()
	}
	for _, sp := range []*spool{s.spans, s.goTrace} {
		if sp != nil {
			_ = sp.file.Close()
		}
	}
}
