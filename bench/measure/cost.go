package measure

import (
	"runtime/debug"
	"time"

	"commitlab/bench/result"
)

// process is what this process has used so far.
type process struct {
	cpu          time.Duration
	minor, major int64
	written      int64 // bytes caused to be written to a device
	read         int64 // bytes fetched from a device
	memory       int64 // resident anonymous bytes now
	hasWritten   bool
	ok           bool // false where the system counts nothing
	gcs          int64
	gcPause      time.Duration
}

// readCollections adds the number of garbage collections and their pauses.
func (p process) readCollections() process {
	var gc debug.GCStats
	debug.ReadGCStats(&gc)
	p.gcs, p.gcPause = gc.NumGC, gc.PauseTotal
	return p
}

// cost is what the window and the drain took per operation; nil where the system does
// not count it.
func (r *run) cost() *result.Cost {
	n := r.sum.done + r.sum.late
	if n == 0 || !r.processEnd.ok || !r.processStart.ok {
		return nil
	}
	a, b := r.processStart, r.processEnd
	u := Usage{
		CPUNs:       r.cpuByRole(b.cpu - a.cpu),
		MinorFaults: b.minor - a.minor, MajorFaults: b.major - a.major,
		Stored: r.storageEnd.Stored - r.storageStart.Stored, Held: r.storageEnd.Held, OnDisk: r.storageEnd.OnDisk,
		GCs: uint32(b.gcs - a.gcs), GCPauseNs: int64(b.gcPause - a.gcPause),
	}
	if a.hasWritten && b.hasWritten {
		written := b.written - a.written
		u.Written = &written
	}
	c := u.Per(n)
	c.IO, c.MemoryBytes = r.io(float64(n)), b.memory
	return c
}

// device is what the block device of a store has written so far, for all processes.
type device struct {
	written int64 // bytes
	ok      bool  // false where there is no such device
}

// LogFiles is the part of Plan.Files whose device and pages are counted in result.IO.
const LogFiles = "log"

// io returns the traffic for one of n operations; nil where the system does not count it.
func (r *run) io(n float64) *result.IO {
	if !r.deviceStart.ok || !r.deviceEnd.ok || !r.processEnd.hasWritten {
		return nil
	}
	io := &result.IO{
		WrittenBytes: float64(r.deviceEnd.written-r.deviceStart.written) / n,
		ReadBytes:    float64(r.processEnd.read-r.processStart.read) / n,
	}
	if log, ok := cached(r.plan.Files[LogFiles]); ok {
		io.LogCachedBytes, io.LogEvictedBytes = &log.Cached, &log.Evicted
	}
	return io
}

// Used is what a process used in the window and the drain of a run, in all.
type Usage struct {
	CPUNs                    map[string]float64 // by role; see result.Cost
	MinorFaults, MajorFaults int64
	Written                  *int64 // bytes caused to be written to a device; nil if unknown
	Stored                   int64
	Held, OnDisk             int64 // at the end; see Storage
	GCs                      uint32
	GCPauseNs                int64
}

// Per returns the cost of one of n operations; n is at least 1.
func (u Usage) Per(n uint64) *result.Cost {
	c := &result.Cost{Operations: n, CPUNs: make(map[string]float64), GCs: u.GCs, GCPauseNs: u.GCPauseNs}
	for role, ns := range u.CPUNs {
		c.CPUNs[role] = ns / float64(n)
	}
	c.MinorFaults, c.MajorFaults = ratio(u.MinorFaults, int64(n)), ratio(u.MajorFaults, int64(n))
	if u.Stored > 0 {
		c.StoredBytes = ratio(u.Stored, int64(n))
	}
	if u.Written != nil {
		c.DeviceBytes, c.DevicePerStored = ratio(*u.Written, int64(n)), ratio(*u.Written, u.Stored)
	}
	if u.OnDisk > 0 {
		c.DiskPerStored = ratio(u.OnDisk, u.Held)
	}
	return c
}

// ratio is nil where it does not exist.
func ratio(a, b int64) *float64 {
	if b <= 0 {
		return nil
	}
	q := float64(a) / float64(b)
	return &q
}

// cpuByRole splits the processor time of the process between workers, the target's
// services and the rest; "process" alone where that is not known.
func (r *run) cpuByRole(all time.Duration) map[string]float64 {
	roles := make(map[string]float64)
	rest := all
	take := func(role string, cpu time.Duration) {
		roles[role] = float64(cpu)
		rest -= cpu
	}
	if r.events != nil {
		for role, cpu := range r.events.cpuTimes() {
			take(role, cpu)
		}
	}
	known := len(roles) > 0
	if r.sum.workerCPU == 0 || r.sum.workerCPU > rest {
		roles["process"] = float64(all)
		return roles
	}
	take("workers", r.sum.workerCPU)
	if known {
		roles["rest"] = float64(rest)
	} else {
		roles["services"] = float64(rest)
	}
	return roles
}
