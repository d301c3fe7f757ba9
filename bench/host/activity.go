package host

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
)

// Activity is a snapshot of the machine's cumulative activity counters. Use Since to compare two
// snapshots.
type Activity struct {
	at            time.Time
	processes     map[int]process // by PID, excluding this process
	waited        *Pressure       // total stall times in microseconds; nil without PSI support
	swapped       uint64          // pages swapped in and out
	queued        time.Duration   // total time that disk requests have spent queued or in flight
	thermalEvents uint64          // number of times that a CPU was thermally throttled
	mhz           float64         // current frequency of the fastest CPU; 0 if unknown
}

type process struct {
	name string
	cpu  time.Duration
}

// Recent describes the machine's CPU, swap and disk activity between two snapshots.
type Recent struct {
	Others float64   // average number of CPUs used by other processes
	PSI    *Pressure // stall times as percentages; nil without PSI support

	busiest       []string // descriptions of the busiest other processes
	swapped       uint64
	queue         float64 // mean length of the disk's request queue
	thermalEvents uint64
	mhz           float64
}

// Since returns the machine's activity between an earlier snapshot and a.
func (a Activity) Since(before Activity) Recent {
	took := a.at.Sub(before.at)
	r := Recent{
		swapped: a.swapped - before.swapped, thermalEvents: a.thermalEvents - before.thermalEvents, mhz: a.mhz,
		queue: float64(a.queued-before.queued) / float64(took),
	}
	type use struct {
		name string
		cpus float64
	}
	var uses []use
	for pid, p := range a.processes {
		cpus := float64(p.cpu-before.processes[pid].cpu) / float64(took)
		if _, known := before.processes[pid]; known && cpus > 0 {
			r.Others += cpus
			uses = append(uses, use{fmt.Sprintf("%s (%d)", p.name, pid), cpus})
		}
	}
	slices.SortFunc(uses, func(a, b use) int { return cmp.Or(cmp.Compare(b.cpus, a.cpus), cmp.Compare(a.name, b.name)) })
	for _, u := range uses[:min(3, len(uses))] {
		r.busiest = append(r.busiest, fmt.Sprintf("%s %.0f %%", u.name, 100*u.cpus))
	}
	if a.waited != nil && before.waited != nil {
		share := func(now, then float64) float64 { return min(100, 100*(now-then)/float64(took.Microseconds())) }
		r.PSI = &Pressure{
			CPUSome:    share(a.waited.CPUSome, before.waited.CPUSome),
			MemorySome: share(a.waited.MemorySome, before.waited.MemorySome),
			IOSome:     share(a.waited.IOSome, before.waited.IOSome),
		}
	}
	return r
}

// recent adds warnings about current activity that would distort a benchmark, such as busy
// processes or swapping.
func (c *findings) recent(r Recent) {
	c.when(r.Others > 0.1, Warning, fmt.Sprintf("other processes are using %.1f CPUs: %s", r.Others, strings.Join(r.busiest, ", ")),
		"they compete with the load generator and the store for CPU time and caches", "stop these processes, or wait until they finish")
	c.when(r.swapped > 0, Warning, fmt.Sprintf("the machine is swapping: %d pages were swapped during the check", r.swapped),
		"the benchmark stalls whenever it touches a page that was swapped out", "free up memory before running benchmarks")
	c.when(r.queue > 1, Warning, fmt.Sprintf("disk %s has an average of %.0f requests in its queue", c.Dir.Device, r.queue),
		"the store's syncs have to wait for the I/O of other processes", "stop the processes that are using this disk, or wait until iostat -x 1 shows that it is idle")
	c.when(r.thermalEvents > 0, Warning, "a CPU is being throttled because of its temperature",
		"thermal throttling makes the same work take a different time in each run", "let the machine cool down, improve its cooling, or benchmark at a lower rate")
	c.when(r.mhz > 0 && r.mhz < 0.8*c.MaxMHz, Warning, fmt.Sprintf("the fastest CPU is running at %.0f MHz, but its maximum is %.0f MHz", r.mhz, c.MaxMHz),
		"the CPU frequency varies with load and temperature, and all measured latencies vary with it", "check the CPU frequency governor and the machine's cooling")
}
