package result

// Causes of a slow operation, as bench/measure separates them. An operation has
// one class: the first that fits, in this order.
const (
	Throttled         = "throttled"                  // the control group had used up its quota
	Stolen            = "stolen by the host"         // it did not run, without a switch
	Preempted         = "preempted"                  // it was runnable and did not run
	FileRoll          = "file roll"                  // it went to a new file
	GarbageCollection = "garbage collection"         // it overlapped a pause of the runtime's collector
	DestroyStep       = "destroy step in progress"   // it overlapped a step of destroying a file
	Overtaken         = "populate window overtaken"  // it created pages, while the populate window was behind
	BlockedDisk       = "blocked on disk or page"    // a page had to be read, or was locked
	SyncInProgress    = "sync in progress"           // it was blocked or met a fault, and overlapped a sync
	BlockedLock       = "blocked on a lock"          // the thread gave its processor up
	MinorFaults       = "minor faults"               // pages were mapped or zeroed
	MachineHiccup     = "hiccup of the machine"      // it overlapped a late wake-up of the hiccup meter
	AfterYield        = "cold after a yield"         // it was short, and the first since its worker yielded, perhaps on another processor
	ShortStall        = "short stall of the machine" // it ran all the time, and a worker that only waits stalls as often
	Unexplained       = "unexplained"                // it ran all the time, or was too short to be looked into
)

// Causes lists the causes in their order.
var Causes = [...]string{
	Throttled, Stolen, Preempted, FileRoll, GarbageCollection, DestroyStep, Overtaken,
	BlockedDisk, SyncInProgress, BlockedLock, MinorFaults, MachineHiccup, AfterYield, ShortStall, Unexplained,
}

// Tail is where the time of the slowest operations went, of the primary operation.
type Tail struct {
	// ThresholdNs is the service p99.9; Count operations took longer, by TimeNs in
	// all. Of those that were slow enough to be looked into, Lost left no record,
	// since there were too many at once: the classes are of the others.
	ThresholdNs int64  `json:"threshold_ns"`
	Count       int64  `json:"count"`
	TimeNs      int64  `json:"time_ns"`
	Lost        uint64 `json:"lost"`
	// Sampled is how many ordinary operations, one in 4,096, the base rates rest on.
	Sampled uint64      `json:"sampled"`
	Classes []TailClass `json:"classes"` // in the order of Causes; only those that occurred
}

// TailClass is the operations of a tail with one cause.
type TailClass struct {
	Cause string `json:"cause"`
	Count int64  `json:"count"`
	// Share is the part of the time beyond the threshold that is theirs.
	Share float64 `json:"share"`
	// Base is the share of sampled operations, slow or not, that met the same; null
	// without samples. A cause that ordinary operations meet as often explains nothing.
	Base *float64 `json:"base_rate"`
}

// Cost is what the window and the drain of a run took beside time, per primary
// operation that ended well. Null is what is not available.
type Cost struct {
	Operations uint64 `json:"operations"`
	// CPUNs is processor time by role: "workers" (operations and generator); of the
	// target's services "flush", "populate", "dispatch" and "destroy"; and "rest" (the Go
	// runtime, the rest of the target and of the lab). A target that does not report its
	// services has "services" in place of these, and workers without threads of their own
	// leave "process" only, beside the services. A Java virtual machine has "gc" besides,
	// the collector's own threads.
	CPUNs map[string]float64 `json:"cpu_ns"`
	// MinorFaults and MajorFaults are page faults of the process in the window and the drain.
	MinorFaults *float64 `json:"minor_faults"`
	MajorFaults *float64 `json:"major_faults"`
	// DeviceBytes is what the kernel counted as to be written to a device (write_bytes of
	// /proc/self/io): each page as a whole, however large, each time it became dirty.
	DeviceBytes *float64 `json:"device_bytes"`
	// StoredBytes is what was stored, DevicePerStored how many bytes were written to the
	// device for each, and DiskPerStored how many the files take on the disk at the end
	// for each byte that they hold.
	StoredBytes     *float64 `json:"stored_bytes"`
	DevicePerStored *float64 `json:"device_bytes_per_stored_byte"`
	DiskPerStored   *float64 `json:"disk_bytes_per_stored_byte"`
	// Garbage collections, and their pauses in all.
	GCs       uint32 `json:"gcs"`
	GCPauseNs int64  `json:"gc_pause_ns"`
	// MemoryBytes is the resident anonymous memory of the process after the last operation, that
	// of the lab included; 0 where it is not known.
	MemoryBytes int64 `json:"memory_bytes,omitempty"`
	// IO is nil for a peer, a baseline, and a store that is on no block device.
	IO *IO `json:"io,omitempty"`
}

// IO is the traffic between the page cache and the block device of a store, in bytes per
// operation, and the state in which it left the log.
type IO struct {
	// WrittenBytes is counted by the device, so it includes the writes of the file system and
	// of other processes, and excludes what is still dirty.
	WrittenBytes float64 `json:"written_bytes"`
	// ReadBytes were fetched for this process, read-ahead included.
	ReadBytes float64 `json:"read_bytes"`
	// Of the whole log after the last operation, as in Cached; null where the kernel does not count.
	LogCachedBytes  *int64 `json:"log_cached_bytes"`
	LogEvictedBytes *int64 `json:"log_evicted_bytes"`
}

// size returns the figure Written, Stored or Memory. It is false where that is not known.
func (c *Cost) size(kind Kind) (bytes float64, ok bool) {
	switch {
	case c == nil:
	case kind == Written && c.IO != nil:
		return c.IO.WrittenBytes, true
	case kind == Stored && c.StoredBytes != nil:
		return *c.StoredBytes, true
	case kind == Memory:
		return float64(c.MemoryBytes), c.MemoryBytes > 0
	}
	return 0, false
}

// CPU returns the processor time of the whole process per operation in nanoseconds. It is
// false where that is not known.
func (c *Cost) CPU() (ns float64, ok bool) {
	if c == nil {
		return 0, false
	}
	all, whole := c.CPUNs["process"]
	if !whole {
		for _, part := range c.CPUNs {
			all += part
		}
	}
	return all, all > 0
}

// Roles of the services of a target, in Cost.CPUNs.
const (
	RoleFlush    = "flush"
	RolePopulate = "populate"
	RoleDispatch = "dispatch"
	RoleDestroy  = "destroy"
)
