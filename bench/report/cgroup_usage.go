package report

import (
	"cmp"
	"fmt"

	"commitlab/bench/report/chart"
	"commitlab/bench/result"
)

// cgroupUsage sums CPU throttling and memory pressure over all runs of a report.
type cgroupUsage struct {
	result.Limits
	hits     uint64 // times that the memory limit was reached
	windowNs int64  // total measured time of the runs that recorded Limits
}

func (r *Report) cgroupUsage() (m cgroupUsage) {
	for _, g := range r.groups {
		for _, c := range g.Cells {
			for _, run := range c.Runs {
				if end := run.Manifest.End; end != nil {
					m.add(end)
				}
			}
		}
	}
	return m
}

func (m *cgroupUsage) add(end *result.End) {
	m.hits += end.MemoryLimitHits
	if end.Load == nil || end.Load.Limits == nil {
		return
	}
	l := end.Load.Limits
	m.Periods += l.Periods
	m.ThrottledPeriods += l.ThrottledPeriods
	m.ThrottledNs += l.ThrottledNs
	m.MemoryWaitNs += l.MemoryWaitNs
	m.MemoryWaitOf = cmp.Or(m.MemoryWaitOf, l.MemoryWaitOf)
	m.windowNs += end.WindowNs
}

// throttling describes the CPU throttling, or returns "" if no run recorded a quota period.
func (m cgroupUsage) throttling() string {
	if m.Periods == 0 {
		return ""
	}
	return fmt.Sprintf("throttled in %d of %d quota periods, %s in total", m.ThrottledPeriods, m.Periods, chart.Duration(float64(m.ThrottledNs)))
}

// shortOfMemory reports whether tasks waited for memory during more than 1 % of the measured time.
// Shorter waits occur on any machine with a page cache.
func (m cgroupUsage) shortOfMemory() bool { return m.MemoryWaitNs > m.windowNs/100 }

func (m cgroupUsage) memoryPressure() string {
	if m.MemoryWaitOf == "" {
		return "not recorded"
	}
	return fmt.Sprintf("tasks of the %s were stalled on memory for %s out of %s measured", m.MemoryWaitOf, chart.Duration(float64(m.MemoryWaitNs)), chart.Duration(float64(m.windowNs)))
}
