package result

import (
	"time"
)

// A Sample holds what the machine did in the period of an Interval. The counters are those of
// Usage, and are 0 if the Usage of the step lists them as unknown.
type Sample struct {
	Start        time.Duration `json:"start_ns"` // from the start of the first step
	End          time.Duration `json:"end_ns"`
	ReadBytes    int64         `json:"read_bytes"`
	WrittenBytes int64         `json:"written_bytes"`
	StolenCPU    time.Duration `json:"stolen_cpu_ns"`
	TotalCPU     time.Duration `json:"total_cpu_ns"`
}

// Usage holds the resources that were used during a step, without the wait for its last answers.
// The device and pressure counters cover the whole machine.
type Usage struct {
	Elapsed     time.Duration `json:"elapsed_ns"`
	Messages    int64         `json:"messages"`     // acknowledged
	StoredBytes int64         `json:"stored_bytes"` // growth of the log

	StoreCPU     time.Duration `json:"store_cpu_ns"` // user and system time of all its processes
	GeneratorCPU time.Duration `json:"generator_cpu_ns"`
	// IdleCPU is the time that the CPUs available to the run were idle or waited for I/O, out of
	// TotalCPU. StolenCPU is the part of TotalCPU that the hypervisor took.
	IdleCPU   time.Duration `json:"idle_cpu_ns"`
	StolenCPU time.Duration `json:"stolen_cpu_ns"`
	TotalCPU  time.Duration `json:"total_cpu_ns"`

	// MajorFaults counts the page faults of the store's processes that read from the disk. It is nil
	// if that is not known.
	MajorFaults *int64 `json:"major_faults"`
	// StoreReadBytes is what the store's processes have read from any disk, and StoreWrittenBytes what they
	// have made dirty in the page cache or written directly. Each is 0 if it is not known.
	StoreReadBytes    int64 `json:"store_read_bytes,omitempty"`
	StoreWrittenBytes int64 `json:"store_written_bytes,omitempty"`
	// WrittenPerMessage divides the bytes that the store has written since the sync after the fill by the
	// messages since then. For the last step, it includes a final sync. StoreWrittenBytes, in contrast,
	// leaves out the pages that were prefaulted before the step. It is 0 if it is not known.
	WrittenPerMessage float64 `json:"written_per_message,omitempty"`
	// StoreMemoryBytes is what the store's processes hold at the end; see host.OwnMemory. It is 0 if it is
	// not known.
	StoreMemoryBytes int64 `json:"store_memory_bytes,omitempty"`
	// LogSyncs counts the system calls that synced a file of the commit log. It is nil if they were not counted.
	LogSyncs *int64 `json:"log_syncs,omitempty"`

	Reads        int64         `json:"reads"` // requests to the device under the store
	Writes       int64         `json:"writes"`
	ReadBytes    int64         `json:"read_bytes"`
	WrittenBytes int64         `json:"written_bytes"`
	DeviceBusy   time.Duration `json:"device_busy_ns"` // time with at least one request in flight

	// These are the times in which at least one task waited for the resource (Linux PSI, "some").
	CPUStall    time.Duration `json:"cpu_stall_ns"`
	MemoryStall time.Duration `json:"memory_stall_ns"`
	IOStall     time.Duration `json:"io_stall_ns"`

	Emulated DiskUsage `json:"emulated,omitzero"` // zero on the real disk
	Unknown  Unknown   `json:"unknown,omitzero"`
}

// MarshalJSON writes null for the counters that are unknown.
func (u Usage) MarshalJSON() ([]byte, error) {
	type fields Usage // without this method, which would otherwise call itself
	cpuKeys := []string{"idle_cpu_ns", "stolen_cpu_ns", "total_cpu_ns"}
	diskKeys := []string{"reads", "writes", "read_bytes", "written_bytes", "device_busy_ns"}
	stallKeys := []string{"cpu_stall_ns", "memory_stall_ns", "io_stall_ns"}
	return u.Unknown.MarshalWithNulls(fields(u), cpuKeys, diskKeys, stallKeys)
}
