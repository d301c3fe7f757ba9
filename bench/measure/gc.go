package measure

import (
	"runtime/debug"
	"runtime/metrics"
	"time"
)

// Once the measured window is older than gcGracePeriod, each tick forces a garbage collection if
// there are more than maxGarbage bytes of garbage, and returns the free memory to the operating
// system. A one-second tick produces 150 to 300 KB of garbage.
//
// On its own, the runtime would wait until the heap had nearly doubled, although the heap consists
// mostly of long-lived histograms. It would also retain its peak heap size, so the memory use of
// the process would grow with every stall that is worse than all earlier ones.
const (
	gcGracePeriod = 10 * time.Second
	maxGarbage    = 4 << 20
)

// collectGarbage forces a garbage collection if too much garbage has accumulated. It is called
// after each tick with the time since the measured window opened.
func collectGarbage(measured time.Duration) {
	if measured <= gcGracePeriod {
		return
	}
	heap := []metrics.Sample{{Name: "/memory/classes/heap/objects:bytes"}, {Name: "/gc/heap/live:bytes"}}
	metrics.Read(heap)
	if heap[0].Value.Uint64() > heap[1].Value.Uint64()+maxGarbage {
		debug.FreeOSMemory()
	}
}

// collections is a reusable 10 KB buffer for the runtime's garbage collection statistics.
type collections struct{ debug.GCStats }

// pauses returns one time range for each garbage collection that ended after oldest. Each range is
// as long as the collection's two pauses together. oldest and now are times on the run's clock.
//
// The runtime reports wall-clock times. They are converted relative to the current wall-clock time,
// because the system clock may have been adjusted since the run began.
func (c *collections) pauses(oldest, now time.Duration) (all []timeRange) {
	debug.ReadGCStats(&c.GCStats)
	date := time.Now().Round(0)
	for i, end := range c.PauseEnd {
		to := now - date.Sub(end)
		if to < oldest {
			break // the list is sorted newest first
		}
		all = append(all, timeRange{to - c.Pause[i], to})
	}
	return all
}
