package explain

import (
	"errors"
	"time"

	"github.com/google/pprof/profile"

	"commitlab/bench/host"
	"commitlab/bench/internal/calltrace"
)

// Threshold is the duration above which a call is slow and a wait is a stall. A trace may use a
// higher threshold, but not a lower one.
const Threshold = calltrace.Threshold

var (
	// ErrUnavailable means that this user cannot trace on this machine. The error says what is needed.
	ErrUnavailable = errors.New("cannot trace")
	// ErrNoProcess means that the process to watch does not exist.
	ErrNoProcess = errors.New("no such process")
)

// These are the operations. Where a trace does not show the operation, the name of the thread takes
// its place, without the thread's number.
const (
	Append   = "append"
	Dispatch = "dispatch"
	Lookup   = "lookup"
	Destroy  = "destroy"
	// Pipe is the reading of requests and the writing of replies in a store of the lab.
	Pipe = "pipe"
	// Background is any other service of this module's engine, such as the flush.
	Background = "background"
	// Machine has the stalls that hit any thread of the process, inside or outside of a call. They also
	// delay requests and replies on their way. Its time overlaps with that of the other operations.
	// Quota, Signal, GC and the pauses of a JVM stop the whole process, and their totals here are
	// wall-clock time.
	Machine = "machine"
)

// An Explanation says where one process lost time.
type Explanation struct {
	Start    time.Time     `json:"start"` // wall-clock time
	Duration time.Duration `json:"duration_ns"`
	// Threshold is the duration that a stall had to exceed.
	Threshold time.Duration `json:"threshold_ns"`
	// Totals has one element for each operation and cause. The four operations come first, then the
	// threads, and then Machine. Threads, and the causes of each operation, are ordered by lost time.
	Totals []Total `json:"totals"`
	// Longest has the longest stalls of each operation, at most ten each, longest first. Of those that
	// overlap in one operation, only the longest is listed.
	Longest []Stall `json:"longest"`
	// SlowCalls is the measured time of the slow calls of each operation, where the store measures it.
	// The totals of that operation include what is left of it as NotExplained.
	SlowCalls map[string]time.Duration `json:"slow_calls_ns,omitempty"`
	// MostCPUWait is the most time that a single thread waited for a CPU, background threads excepted.
	MostCPUWait time.Duration `json:"-"`
	// LostEvents counts what the kernel dropped because the tracer was too slow. Stalls are then missing.
	LostEvents uint64 `json:"lost_events"`
	// Exited reports that a watched process ended before the trace did.
	Exited bool `json:"exited,omitempty"`
	// QuotaCPUs is the CPU quota that throttled the process. It is 0 if none did, or if the quota is
	// that of a cgroup which is not visible.
	QuotaCPUs float64 `json:"-"`
	// IOLimit describes the I/O limits of the process's cgroup and its parents, such as
	// "8:0 rbps=1048576". It is empty if there are none. They need not have been reached.
	IOLimit string `json:"-"`
	// JVM reports whether the process is a HotSpot JVM.
	JVM bool `json:"-"`
	// Volume is the disk from which a watched process has mapped the most bytes. It may be zero.
	Volume host.Volume `json:"-"`
	// Unseen has a sentence for each source that could not be read, such as the counters of a JVM.
	Unseen []string `json:"-"`
	// Profile has the lost time by stack, with the labels "operation" and "cause".
	Profile *profile.Profile `json:"-"`
}

// A Total is the time that one operation lost to one cause. Concurrent stalls add up, so it can
// exceed the duration of the trace.
type Total struct {
	Operation string `json:"operation"`
	Cause     Cause  `json:"cause"`
	// Function is where the thread waited, if the cause is Other. Each function has its own Total.
	Function string        `json:"function,omitempty"`
	Total    time.Duration `json:"total_ns"`
	Longest  time.Duration `json:"longest_ns"`
	Count    int64         `json:"count"` // of the stalls that had this cause, alone or with others
}

// A Stall is one slow call or one wait of a thread.
type Stall struct {
	At        time.Duration `json:"at_ns"` // when it began, since Explanation.Start
	Duration  time.Duration `json:"duration_ns"`
	Operation string        `json:"operation"`
	Cause     Cause         `json:"cause"` // the one that took the most time
	// Detail follows the cause after a comma, such as "in a write to the mapping". It may be empty.
	Detail string `json:"detail,omitempty"`
}

// NamedShare returns the share of an operation's slow-call time that has a known cause, from 0 to
// 1. All causes but Other and NotExplained are known. ok is false if no slow call of the operation
// was measured.
func (e *Explanation) NamedShare(operation string) (share float64, ok bool) {
	measured := e.SlowCalls[operation]
	if measured == 0 {
		return 0, false
	}
	var named time.Duration
	for _, t := range e.Totals {
		if t.Operation == operation && t.Cause != Other && t.Cause != NotExplained {
			named += t.Total
		}
	}
	// Traced stalls can add up to more than the time that the store has measured.
	return min(float64(named)/float64(measured), 1), true
}
