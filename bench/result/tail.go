package result

// The causes to which package measure attributes a slow operation. Each operation is assigned the
// first cause in this list that applies.
const (
	// WaitingForP means that a broker's producer woke up late although the machine did not stall:
	// the Go scheduler had no free P, for example because page faults of readers blocked them all.
	WaitingForP = "waiting for a P"
	// Throttled means that the cgroup had exhausted its CPU quota.
	Throttled = "throttled"
	// Stolen means that the hypervisor took the CPU: the thread lost time without a context switch.
	Stolen = "stolen by the host"
	// Preempted means that the thread was runnable but did not run.
	Preempted = "preempted"
	// FileRoll means that the operation switched to a new log file.
	FileRoll = "file roll"
	// GarbageCollection means that the operation overlapped a garbage collector pause.
	GarbageCollection = "garbage collection"
	// DirtyThrottling means that the operation blocked in a page fault while the machine had so
	// many dirty pages that the kernel pauses writers. The dirty limit of a cgroup is not detected.
	// This cause and the next are used only in the engine's broker scenario.
	DirtyThrottling = "dirty throttling"
	// Reclaim means that the operation had a page fault in a reporting interval in which tasks
	// waited for memory (pressure stall information) for at least half as long as the operation
	// took.
	Reclaim = "memory reclaim"
	// DestroyStep means that the slow operation ran while the store was deleting a file.
	DestroyStep = "destroy step in progress"
	// Overtaken means that the writer took page faults because the background thread that
	// pre-faults commit log pages had fallen behind.
	Overtaken = "populate window overtaken"
	// BlockedDisk means that a page had to be read from disk or was locked.
	BlockedDisk = "blocked on disk or page"
	// SyncInProgress means that the operation blocked or had a page fault during a sync.
	SyncInProgress = "sync in progress"
	// BlockedLock means that the thread gave up its CPU voluntarily.
	BlockedLock = "blocked on a lock"
	// MinorFaults means that the kernel mapped or zeroed pages for the operation.
	MinorFaults = "minor faults"
	// MachineHiccup means that a sleeping probe thread woke up late during the slow operation,
	// which suggests that the whole machine stalled.
	MachineHiccup = "hiccup of the machine"
	// AfterYield means that the operation probably ran with cold CPU caches, because its worker had
	// just yielded to the Go scheduler and may have moved to another CPU.
	AfterYield = "cold after a yield"
	// ShortStall means that the delay is attributed to a brief pause of the machine, such as an
	// interrupt. This is a statistical estimate, based on how often busy-waiting workers see such
	// pauses.
	ShortStall = "short stall of the machine"
	// Unexplained means that no cause was found for the slow operation, or that it was too short
	// for its thread's kernel counters to be read.
	Unexplained = "unexplained"
)

// Causes lists the causes of slow operations in order of precedence.
var Causes = [...]string{
	WaitingForP, Throttled, Stolen, Preempted, FileRoll, GarbageCollection, DirtyThrottling, Reclaim, DestroyStep, Overtaken,
	BlockedDisk, SyncInProgress, BlockedLock, MinorFaults, MachineHiccup, AfterYield, ShortStall, Unexplained,
}

// Tail breaks down the slowest 0.1 % of a benchmark run's operations by cause.
//
// In the engine's broker scenario it instead covers everything that held a producer up for longer
// than a fixed threshold, including late wake-ups, because later puts queue up meanwhile.
type Tail struct {
	// ThresholdNs is the 99.9th percentile of the service time. Count is the number of slower
	// operations, and TimeNs is the total time by which they exceeded the threshold. Lost is the
	// number of slow operations whose cause is unknown because a buffer was full.
	ThresholdNs int64  `json:"threshold_ns"`
	Count       int64  `json:"count"`
	TimeNs      int64  `json:"time_ns"`
	Lost        uint64 `json:"lost"`
	// Sampled is the number of operations that were sampled regardless of their duration (one in
	// 4,096). They show how common each cause is among ordinary operations.
	Sampled uint64      `json:"sampled"`
	Classes []TailClass `json:"classes"` // in the order of Causes; empty classes are omitted
}

// TailClass summarizes the slow operations that have the same cause.
type TailClass struct {
	Cause string `json:"cause"`
	Count int64  `json:"count"`
	// Share is the fraction of tail latency attributed to this cause. Tail latency is the total
	// time by which operations exceeded the 99.9th percentile.
	Share float64 `json:"share"`
	// Base is the fraction of sampled operations, slow or not, to which the same cause applied, or
	// nil if there were no samples. A cause that is equally common among ordinary operations does
	// not explain the tail.
	Base *float64 `json:"base_rate"`
}
