package explain

import (
	"bufio"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net"
	"syscall"
	"time"

	"github.com/prometheus/procfs"

	"commitlab/bench/internal/calltrace"
	"commitlab/bench/result"
)

// storeTimeout is how long a store may take to start or to end its execution trace.
const storeTimeout = 30 * time.Second

// A Session traces one run of a store that the lab starts. It is not safe for concurrent use.
type Session struct {
	threshold               time.Duration
	listener                *net.UnixListener
	symbols                 *symbols
	spanSpool, goTraceSpool *spool

	tracer           *tracer
	goTraceConn      *net.UnixConn // nil if the store sends no execution trace
	goTraceCopied    chan error    // receives the result when that trace ends
	stopped          bool
	seenThreadGroups map[string]bool
	stillBlocked     map[*thread]span // the last span of each thread, if it was blocked in an operation
	err              error
}

// NewSession prepares a trace of the stalls that exceed threshold. It writes a few MB per second to
// files in dir, which disappear with Close.
func NewSession(dir string, threshold time.Duration) (*Session, error) {
	s := &Session{threshold: threshold, seenThreadGroups: make(map[string]bool), stillBlocked: make(map[*thread]span)}
	if err := s.open(dir); err != nil {
		s.Close()
		return nil, err
	}
	return s, nil
}

// open reads the kernel's symbols, creates the spools in dir, and listens for the store. After an
// error, the caller must call Close.
func (s *Session) open(dir string) (err error) {
	s.symbols, err = newSymbols()
	if err != nil {
		return err
	}
	s.spanSpool, err = newSpool(dir)
	if err != nil {
		return err
	}
	s.goTraceSpool, err = newSpool(dir)
	if err != nil {
		return err
	}
	// The @ makes the socket abstract, so it leaves no file behind.
	s.listener, err = net.ListenUnix("unix", &net.UnixAddr{Name: "@commitlab-" + rand.Text()})
	return err
}

// Env returns the entry that the store's environment needs.
func (s *Session) Env() string { return calltrace.AddressEnv + "=" + s.listener.Addr().String() }

// Start begins to trace the process group of a store that is open. Explain reports any error.
func (s *Session) Start(pid int) { s.err = s.start(pid) }

// start starts the store's Go execution trace, if it offers one, and then the kernel tracer.
func (s *Session) start(groupLeaderPID int) error {
	storePID, err := s.startGoTrace()
	if err != nil {
		return fmt.Errorf("start the store's execution trace: %w", err)
	}
	if storePID == 0 { // no Go trace, so assume that the process that was started is the store
		storePID = groupLeaderPID
	}
	storeProcess, err := procfs.NewProc(storePID)
	if err != nil {
		return err
	}
	stalls := newTally()
	stalls.threshold = s.threshold
	stalls.threadOperations = map[string]string{"ReputMessageSer": Dispatch} // RocketMQ's dispatcher, cut to 15 bytes
	emit := s.spanHandler(stalls)
	s.tracer, err = startTracer(s.symbols, storeProcess, processGroupFilter(groupLeaderPID), stalls, emit)
	return err
}

// spanHandler returns the function that receives the kernel tracer's spans. If the store sends a Go
// execution trace, the spans are saved, and Explain later matches them with the slow calls in that
// trace. Otherwise, the spans of each thread are joined into stalls as they arrive.
func (s *Session) spanHandler(stalls *tally) func(*thread, span) {
	stallJoiner := newThreadStalls(stalls)
	return func(t *thread, sp span) {
		switch {
		case sp.endsThread():
			s.seenThreadGroups[threadGroup(t.name)] = true
			stallJoiner.add(t, sp) // finishes the thread's last stall
		case s.goTraceConn == nil:
			stallJoiner.add(t, sp)
		default:
			if sp.site.operation == Pipe { // Go's trace marks no calls for this operation
				stallJoiner.add(t, sp)
			}
			s.saveSpan(t, sp, stalls)
		}
	}
}

// saveSpan writes a span to a temporary file, which Explain reads after the run. It also handles
// two kinds of delay that the slow calls in the Go trace may not cover.
func (s *Session) saveSpan(t *thread, sp span, stalls *tally) {
	s.spanSpool.writeSpan(t.tid, sp)
	delete(s.stillBlocked, t) // the thread's previous span has ended
	switch {
	case sp.site.state == runnable:
		// A wait for a CPU matters outside a call too, so count it for the whole process.
		stalls.addMachineStall(sp)
	case sp.site.state == blocked && sp.site.operation != "":
		// If the call never returns, Explain reports this span in its place.
		s.stillBlocked[t] = sp
	}
}

// startGoTrace requests the store's execution trace, and copies it to s.goTraceSpool in the
// background. It returns the ID of the sending process, or 0 and no error if no store has
// connected.
func (s *Session) startGoTrace() (pid int, err error) {
	// A store connects before it opens, so a short wait is enough. SetDeadline fails only on a
	// closed socket, on which the next call fails too.
	_ = s.listener.SetDeadline(time.Now().Add(100 * time.Millisecond))
	s.goTraceConn, err = s.listener.AcceptUnix()
	if err != nil { // nobody has connected, so this store offers no Go trace
		return 0, nil
	}
	stream := bufio.NewReader(s.goTraceConn)
	_ = s.goTraceConn.SetDeadline(time.Now().Add(storeTimeout))
	pid, err = calltrace.Request(s.goTraceConn, stream)
	if err != nil {
		return 0, err
	}
	_ = s.goTraceConn.SetDeadline(time.Time{}) // no deadline, because the trace lasts for the whole run
	s.goTraceCopied = make(chan error, 1)
	go func() {
		_, err := io.Copy(s.goTraceSpool, stream)
		_ = s.goTraceConn.Close() // so that a full disk does not block the store
		s.goTraceCopied <- err
	}()
	return pid, nil
}

// processGroupFilter returns a function that reports whether a process is in the given process
// group. The whole group is traced, because a script may have started the store.
func processGroupFilter(group int) func(pid uint32) bool {
	cache := map[uint32]bool{0: false} // PID 0 is the idle threads, but Getpgid(0) means this process
	return func(pid uint32) bool {
		isMember, ok := cache[pid]
		if !ok {
			pgid, err := syscall.Getpgid(int(pid))
			isMember = err == nil && pgid == group // an error means that the process has exited
			cache[pid] = isMember
		}
		return isMember
	}
}

// Stop ends the trace, if it runs. The store must not have been closed. Explain reports any error.
func (s *Session) Stop() {
	if s.stopped {
		return
	}
	s.stopped = true
	if s.tracer != nil {
		s.tracer.stop()
	}
	if s.goTraceCopied != nil {
		_ = s.goTraceConn.CloseWrite() // asks the store to end its trace; fails if it was killed
		_ = s.goTraceConn.SetDeadline(time.Now().Add(storeTimeout))
		if err := <-s.goTraceCopied; err != nil {
			s.err = fmt.Errorf("save the store's execution trace: %w", err)
		}
	}
}

// Explain stops the trace, and returns the causes of the run's stalls. run.Intervals must be
// loaded. Call Explain only once.
func (s *Session) Explain(run *result.Run) (*Explanation, error) {
	s.Stop()
	switch {
	case s.err != nil:
		return nil, s.err
	case s.tracer == nil:
		return nil, errors.New("the run ended before the trace began")
	case s.goTraceConn != nil:
		err := splitSlowCalls(s.goTraceSpool, s.spanSpool, s.tracer)
		// After a failed run, use what could be read, because a killed store leaves half a trace.
		if err != nil && run.Status == result.OK {
			return nil, fmt.Errorf("evaluate the store's execution trace: %w", err)
		}
		if run.Status == result.Hung { // Go's trace omits calls that never returned, so add them
			for _, sp := range s.stillBlocked {
				s.tracer.tally.addCall(sp.site.operation, []span{sp})
			}
		}
	default: // there is only the kernel's trace
		s.addUnexplainedTime(run)
	}
	return s.tracer.explanation(), nil
}

// addUnexplainedTime finds the time of slow calls that the kernel's trace has missed, such as
// waits for a Java lock. For example, if the store measured 50 ms of slow appends and the trace has
// 30 ms of append stalls, 20 ms are counted as NotExplained.
//
// The trace assigns stalls to operations by thread name. An operation is therefore skipped unless
// the store has threads that are named after it.
func (s *Session) addUnexplainedTime(run *result.Run) {
	stalls := s.tracer.tally
	operations := map[result.Metric]string{
		result.AppendService:  Append,
		result.LookupService:  Lookup,
		result.DestroyService: Destroy,
	}
	explainedTime := stalls.lostByOperation()
	for _, interval := range run.Intervals {
		operation := operations[interval.Metric] // "" for other metrics, which matches no thread group
		if s.seenThreadGroups[operation] {
			stalls.slowCallTime[operation] += time.Duration(interval.Values.SumAbove(int64(stalls.threshold)))
		}
	}
	for operation, measured := range stalls.slowCallTime {
		if measured > explainedTime[operation] {
			stalls.addLostTime(operation, notExplainedSite, int64(measured-explainedTime[operation]))
		}
	}
}

// Close stops the trace, and frees its files. It also works on a partly opened Session. Errors are
// ignored, because the files are temporary.
func (s *Session) Close() {
	s.Stop()
	if s.goTraceConn != nil {
		_ = s.goTraceConn.Close()
	}
	if s.listener != nil {
		_ = s.listener.Close()
	}
	for _, sp := range []*spool{s.spanSpool, s.goTraceSpool} {
		if sp != nil {
			_ = sp.file.Close()
		}
	}
}
