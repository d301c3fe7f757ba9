package host

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
)

// Activity is a reading of what a machine has done so far. Only the difference of two
// readings has a meaning.
type Activity struct {
	at            time.Time
	processes     map[int]process // by PID, without this one
	waited        *Pressure       // microseconds; nil where the kernel has none
	swapped       uint64          // pages in and out
	queued        time.Duration   // of all requests to the disk
	thermalEvents uint64          // how often a CPU was slowed down for its temperature
	mhz           float64         // of the fastest CPU now; 0 if not known
}

type process struct {
	name string
	cpu  time.Duration
}

// Recent is what went on between two readings.
type Recent struct {
	Others float64   // processors that other processes used
	PSI    *Pressure // in percent of the time; nil where the kernel has none
	// Throttled is the share of the time in which the control group had no quota left. The
	// caller reads and sets it.
	Throttled float64

	busiest       []string // of the other processes
	swapped       uint64
	queue         float64 // mean length of the disk's queue
	thermalEvents uint64
	mhz           float64
}

// Since returns what went on since an earlier reading.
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
			MemoryFull: share(a.waited.MemoryFull, before.waited.MemoryFull),
			IOSome:     share(a.waited.IOSome, before.waited.IOSome),
			IOFull:     share(a.waited.IOFull, before.waited.IOFull),
		}
	}
	return r
}

// recent adds findings about what the machine does now.
func (c *findings) recent(r Recent) {
	c.when(r.Others > 0.1, Warning, fmt.Sprintf("other processes use %.1f CPUs now: %s", r.Others, strings.Join(r.busiest, ", ")),
		"they take processor time and cache from the generator and the store", "stop them, or wait until they have ended")
	c.when(r.Throttled > 0, Warning, fmt.Sprintf("the control group is stopped for %.0f %% of the time: its quota is used up", 100*r.Throttled),
		"a stopped group answers nobody, for up to 100 ms at a time", "end what else runs in the group, or lift the CPU quota")
	c.when(r.swapped > 0, Warning, fmt.Sprintf("%d pages are being swapped", r.swapped),
		"a page of the program that was swapped out is a stall when it is used", "free memory")
	c.when(r.queue > 1, Warning, fmt.Sprintf("the disk %s has %.0f requests in its queue", c.Dir.Device, r.queue),
		"a sync waits for the requests of others", "stop what writes there, or wait; see iostat -x 1")
	c.when(r.thermalEvents > 0, Warning, "a CPU is slowed down for its temperature",
		"the same work takes longer from one run to the next", "wait, cool the machine, or measure at a lower rate")
	c.when(r.mhz > 0 && r.mhz < 0.8*c.MaxMHz, Warning, fmt.Sprintf("the fastest CPU runs at %.0f of %.0f MHz", r.mhz, c.MaxMHz),
		"the clock frequency changes with load and temperature, and all times with it", "see governor and cooling")
}
