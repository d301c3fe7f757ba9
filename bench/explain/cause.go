package explain

// A Cause says why time was lost, in the words that the reports print. bench/REFERENCE.md says what
// each means, and package report has its remedy.
type Cause string

// These causes lie in the kernel or below it.
const (
	FaultRead     Cause = "page fault: read from disk"
	Writeback     Cause = "page under writeback"
	PageLock      Cause = "locked page"
	Journal       Cause = "file system journal"
	FileLock      Cause = "file system lock"
	DirtyThrottle Cause = "dirty page throttling"
	Reclaim       Cause = "memory reclaim or compaction"
	MmapLock      Cause = "mmap lock"
	Read          Cause = "read from disk"
	Write         Cause = "write to disk"
	Sync          Cause = "sync to disk"
	Discard       Cause = "discarding freed blocks"
	NoCPU         Cause = "waiting for a CPU"
	Quota         Cause = "CPU quota"
	Hypervisor    Cause = "stopped by the hypervisor"
	Signal        Cause = "stopped by a signal"
)

// These causes are work on a CPU. They count only inside a slow call.
const (
	FaultWork Cause = "CPU work: page fault"
	Freeing   Cause = "CPU work: freeing a file"
	Running   Cause = "CPU work"
)

// These causes lie in the language's runtime and in the store.
const (
	GC           Cause = "garbage collection pause"
	GoScheduler  Cause = "waiting for Go's scheduler"
	StoreLock    Cause = "store: lock"
	StoreBacklog Cause = "store: back-pressure"
	StoreSpace   Cause = "store: next file or buffer"
	StoreReads   Cause = "store: queue of reads"
	StorePause   Cause = "store: pause"
)

// These causes, and GC, are the pauses of a JVM. They appear only under the operation Machine.
const (
	// Safepoint lasts from the request for a pause until the last Java thread has stopped.
	Safepoint Cause = "JVM pause: slow safepoint"
	// SafepointFault is the same, if the last thread was late because of a page fault.
	SafepointFault Cause = "JVM pause: page fault delays safepoint"
	// VMOperation is a pause without a collection, such as a thread dump.
	VMOperation Cause = "JVM pause: thread dump or similar"
	// JVMPause is a pause whose kind is not known, as in a JVM that does not share its counters.
	JVMPause Cause = "JVM pause of unknown kind"
)

const (
	// Other is a wait in a function that no rule knows.
	Other Cause = "other"
	// NotExplained is time of a slow call about which the trace says nothing.
	NotExplained Cause = "not explained"
)
