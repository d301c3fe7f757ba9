package machine

import (
	"runtime"
	"time"

	"commitlab/bench/machine/host"
	"commitlab/bench/result"
)

// A Meter reads the counters of the CPUs that this process may use and of the device under a
// directory. It is safe for concurrent use.
type Meter struct {
	device   string // kernel name, or "" if the file system has none
	quota    host.Quota
	emulated func() result.DiskUsage
}

// NewMeter returns a meter for a store in dir. If that is on an emulated disk, emulated returns the
// disk's usage so far; otherwise it is nil.
func NewMeter(dir string, emulated func() result.DiskUsage) *Meter {
	return &Meter{device: host.VolumeOf(dir).Device, quota: host.CPUQuota(), emulated: emulated}
}

// Counters is one reading of a Meter.
type Counters struct {
	at        time.Time
	total     result.Usage  // each counter has its own origin
	quotaCPUs float64       // 0 without a quota
	quotaUsed time.Duration // CPU time that counted against the quota
}

// Read reads the counters from a few small kernel files. storePid is 0 if there is no store.
func (m *Meter) Read(storePid int) Counters {
	c := Counters{at: time.Now(), quotaCPUs: m.quota.CPUs, quotaUsed: m.quota.Used()}
	m.read(&c, storePid)
	if m.emulated != nil {
		c.total.Emulated = m.emulated()
	}
	return c
}

// Unknown returns the counters that could not be read.
func (c Counters) Unknown() result.Unknown { return c.total.Unknown }

// Since returns what was used between an earlier reading and c, except for Messages and
// StoredBytes. A dead store has used no CPU time.
func (c Counters) Since(before Counters) result.Usage {
	a, b := c.total, before.total
	u := result.Usage{
		Elapsed:      c.at.Sub(before.at),
		Unknown:      a.Unknown.Or(b.Unknown),
		StoreCPU:     max(a.StoreCPU-b.StoreCPU, 0),
		GeneratorCPU: max(a.GeneratorCPU-b.GeneratorCPU, 0),
		Reads:        max(a.Reads-b.Reads, 0),
		Writes:       max(a.Writes-b.Writes, 0),
		ReadBytes:    max(a.ReadBytes-b.ReadBytes, 0),
		WrittenBytes: max(a.WrittenBytes-b.WrittenBytes, 0),
		DeviceBusy:   max(a.DeviceBusy-b.DeviceBusy, 0),
		CPUStall:     max(a.CPUStall-b.CPUStall, 0),
		MemoryStall:  max(a.MemoryStall-b.MemoryStall, 0),
		IOStall:      max(a.IOStall-b.IOStall, 0),
		Emulated: result.DiskUsage{
			CPU:      max(a.Emulated.CPU-b.Emulated.CPU, 0),
			Requests: max(a.Emulated.Requests-b.Emulated.Requests, 0),
			Bytes:    max(a.Emulated.Bytes-b.Emulated.Bytes, 0),
			Occupied: max(a.Emulated.Occupied-b.Emulated.Occupied, 0),
			Modelled: max(a.Emulated.Modelled-b.Emulated.Modelled, 0),
			Late:     max(a.Emulated.Late-b.Emulated.Late, 0),
		},
	}
	if a.MajorFaults != nil && b.MajorFaults != nil {
		u.MajorFaults = new(*a.MajorFaults - *b.MajorFaults)
	}
	if u.Unknown.CPU { // without the idle time, a total would suggest busy CPUs
		return u
	}
	u.TotalCPU = u.Elapsed * time.Duration(runtime.NumCPU())
	unused := u.TotalCPU - u.StoreCPU - u.GeneratorCPU // the kernel only estimates the idle time
	if allowed := time.Duration(c.quotaCPUs * float64(u.Elapsed)); allowed > 0 && allowed < u.TotalCPU {
		// An idle CPU is of no use once the quota is spent.
		u.TotalCPU = allowed
		unused = allowed - max(c.quotaUsed-before.quotaUsed, u.StoreCPU+u.GeneratorCPU)
	}
	u.IdleCPU = max(min(a.IdleCPU-b.IdleCPU, unused), 0)
	u.StolenCPU = max(min(a.StolenCPU-b.StolenCPU, u.TotalCPU-u.IdleCPU), 0)
	return u
}
