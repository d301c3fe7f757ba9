package result

// Load describes how well the load generator and the machine kept to the requested schedule. These
// values do not depend on the speed of the system under test, and they alone decide whether a run
// and its response times are valid.
type Load struct {
	// LateAfterNs is the delay beyond which the load generator is considered late.
	LateAfterNs int64 `json:"late_after_ns"`
	// StartedLate is the fraction of the measurement window in which an operation was due and a
	// worker was free, but nothing started for longer than LateAfterNs. At a constant rate this
	// equals the fraction of operations that became due in those periods. It is nil in a closed
	// loop.
	StartedLate *float64 `json:"started_late"`
	// HeldBack is the fraction of operations that the load generator delayed by at least the
	// scheduled interval between operations, although a worker was free. A value near 1 means that
	// the generator could not have reached the rate even if operations took no time. It is nil in a
	// closed loop.
	HeldBack *float64 `json:"held_back"`
	// HiccupP99Ns and HiccupP999Ns are percentiles of the wake-up delay of a thread that does
	// nothing but sleep. They are nil if the thread never slept.
	HiccupP99Ns  *int64 `json:"hiccup_p99_ns"`
	HiccupP999Ns *int64 `json:"hiccup_p99.9_ns"`
	// Steal is the fraction of the machine's CPU time that the hypervisor took, from /proc/stat.
	// Throttled is the fraction of the measurement window in which the cgroup had exhausted its CPU
	// quota. Each is nil if the system does not report it.
	Steal     *float64 `json:"steal"`
	Throttled *float64 `json:"throttled"`
	// Limits is the time lost to the CPU quota and to memory pressure. It is nil in older results.
	Limits *Limits `json:"limits,omitempty"`
	// Made reports whether the requested load was generated. If not, the run is Invalid.
	Made bool `json:"made"`
	// ResponseComparable reports whether response time and slip can be compared with those of other
	// runs. If not, ResponseWhy gives the reason. Service time, own time and sojourn are comparable
	// either way.
	ResponseComparable bool   `json:"response_judged"`
	ResponseWhy        string `json:"response_why,omitempty"`
}

// Limits holds the kernel's counters of CPU throttling and memory pressure during the measurement
// window. For a peer they cover the lifetime of its process. A counter that the system does not
// provide is zero.
type Limits struct {
	// Periods is the number of elapsed CPU quota periods, ThrottledPeriods the number in which the
	// quota was exhausted, and ThrottledNs the time spent throttled. They come from cpu.stat and
	// are summed over the cgroup and its ancestors.
	Periods          int64 `json:"periods"`
	ThrottledPeriods int64 `json:"throttled_periods"`
	ThrottledNs      int64 `json:"throttled_ns"`
	// MemoryWaitNs is the time during which at least one task waited for memory (the "some" line of
	// pressure stall information). MemoryWaitOf is the scope of that counter: the cgroup if
	// available, otherwise the machine, or empty if the kernel reports neither.
	MemoryWaitNs int64  `json:"memory_wait_ns"`
	MemoryWaitOf string `json:"memory_wait_of,omitempty"`
}

// Accounting describes how own times were measured, and the overhead and accuracy of that
// measurement. See the package comment of bench/measure.
type Accounting struct {
	// Own reports whether own time and sojourn were recorded. If not, Why gives the reason.
	Own     bool     `json:"own"`
	Why     string   `json:"why,omitempty"`
	Sources []string `json:"sources,omitempty"` // "thread CPU clock", "rusage", "run delay"
	// SlowAfterNs is the service time at which an operation is inspected for the cause of its
	// delay. Inspected is the number of operations that were inspected.
	SlowAfterNs int64  `json:"slow_after_ns,omitempty"`
	Inspected   uint64 `json:"looked_into"`
	// TakenOutNs is the sum of all service times minus the sum of all own times.
	TakenOutNs int64 `json:"taken_out_ns"`
	// CostNs is the average overhead of the accounting per operation. ErrorNs is the maximum error
	// of an own time, provided that every context switch was detected.
	CostNs  float64 `json:"cost_ns"`
	ErrorNs int64   `json:"error_ns,omitempty"`
}
