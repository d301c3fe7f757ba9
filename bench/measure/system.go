package measure

import (
	"cmp"
	"slices"
	"time"

	"commitlab/bench/result"
)

// waits is what the kernel has counted of the whole machine so far, and what it holds now.
type waits struct {
	cpu, memory, io  time.Duration
	dirty, writeback int64
}

// sampled is a reading of all that result.System is made of, but for the page cache.
type sampled struct {
	process process
	machine Machine
	waits   waits
}

func sample() sampled { return sampled{readProcess(), ReadMachine(), readWaits()} }

// since returns what went on since an earlier reading.
func (s sampled) since(before sampled) *result.System {
	return &result.System{
		MinorFaults: s.process.minor - before.process.minor, MajorFaults: s.process.major - before.process.major,
		MemoryBytes: s.process.memory,
		StealNs:     int64(s.machine.steal - before.machine.steal),
		CPUWaitNs:   int64(s.waits.cpu - before.waits.cpu), MemoryWaitNs: int64(s.waits.memory - before.waits.memory),
		IOWaitNs:   int64(s.waits.io - before.waits.io),
		DirtyBytes: s.waits.dirty, WritebackBytes: s.waits.writeback,
	}
}

// pageCache counts the files of a target in the page cache, by part; nil where the kernel
// does not count.
func pageCache(parts map[string]string) map[string]result.Cached {
	all := make(map[string]result.Cached)
	for part, dir := range parts {
		if c, ok := cached(dir); ok {
			all[part] = c
		}
	}
	return all
}

// cachePause is how long a count stands, in ticks that are shorter: it is most of what they cost.
const cacheCountPeriod = 500 * time.Millisecond

// mostCounted is how many files of a part are counted. Opening one costs some microseconds,
// and a store may have thousands of queues; a part is never taken for the whole.
const maxCountedFiles = 256

// marksKept is how many events of one name an interval has at most.
const marksKept = 32

// marks returns what a tick keeps of single events.
func (r *run) marks(m *concurrentEvents) map[string][]result.Mark {
	marks := make(map[string][]result.Mark)
	for name, all := range m.marks {
		for _, i := range longest(all, marksKept) {
			marks[name] = append(marks[name], result.Mark{(i.start - r.opened).Microseconds(), (i.end - i.start).Microseconds()})
		}
	}
	return marks
}

// longest returns the n longest, or all if there are no more.
func longest(all []timeRange, n int) []timeRange {
	if len(all) <= n {
		return all
	}
	all = slices.Clone(all) // the tail has them too
	slices.SortFunc(all, func(a, b timeRange) int { return cmp.Compare(b.end-b.start, a.end-a.start) })
	return all[:n]
}
