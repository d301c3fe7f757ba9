package result

// System holds the counters of the machine and of the benchmark process for one reporting interval.
// An unknown value is zero and is omitted from the JSON.
type System struct {
	MinorFaults int64 `json:"minor_faults,omitempty"` // page faults of this process
	MajorFaults int64 `json:"major_faults,omitempty"`
	MemoryBytes int64 `json:"memory_bytes,omitempty"` // resident anonymous memory at the end
	StealNs     int64 `json:"steal_ns,omitempty"`     // CPU steal time, summed over all CPUs
	// CPUWaitNs, MemoryWaitNs and IOWaitNs are the times during which at least one task on the
	// machine waited for that resource (the "some" line of pressure stall information).
	CPUWaitNs    int64 `json:"cpu_wait_ns,omitempty"`
	MemoryWaitNs int64 `json:"memory_wait_ns,omitempty"`
	IOWaitNs     int64 `json:"io_wait_ns,omitempty"`
	// DirtyBytes and WritebackBytes are the machine's dirty pages and pages under writeback at the
	// end of the interval.
	DirtyBytes     int64 `json:"dirty_bytes,omitempty"`
	WritebackBytes int64 `json:"writeback_bytes,omitempty"`
	// Cache is the page cache state of the store's files at the end of the interval, keyed by
	// "log", "queues" and "index". It requires Linux 6.5 or later.
	Cache map[string]Cached `json:"cache,omitempty"`
}

// Cached is the page cache state of a set of files in bytes, as reported by cachestat(2). Dirty and
// Writeback are included in Cached. Evicted counts pages that have left the cache.
type Cached struct {
	Cached    int64 `json:"cached"`
	Dirty     int64 `json:"dirty,omitempty"`
	Writeback int64 `json:"writeback,omitempty"`
	Evicted   int64 `json:"evicted,omitempty"`
}

// Mark is the start and the duration of a background event, both in microseconds. The start is
// relative to the start of the measurement window.
type Mark [2]int64
