package measure

import (
	"time"

	"commitlab/bench/result"
)

// Machine is a snapshot of the cumulative counters for CPU steal time, cgroup CPU throttling and
// memory pressure. ReadMachine returns one.
type Machine struct {
	steal, totalCPU time.Duration // steal time and total time, summed over all CPUs
	quota
	memoryWait   time.Duration
	memoryWaitOf string // scope of memoryWait: the cgroup or the whole machine
	hasSteal     bool
	hasThrottled bool
}

// quota holds the CPU throttling counters from a cgroup's cpu.stat file.
type quota struct {
	periods, throttledPeriods int64
	throttled                 time.Duration
}

// Shares returns the fractions of time lost to the hypervisor and to cgroup CPU throttling since an
// earlier snapshot. Steal time is divided by the total time of all CPUs. Throttled time is divided
// by the elapsed time, which the caller supplies. A result is nil if the system does not report
// that counter.
func (m Machine) Shares(before Machine, passed time.Duration) (steal, throttled *float64) {
	if all := m.totalCPU - before.totalCPU; m.hasSteal && before.hasSteal && all > 0 {
		share := float64(m.steal-before.steal) / float64(all)
		steal = &share
	}
	if m.hasThrottled && before.hasThrottled && passed > 0 {
		share := float64(m.throttled-before.throttled) / float64(passed)
		throttled = &share
	}
	return steal, throttled
}

// Limits returns the CPU throttling and the time spent waiting for memory since an earlier
// snapshot.
func (m Machine) Limits(before Machine) *result.Limits {
	var l result.Limits
	if m.hasThrottled && before.hasThrottled {
		l.Periods, l.ThrottledPeriods = m.periods-before.periods, m.throttledPeriods-before.throttledPeriods
		l.ThrottledNs = int64(m.throttled - before.throttled)
	}
	if m.memoryWaitOf == before.memoryWaitOf {
		l.MemoryWaitNs, l.MemoryWaitOf = int64(m.memoryWait-before.memoryWait), m.memoryWaitOf
	}
	return &l
}
