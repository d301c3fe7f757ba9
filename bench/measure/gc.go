package measure

import (
	"runtime/debug"
	"runtime/metrics"
	"time"
)

// After the first gcGracePeriod of measurement, the benchmark forces a garbage collection whenever
// more than maxGarbage bytes of garbage have accumulated. It then returns the free memory to the
// operating system. Reporting produces 150 to 300 KB of garbage per second.
//
// This keeps the memory use of long benchmark runs flat. Otherwise the Go runtime would let the
// heap nearly double before collecting, and would retain its peak size.
const (
	gcGracePeriod = 10 * time.Second
	maxGarbage    = 4 << 20
)

// collectGarbage forces a garbage collection if too much garbage has accumulated. It is called
// after each reporting interval. Its argument is the time since measurement began.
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

// limitGarbage makes the runtime collect garbage after about brokerGarbage bytes, and returns the
// function that undoes this. By default the runtime allows as much garbage as live heap, and the
// large histograms would make that a significant part of a broker's memory limit. Unlike
// collectGarbage, it treats all parts of the run alike. Call it just after a collection.
func limitGarbage() (restore func()) {
	live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	metrics.Read(live)
	before := debug.SetGCPercent(int(min(max(100*brokerGarbage/(live[0].Value.Uint64()+1), 10), 100)))
	return func() { debug.SetGCPercent(before) }
}

const brokerGarbage = 12 << 20

// BrokerMemory returns approximately how many bytes Run needs for the histograms and buffers of a
// broker with the given number of workers. A memory limit should grant them in addition.
func BrokerMemory(workers int) int64 { return 20<<20 + brokerGarbage + int64(workers)*(2200<<10) }

// collections is a reusable 10 KB buffer for the runtime's garbage collection statistics.
type collections struct{ debug.GCStats }

// pauses returns the time ranges of the garbage collection pauses that ended after the given oldest
// time. The two pauses of each collection are combined into one range. All times are relative to
// the start of the benchmark run.
//
// The runtime reports wall-clock times. They are converted using the current wall-clock time,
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
