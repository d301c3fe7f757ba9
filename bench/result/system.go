package result

// System is what the machine and the measuring process did within one interval, and what
// they held at its end: the counters that a report draws below the latencies. Zero is also
// what is not known, and takes no room in the file.
type System struct {
	MinorFaults int64 `json:"minor_faults,omitempty"` // of this process
	MajorFaults int64 `json:"major_faults,omitempty"`
	MemoryBytes int64 `json:"memory_bytes,omitempty"` // resident and anonymous, at the end
	StealNs     int64 `json:"steal_ns,omitempty"`     // taken by the host, of all processors together
	// How long some task of the machine waited for a processor, for memory and for a disk
	// (pressure stall information, "some").
	CPUWaitNs    int64 `json:"cpu_wait_ns,omitempty"`
	MemoryWaitNs int64 `json:"memory_wait_ns,omitempty"`
	IOWaitNs     int64 `json:"io_wait_ns,omitempty"`
	// Of the whole machine, at the end: to be written to a disk, and being written.
	DirtyBytes     int64 `json:"dirty_bytes,omitempty"`
	WritebackBytes int64 `json:"writeback_bytes,omitempty"`
	// Cache is what the page cache held at the end of the files of a store, by part: "log",
	// "queues", "index". Only Linux counts it, from 6.5 on.
	Cache map[string]Cached `json:"cache,omitempty"`
}

// Cached is the bytes of some files by the state of their pages (cachestat(2)). Dirty and
// Writeback are part of Cached; Evicted are those that are no longer there.
type Cached struct {
	Cached    int64 `json:"cached"`
	Dirty     int64 `json:"dirty,omitempty"`
	Writeback int64 `json:"writeback,omitempty"`
	Evicted   int64 `json:"evicted,omitempty"`
}

// Mark is when something went on beside the operations: its start, counted from the start of
// the measured window, and its length, both in microseconds.
type Mark [2]int64
