package compare

import (
	"time"

	"commitlab/bench/result"
)

// Cost holds the resources that a step used, over all runs together.
type Cost struct {
	// These are per acknowledged message.
	StoreCPU     time.Duration `json:"store_cpu_ns"` // in a Step, the median of the runs
	GeneratorCPU time.Duration `json:"generator_cpu_ns"`
	EmulatorCPU  time.Duration `json:"emulator_cpu_ns,omitempty"`
	Reads        float64       `json:"reads"` // device requests
	Writes       float64       `json:"writes"`
	ReadBytes    float64       `json:"read_bytes"`
	WrittenBytes float64       `json:"written_bytes"`

	// These are shares of the time, from 0 to 1.
	CPUBusy     float64 `json:"cpu_busy"`
	DeviceBusy  float64 `json:"device_busy"`
	CPUStall    float64 `json:"cpu_stall"`
	MemoryStall float64 `json:"memory_stall"`
	IOStall     float64 `json:"io_stall"`

	Unknown result.Unknown `json:"unknown,omitzero"` // in any of the runs
}

// MarshalJSON writes null for the values that are unknown.
func (c Cost) MarshalJSON() ([]byte, error) {
	type fields Cost // without this method, which would otherwise call itself
	cpuKeys := []string{"cpu_busy"}
	diskKeys := []string{"reads", "writes", "read_bytes", "written_bytes", "device_busy"}
	stallKeys := []string{"cpu_stall", "memory_stall", "io_stall"}
	return c.Unknown.MarshalWithNulls(fields(c), cpuKeys, diskKeys, stallKeys)
}

// costOf sums the usage of the steps, and converts it to amounts per message and shares of the
// time.
func costOf(steps ...*result.Step) Cost {
	var sum result.Usage
	for _, s := range steps {
		u := s.Usage
		sum.Unknown = sum.Unknown.Or(u.Unknown)
		sum.Elapsed += u.Elapsed
		sum.Messages += u.Messages
		sum.StoreCPU += u.StoreCPU
		sum.GeneratorCPU += u.GeneratorCPU
		sum.Emulated.CPU += u.Emulated.CPU
		sum.IdleCPU += u.IdleCPU
		sum.TotalCPU += u.TotalCPU
		sum.Reads += u.Reads
		sum.Writes += u.Writes
		sum.ReadBytes += u.ReadBytes
		sum.WrittenBytes += u.WrittenBytes
		sum.DeviceBusy += u.DeviceBusy
		sum.CPUStall += u.CPUStall
		sum.MemoryStall += u.MemoryStall
		sum.IOStall += u.IOStall
	}
	c := Cost{
		Unknown:     sum.Unknown,
		CPUBusy:     share(sum.TotalCPU-sum.IdleCPU, sum.TotalCPU),
		DeviceBusy:  share(sum.DeviceBusy, sum.Elapsed),
		CPUStall:    share(sum.CPUStall, sum.Elapsed),
		MemoryStall: share(sum.MemoryStall, sum.Elapsed),
		IOStall:     share(sum.IOStall, sum.Elapsed),
	}
	if messages := float64(sum.Messages); messages > 0 {
		c.StoreCPU = sum.StoreCPU / time.Duration(messages)
		c.GeneratorCPU = sum.GeneratorCPU / time.Duration(messages)
		c.EmulatorCPU = sum.Emulated.CPU / time.Duration(messages)
		c.Reads = float64(sum.Reads) / messages
		c.Writes = float64(sum.Writes) / messages
		c.ReadBytes = float64(sum.ReadBytes) / messages
		c.WrittenBytes = float64(sum.WrittenBytes) / messages
	}
	return c
}

// share returns part/whole, at most 1, or 0 if whole was not measured.
func share(part, whole time.Duration) float64 {
	if whole <= 0 {
		return 0
	}
	return min(float64(part)/float64(whole), 1)
}
