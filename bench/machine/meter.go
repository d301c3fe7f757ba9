package machine

import (
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"commitlab/bench/host"
	"commitlab/bench/result"
)

// tick is the unit of CPU time in /proc.
const tick = 10 * time.Millisecond

// A Meter reads the counters of the CPUs that this process may use, of the device under a
// directory, and of the processes of a store. It is safe for concurrent use.
type Meter struct {
	dir           string
	device        string // kernel name, or "" if the file system has none
	quota         host.Quota
	emulatedUsage func() result.DiskUsage

	countsSyncs atomic.Bool // see CountSyncs
	logSyncs    atomic.Int64

	mu      sync.Mutex
	inStore map[int]bool // guarded by mu; for each process of the last reading
}

// NewMeter returns a meter for a store in dir. If dir is on an emulated disk, emulatedUsage returns
// the disk's usage so far; otherwise it is nil.
func NewMeter(dir string, emulatedUsage func() result.DiskUsage) *Meter {
	m := &Meter{dir: dir, device: host.VolumeOf(dir).Device, quota: host.CPUQuota(), emulatedUsage: emulatedUsage}
	m.inStore = map[int]bool{}
	for _, pid := range listProcesses() {
		m.inStore[pid] = false // it is older than the store
	}
	return m
}

// StoreMark returns a variable for the environment of the store. It identifies the processes that have
// left both their parent and their process group, as a daemon does.
func (m *Meter) StoreMark() string { return "COMMITLAB_STORE=" + m.dir }

// Counters is one reading of a Meter.
type Counters struct {
	at        time.Time
	total     result.Usage         // each counter has its own origin
	store     map[int]processUsage // by ID
	quotaCPUs float64              // 0 without a quota
	quotaUsed time.Duration        // CPU time that counted against the quota
}

// Read reads the counters from a few small kernel files. storePid is the first process of the store,
// which must have started after NewMeter, or 0 if there is no store.
func (m *Meter) Read(storePid int) Counters {
	c := Counters{at: time.Now(), quotaCPUs: m.quota.CPUs, quotaUsed: m.quota.Used()}
	m.read(&c, storePid)
	if m.countsSyncs.Load() {
		c.total.LogSyncs = new(m.logSyncs.Load())
	}
	if m.emulatedUsage != nil {
		c.total.Emulated = m.emulatedUsage()
	}
	return c
}

// Unknown returns the counters that could not be read.
func (c Counters) Unknown() result.Unknown { return c.total.Unknown }

// Since returns the usage between an earlier reading and c. It does not set Messages and
// StoredBytes. A time or an I/O counter that went backwards, as for a store that has died, gives 0.
func (c Counters) Since(before Counters) result.Usage {
	end, start := c.total, before.total
	u := result.Usage{
		Elapsed:      c.at.Sub(before.at),
		Unknown:      end.Unknown.Or(start.Unknown),
		GeneratorCPU: max(end.GeneratorCPU-start.GeneratorCPU, 0),
		Reads:        max(end.Reads-start.Reads, 0),
		Writes:       max(end.Writes-start.Writes, 0),
		ReadBytes:    max(end.ReadBytes-start.ReadBytes, 0),
		WrittenBytes: max(end.WrittenBytes-start.WrittenBytes, 0),
		DeviceBusy:   max(end.DeviceBusy-start.DeviceBusy, 0),
		CPUStall:     max(end.CPUStall-start.CPUStall, 0),
		MemoryStall:  max(end.MemoryStall-start.MemoryStall, 0),
		IOStall:      max(end.IOStall-start.IOStall, 0),
		Emulated: result.DiskUsage{
			CPU:          max(end.Emulated.CPU-start.Emulated.CPU, 0),
			Requests:     max(end.Emulated.Requests-start.Emulated.Requests, 0),
			Bytes:        max(end.Emulated.Bytes-start.Emulated.Bytes, 0),
			Occupied:     max(end.Emulated.Occupied-start.Emulated.Occupied, 0),
			ModelledTime: max(end.Emulated.ModelledTime-start.Emulated.ModelledTime, 0),
			ExtraDelay:   max(end.Emulated.ExtraDelay-start.Emulated.ExtraDelay, 0),
		},
	}
	if start.LogSyncs != nil {
		u.LogSyncs = new(*end.LogSyncs - *start.LogSyncs)
	}
	setStoreUsage(&u, before.store, c.store)
	if !u.Unknown.CPU { // without the idle time, a total would suggest busy CPUs
		c.setCPUTotals(&u, before)
	}
	return u
}

// setCPUTotals sets u.TotalCPU, the CPU time that was available between the readings before and c.
// It also sets how much of that time was idle, and how much the hypervisor stole. The caller must
// have set u.Elapsed, u.StoreCPU and u.GeneratorCPU.
func (c Counters) setCPUTotals(u *result.Usage, before Counters) {
	end, start := c.total, before.total
	u.TotalCPU = u.Elapsed * time.Duration(runtime.NumCPU())
	storeAndGeneratorCPU := u.StoreCPU + u.GeneratorCPU
	maxIdle := u.TotalCPU - storeAndGeneratorCPU
	if quota := time.Duration(c.quotaCPUs * float64(u.Elapsed)); quota > 0 && quota < u.TotalCPU {
		// A cgroup's quota allows less than the CPUs offer, so only unused quota counts as idle.
		u.TotalCPU = quota
		quotaUsed := max(c.quotaUsed-before.quotaUsed, storeAndGeneratorCPU) // the counter is 0 if it is unknown
		maxIdle = quota - quotaUsed
	}
	// The kernel's counters are only estimates, so limit them to what fits in the total.
	idle := min(end.IdleCPU-start.IdleCPU, maxIdle)
	u.IdleCPU = max(idle, 0)
	stolen := min(end.StolenCPU-start.StolenCPU, u.TotalCPU-u.IdleCPU)
	u.StolenCPU = max(stolen, 0)
}
