package result

// The causes to which package measure attributes a slow operation. Each operation is assigned the
// first cause in this list that applies.
const (
	// Throttled means that the cgroup had exhausted its CPU quota.
	Throttled = "throttled"
	// Stolen means that the thread lost CPU time without a context switch.
	Stolen = "stolen by the host"
	// Preempted means that the thread was runnable but did not run.
	Preempted = "preempted"
	// FileRoll means that the operation switched to a new log file.
	FileRoll = "file roll"
	// GarbageCollection means that the operation overlapped a garbage collector pause.
	GarbageCollection = "garbage collection"
	// DestroyStep means that the operation overlapped a step of deleting a file.
	DestroyStep = "destroy step in progress"
	// Overtaken means that the writer had to create pages itself, because the background thread
	// that populates them had not kept up.
	Overtaken = "populate window overtaken"
	// BlockedDisk means that a page had to be read from disk or was locked.
	BlockedDisk = "blocked on disk or page"
	// SyncInProgress means that the operation blocked or had a page fault during a sync.
	SyncInProgress = "sync in progress"
	// BlockedLock means that the thread gave up its CPU voluntarily.
	BlockedLock = "blocked on a lock"
	// MinorFaults means that the kernel mapped or zeroed pages for the operation.
	MinorFaults = "minor faults"
	// MachineHiccup means that the operation overlapped a late wake-up of the hiccup meter.
	MachineHiccup = "hiccup of the machine"
	// AfterYield means that the delay was short and the operation was the first after its worker
	// yielded, possibly on another CPU.
	AfterYield = "cold after a yield"
	// ShortStall means that the thread ran throughout, and that an idle worker stalls equally
	// often.
	ShortStall = "short stall of the machine"
	// Unexplained means that the thread ran throughout, or that the operation was too short to be
	// inspected.
	Unexplained = "unexplained"
)

// Causes lists the causes of slow operations in order of precedence.
var Causes = [...]string{
	Throttled, Stolen, Preempted, FileRoll, GarbageCollection, DestroyStep, Overtaken,
	BlockedDisk, SyncInProgress, BlockedLock, MinorFaults, MachineHiccup, AfterYield, ShortStall, Unexplained,
}

// Tail breaks down the slowest calls of a run's primary operation by cause.
type Tail struct {
	// ThresholdNs is the p99.9 of the service time. Count operations exceeded it, by a total of
	// TimeNs. Lost is the number of slow operations that were not recorded because too many
	// occurred at once. Classes does not include them.
	ThresholdNs int64  `json:"threshold_ns"`
	Count       int64  `json:"count"`
	TimeNs      int64  `json:"time_ns"`
	Lost        uint64 `json:"lost"`
	// Sampled is the number of ordinary operations (one in 4,096) used to estimate the base rates.
	Sampled uint64      `json:"sampled"`
	Classes []TailClass `json:"classes"` // in the order of Causes; empty classes are omitted
}

// TailClass summarizes the slow operations that have the same cause.
type TailClass struct {
	Cause string `json:"cause"`
	Count int64  `json:"count"`
	// Share is this class's fraction of the total time by which operations exceeded the threshold.
	Share float64 `json:"share"`
	// Base is the fraction of sampled operations, slow or not, to which the same cause applied, or
	// nil if there were no samples. A cause that is equally common among ordinary operations does
	// not explain the tail.
	Base *float64 `json:"base_rate"`
}
