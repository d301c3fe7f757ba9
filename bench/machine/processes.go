package machine

import (
	"time"

	"commitlab/bench/result"
)

// A processUsage holds the counters of one process. They include the children that it has waited for.
type processUsage struct {
	parent                               int // 0 if only the CPU time is known
	cpu                                  time.Duration
	majorFaults, readBytes, writtenBytes int64
	memoryBytes                          int64 // of the process alone, at the moment
}

// setStoreUsage sets what the processes of a store have used between two readings.
func setStoreUsage(u *result.Usage, before, after map[int]processUsage) {
	var faults int64
	add := func(p processUsage, sign int64) {
		u.StoreCPU += time.Duration(sign) * p.cpu
		u.StoreReadBytes += sign * p.readBytes
		u.StoreWrittenBytes += sign * p.writtenBytes
		faults += sign * p.majorFaults
	}
	faultsKnown := false
	for _, p := range after {
		add(p, 1)
		u.StoreMemoryBytes += p.memoryBytes
		faultsKnown = faultsKnown || p.parent != 0
	}
	for pid, p := range before {
		if stillCounted(pid, before, after) {
			add(p, -1)
		}
	}
	// The counters of a child are lost if its parent ignores its end.
	u.StoreCPU = max(u.StoreCPU, 0)
	u.StoreReadBytes = max(u.StoreReadBytes, 0)
	u.StoreWrittenBytes = max(u.StoreWrittenBytes, 0)
	if faultsKnown {
		u.MajorFaults = new(max(faults, 0))
	}
}

// stillCounted reports whether the later reading includes a process of the earlier one. A process that
// has ended is included in its nearest ancestor, if that belongs to the store.
func stillCounted(pid int, before, after map[int]processUsage) bool {
	for range len(before) {
		if _, runs := after[pid]; runs {
			return true
		}
		pid = before[pid].parent
	}
	return false
}
