package measure

import (
	"runtime/debug"
	"runtime/metrics"
	"time"
)

// After the first leftAlone of a window, a tick collects the garbage of the process when there is
// mostGarbage, and returns the free memory to the system. A tick of one second leaves 150 to 300 KB.
//
// Note: the runtime would wait until the heap has nearly doubled, and the heap is mostly histograms
// that live as long as the run. And it keeps what the largest heap so far has taken, so that the
// memory of the process rises with each stall of the machine that is worse than those before.
const (
	gcGracePeriod = 10 * time.Second
	maxGarbage    = 4 << 20
)

// collectGarbage is called after each tick, with the time since the window opened.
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

// collections is what the runtime reports of its garbage collections. Reading it again reuses its
// 10 KB.
type collections struct{ debug.GCStats }

// pauses returns when the Go runtime ended collections after oldest, with the length of both of
// their pauses. now is the run's clock. The runtime keeps dates: they are compared with the date
// now, since the wall clock may have been set or slewed since the run began.
func (c *collections) pauses(oldest, now time.Duration) (all []timeRange) {
	debug.ReadGCStats(&c.GCStats)
	date := time.Now().Round(0)
	for i, end := range c.PauseEnd {
		to := now - date.Sub(end)
		if to < oldest {
			break // the latest come first
		}
		all = append(all, timeRange{to - c.Pause[i], to})
	}
	return all
}
