package host

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
)

// Severity orders findings.
type Severity int

const (
	Note    Severity = iota // to know when reading figures
	Warning                 // spoils figures; they can still be compared with care
	Problem                 // the run would fail or measure something else
)

func (s Severity) String() string { return [...]string{"note", "warning", "problem"}[s] }

// MarshalText makes a Severity a word in JSON.
func (s Severity) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// Finding is something about a machine that a user should know before trusting
// figures from it.
type Finding struct {
	Severity Severity `json:"severity"`
	What     string   `json:"what"`   // what was seen, with its value
	Why      string   `json:"why"`    // what it does to results
	Advice   string   `json:"advice"` // what to do; "" if nothing can be done
	// Fix is a command that does it; "" if there is none that is right on any machine.
	Fix string `json:"fix,omitempty"`
}

// fixedBy adds the command to a finding, which may be nil.
func (f *Finding) fixedBy(command string) {
	if f != nil {
		f.Fix = command
	}
}

const (
	mib = 1 << 20
	gib = 1 << 30
	// fileBytes is RocketMQ's size of a commit log file, to which most limits are
	// compared.
	fileBytes = gib
)

// Check returns what a user should know about a machine, the directory of a planned run and
// what goes on now, gravest first. Unknown facts give no finding.
func Check(f Facts, r Recent) []Finding {
	f.PSI = r.PSI
	c := findings{Facts: f}
	c.recent(r)
	c.cpu()
	c.contention()
	c.memory()
	c.limits()
	c.volume()
	c.durability()
	c.program()
	slices.SortStableFunc(c.list, func(a, b Finding) int { return cmp.Compare(b.Severity, a.Severity) })
	return c.list
}

// findings is the facts and what was found in them so far.
type findings struct {
	Facts
	list []Finding
}

func (c *findings) add(s Severity, what, why, advice string) {
	c.list = append(c.list, Finding{Severity: s, What: what, Why: why, Advice: advice})
}

// when adds a finding if the facts call for it, and returns it, else nil.
func (c *findings) when(applies bool, s Severity, what, why, advice string) *Finding {
	if !applies {
		return nil
	}
	c.add(s, what, why, advice)
	return &c.list[len(c.list)-1]
}

func (c *findings) cpu() {
	c.when(c.CPUs < 4, Warning, fmt.Sprintf("%d CPUs", c.CPUs),
		"the generator, the engine's services and the kernel's write-back share them, and each shows up in the others' latency",
		"use a machine with 4 CPUs or more, or keep to one writer and rates well below the maximum")
	quota := c.Cgroup.CPUs
	c.when(quota > 0 && quota < float64(c.CPUs), Warning, fmt.Sprintf("the control group allows %.3g of %d CPUs", quota, c.CPUs),
		"a group that has used up its quota is stopped for the rest of a period, up to 100 ms: that is the tail you will see",
		"lift the CPU quota, or set GOMAXPROCS to no more than the quota")
	c.when(c.Governor != "" && c.Governor != "performance", Warning, "CPU frequency governor "+c.Governor,
		"the clock frequency follows the load, so that a paced run is slower per operation than a full one",
		"cpupower frequency-set -g performance").fixedBy("cpupower frequency-set -g performance")
	fastClocks := []string{"", "tsc", "kvm-clock", "arch_sys_counter", "hyperv_clocksource_tsc_page"}
	c.when(!slices.Contains(fastClocks, c.Clocksource), Warning, "clock source "+c.Clocksource,
		"reading it is a system call or a device access, and every operation reads it twice",
		"if the kernel offers tsc: echo tsc > /sys/devices/system/clocksource/clocksource0/current_clocksource").fixedBy("echo tsc > /sys/devices/system/clocksource/clocksource0/current_clocksource")
	c.when(c.ClockReadNs > 150, Warning, fmt.Sprintf("one reading of the clock takes %.0f ns", c.ClockReadNs),
		"it is part of every service time; operations of about that length cannot be distinguished",
		"compare with the baseline scenarios, which pay the same")
	c.when(c.Virtualisation != "", Note, c.Virtualisation,
		"memory and CPU are the host's: first touches and absolute times drift from hour to hour; hardware counters are missing",
		"compare only what ran interleaved in one study")
	c.when(c.FreePageReporting, Warning, "free memory goes back to the host (free page reporting)",
		"the first touch of a page that was free for some seconds waits for the host and costs up to ten times as much: creating new files pays it, writing to recycled ones does not",
		"give runs of up to two seconds a prefault (--prefault 512MiB), or have the host switch it off")
}

func (c *findings) contention() {
	c.when(c.StealFraction > 0.01, Warning, fmt.Sprintf("%.1f %% of the CPU time wanted was stolen by the host", 100*c.StealFraction),
		"the machine stops without knowing; the hiccup histogram shows how long",
		"use a dedicated machine, or more blocks")
	if p := c.PSI; p == nil {
		c.when(c.Load1 > 0.5*float64(max(1, c.CPUsOnline)), Warning, fmt.Sprintf("load average %.2f on %d CPUs", c.Load1, c.CPUsOnline),
			"something else runs on this machine and will be in the figures",
			"stop it, or wait; see top")
	} else {
		for _, r := range []struct {
			what  string
			share float64
			limit float64
		}{
			{"a CPU", p.CPUSome, 10}, {"memory", p.MemorySome, 1}, {"I/O", p.IOSome, 5},
		} {
			c.when(r.share > r.limit, Warning, fmt.Sprintf("tasks wait for %s in %.0f %% of the time", r.what, r.share),
				"something else runs on this machine and will be in the figures",
				"stop it, or wait; see top and /proc/pressure")
		}
	}
}

func (c *findings) memory() {
	available, limit := c.AvailableBytes, c.Cgroup.MemoryBytes
	c.when(available > 0 && available < 4*gib, Warning, "available memory "+Size(available),
		"a few commit log files of 1 GiB fill it, and the kernel then writes back and evicts pages under the writer",
		"free memory, or use smaller files: --set commitLogFileBytes=…")
	c.when(limit > 0 && limit < 4*gib, Warning, "the control group's memory limit is "+Size(limit),
		"page cache of the store counts against it; at the limit every new page waits for an old one",
		"raise the limit, or use smaller files: --set commitLogFileBytes=…")
	swappiness, err := strconv.ParseUint(c.Swappiness, 10, 64)
	c.when(err == nil && swappiness > 10 && c.SwapBytes > 0, Warning, fmt.Sprintf("swap is on with swappiness %d", swappiness),
		"a full page cache pushes the program's own memory out, and its return is a stall",
		"sysctl vm.swappiness=1, or swapoff -a").fixedBy("sysctl vm.swappiness=1")
	dirty, ok := c.dirtyLimit()
	c.when(ok && dirty < fileBytes, Warning, "writers are throttled from "+Size(dirty)+" of dirty pages on",
		"less than one commit log file: an unthrottled run measures the disk, not the engine",
		"sysctl vm.dirty_ratio=40 (or vm.dirty_bytes)").fixedBy("sysctl vm.dirty_ratio=40")
	c.when(c.THP == "always", Note, "transparent huge pages are on for everything",
		"the heap of the program is compacted and merged in the background",
		"echo madvise > /sys/kernel/mm/transparent_hugepage/enabled").fixedBy("echo madvise > /sys/kernel/mm/transparent_hugepage/enabled")
	c.when(c.THP == "never", Warning, "transparent huge pages are off",
		"advise=hugepage does nothing, and each 4 KiB of a file is a page fault of its own",
		"echo madvise > /sys/kernel/mm/transparent_hugepage/enabled").fixedBy("echo madvise > /sys/kernel/mm/transparent_hugepage/enabled")
}

// dirtyLimit returns the amount of dirty memory from which the kernel makes writers
// wait. A limit in bytes overrules the ratio, which is of available memory.
func (c *findings) dirtyLimit() (bytes uint64, ok bool) {
	if n, err := strconv.ParseUint(c.DirtyBytes, 10, 64); err == nil && n > 0 {
		return n, true
	}
	n, err := strconv.ParseUint(c.DirtyRatio, 10, 64)
	if err != nil || c.AvailableBytes == 0 {
		return 0, false
	}
	return c.AvailableBytes / 100 * n, true
}

func (c *findings) limits() {
	if c.OS != "linux" {
		c.add(Warning, "operating system "+c.OS,
			"most of what this store is built on (fallocate, populate, cachestat, pressure) exists on Linux only",
			"measure on Linux")
		return
	}
	c.when(!c.Root && c.MemlockBytes < 2*fileBytes, Warning, "RLIMIT_MEMLOCK is "+Size(c.MemlockBytes),
		"configurations that lock a commit log file in memory cannot, and are measured without the lock",
		"ulimit -l unlimited, or LimitMEMLOCK=infinity in the unit, or --set memoryLock=off").fixedBy("ulimit -l unlimited")
	c.when(c.AddressBytes > 0 && c.AddressBytes < 8*fileBytes, Warning, "RLIMIT_AS is "+Size(c.AddressBytes),
		"each commit log file is a mapping, and the next one is prepared beside it: where there is no room, the run fails",
		"ulimit -v unlimited, or smaller files: --set commitLogFileBytes=…").fixedBy("ulimit -v unlimited")
	c.when(c.MaxMapCount > 0 && c.MaxMapCount < 65530, Warning, fmt.Sprintf("vm.max_map_count is %d", c.MaxMapCount),
		"each file of a consume queue is a mapping; many queues end in ENOMEM",
		"sysctl vm.max_map_count=262144").fixedBy("sysctl vm.max_map_count=262144")
	c.when(c.OpenFiles < 4096, Warning, fmt.Sprintf("at most %d open files", c.OpenFiles),
		"each file of the store stays open",
		"ulimit -n 65536").fixedBy("ulimit -n 65536")
	for _, k := range []struct {
		major, minor int
		what, why    string
	}{
		{5, 14, "MADV_POPULATE_WRITE", "populate=window and populate=file do nothing, and every first touch of a page is a fault under the writer"},
		{6, 5, "cachestat", "reports do not show which part of a file was in memory or dirty"},
	} {
		c.when(olderThan(c.Kernel, k.major, k.minor), Warning, fmt.Sprintf("kernel %s has no %s", c.Kernel, k.what), k.why,
			fmt.Sprintf("use Linux %d.%d or newer", k.major, k.minor))
	}
}

// olderThan compares a kernel release such as "6.18.44-fc"; one that cannot be
// read is not older.
func olderThan(release string, major, minor int) bool {
	var a, b int
	if n, _ := fmt.Sscanf(release, "%d.%d", &a, &b); n != 2 {
		return false
	}
	return a < major || a == major && b < minor
}

func (c *findings) program() {
	c.when(c.GOMAXPROCS == 1, Warning, "GOMAXPROCS is 1",
		"a page fault holds the only processor: generator, engine and hiccup meter stop together",
		"unset GOMAXPROCS").fixedBy("unset GOMAXPROCS")
	c.when(c.Modified, Note, "the program was built from a changed tree",
		"the revision in the results is not what was measured",
		"commit before a run that is to be kept")
}

// Size writes bytes in the largest binary unit that they reach.
func Size[T int | int64 | uint64](n T) string {
	if uint64(n) == math.MaxUint64 {
		return "unlimited"
	}
	size, unit := float64(n), "B"
	for _, u := range []string{"KiB", "MiB", "GiB", "TiB"} {
		if size < 1024 {
			break
		}
		size, unit = size/1024, u
	}
	return strconv.FormatFloat(math.Round(size*10)/10, 'f', -1, 64) + " " + unit
}

// option reports whether a comma-separated list of mount options holds name,
// alone or with a value.
func option(options, name string) bool {
	for o := range strings.SplitSeq(options, ",") {
		if o == name || strings.HasPrefix(o, name+"=") {
			return true
		}
	}
	return false
}
