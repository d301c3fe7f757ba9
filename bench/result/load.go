package result

// Load is what the generator and the machine did to a run: facts that do not depend
// on how fast the target was. They alone decide whether the load was the one asked
// for, and which figures count.
type Load struct {
	// LateAfterNs is the delay from which the generator counts as late.
	LateAfterNs int64 `json:"late_after_ns"`
	// StartedLate is the share of the schedule that the generator was late for: the
	// part of the window in which an operation was due, a worker was free, and
	// nothing was started for longer than LateAfterNs. Of a constant rate it is the
	// share of the operations that became due then. Null in a closed loop.
	StartedLate *float64 `json:"started_late"`
	// HeldBack is the share of the operations that waited for the generator, with a
	// worker free, as long as the schedule leaves for one. Near 1 it could not have
	// reached the rate even of a target that takes no time. Null in a closed loop.
	HeldBack *float64 `json:"held_back"`
	// How late a thread woke up that only sleeps; null if it never slept.
	HiccupP99Ns  *int64 `json:"hiccup_p99_ns"`
	HiccupP999Ns *int64 `json:"hiccup_p99.9_ns"`
	// Steal is the share of the machine's processor time that the host took (from
	// /proc/stat), and Throttled the share of the window in which the control group
	// had used up its quota. Null where the system does not count it.
	Steal     *float64 `json:"steal"`
	Throttled *float64 `json:"throttled"`
	// Limits is what the CPU quota and scarce memory cost; nil in results of older versions.
	Limits *Limits `json:"limits,omitempty"`
	// Made: the load asked for could be made. A run without it is Invalid.
	Made bool `json:"made"`
	// ResponseJudged: response and slip may be compared with other runs;
	// otherwise ResponseWhy is the reason. Service, own time and sojourn do not depend
	// on it.
	ResponseJudged bool   `json:"response_judged"`
	ResponseWhy    string `json:"response_why,omitempty"`
}

// Limits is what the kernel counted between the start and the end of the window; for a peer,
// between the start and the end of its process. Zero is also what the system does not count.
type Limits struct {
	// These are from cpu.stat, summed over the control group and those above it: the periods
	// of a quota that passed, those in which it was used up, and the time without it.
	Periods          int64 `json:"periods"`
	ThrottledPeriods int64 `json:"throttled_periods"`
	ThrottledNs      int64 `json:"throttled_ns"`
	// MemoryWaitNs is how long some task waited for memory (pressure stall information,
	// "some"). MemoryWaitOf is whose tasks count: "control group", else "machine", or ""
	// where the kernel counts neither.
	MemoryWaitNs int64  `json:"memory_wait_ns"`
	MemoryWaitOf string `json:"memory_wait_of,omitempty"`
}

// Accounting is where own times come from, what they cost and how far they are off;
// see the package comment of bench/measure.
type Accounting struct {
	// Own: own and sojourn were recorded; otherwise Why is the reason.
	Own     bool     `json:"own"`
	Why     string   `json:"why,omitempty"`
	Sources []string `json:"sources,omitempty"` // "thread CPU clock", "rusage", "run delay"
	// SlowAfterNs is the service time from which an operation is looked into, and
	// LookedInto how many were.
	SlowAfterNs int64  `json:"slow_after_ns,omitempty"`
	LookedInto  uint64 `json:"looked_into"`
	// TakenOutNs is how much all of service is longer than all of own.
	TakenOutNs int64 `json:"taken_out_ns"`
	// CostNs is what the accounting took per operation, on average, and ErrorNs how
	// far an own time may be off where no switch went unseen.
	CostNs  float64 `json:"cost_ns"`
	ErrorNs int64   `json:"error_ns,omitempty"`
}
