package measure

import (
	"time"

	"commitlab/bench/result"
)

// Machine is what the host and the control group have taken so far; see ReadMachine.
type Machine struct {
	steal, totalCPU time.Duration // stolen, and all processor time there was
	quota
	memoryWait   time.Duration
	memoryWaitOf string // see result.Limits
	hasSteal     bool
	hasThrottled bool
}

// quota is what cpu.stat has counted so far.
type quota struct {
	periods, throttledPeriods int64
	throttled                 time.Duration
}

// Shares is what was taken since an earlier reading: stolen of the processor time,
// throttled of the time that passed. Nil where it is not counted.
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

// Limits is what was counted since an earlier reading.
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
