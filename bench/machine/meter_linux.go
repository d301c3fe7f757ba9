package machine

import (
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/procfs"
	"golang.org/x/sys/unix"

	"commitlab/bench/machine/host"
)

func (m *Meter) read(c *Counters, storePid int) {
	u := &c.total
	u.GeneratorCPU = processCPU(os.Getpid())
	if storePid > 0 {
		u.StoreCPU = processCPU(storePid)
		u.MajorFaults = majorFaults(storePid)
	}
	u.IdleCPU, u.StolenCPU = unusedCPU()
	u.Unknown.CPU = u.IdleCPU == 0
	for resource, total := range map[string]*time.Duration{"cpu": &u.CPUStall, "memory": &u.MemoryStall, "io": &u.IOStall} {
		var known bool
		*total, known = stall(resource)
		u.Unknown.Stalls = u.Unknown.Stalls || !known
	}
	// The kernel's Documentation/block/stat.rst describes the fields.
	const sector = 512
	stat := host.ReadWords("/sys/block/" + m.device + "/stat")
	if u.Unknown.Disk = m.device == "" || len(stat) < 10; !u.Unknown.Disk {
		u.Reads, u.ReadBytes = field(stat, 0), field(stat, 2)*sector
		u.Writes, u.WrittenBytes = field(stat, 4), field(stat, 6)*sector
		u.DeviceBusy = time.Duration(field(stat, 9)) * time.Millisecond
	}
}

// field returns the number at an index of words, or 0 if there is none.
func field(words []string, i int) int64 {
	if i >= len(words) {
		return 0
	}
	n, _ := strconv.ParseInt(words[i], 10, 64)
	return n
}

// processCPU returns the CPU time of all threads of a process, or 0 if it does not exist. It reads
// the clock that clock_getcpuclockid(3) names, because /proc counts only in steps of 10 ms.
func processCPU(pid int) time.Duration {
	const schedulerClock = 2
	var t unix.Timespec
	if unix.ClockGettime(int32(^pid<<3|schedulerClock), &t) != nil {
		return 0
	}
	return time.Duration(t.Nano())
}

// majorFaults returns the major page faults of all threads of a process, or nil if it does not exist.
func majorFaults(pid int) *int64 {
	process, err := procfs.NewProc(pid)
	if err != nil {
		return nil
	}
	stat, err := process.Stat()
	if err != nil {
		return nil
	}
	return new(int64(stat.MajFlt))
}

// unusedCPU returns the idle time, including waits for I/O, and the stolen time of the CPUs in this
// process's affinity mask.
func unusedCPU() (idle, stolen time.Duration) {
	var allowed unix.CPUSet
	stat, err := os.ReadFile("/proc/stat")
	if err != nil || unix.SchedGetaffinity(os.Getpid(), &allowed) != nil {
		return 0, 0
	}
	const tick = 10 * time.Millisecond
	for line := range strings.Lines(string(stat)) {
		if !strings.HasPrefix(line, "cpu") {
			break
		}
		words := strings.Fields(line)
		if cpu, err := strconv.Atoi(words[0][len("cpu"):]); err == nil && allowed.IsSet(cpu) {
			idle += time.Duration(field(words, 4)+field(words, 5)) * tick
			stolen += time.Duration(field(words, 8)) * tick
		}
	}
	return idle, stolen
}

// stall returns the total time in which some task has waited for a resource.
func stall(resource string) (total time.Duration, known bool) {
	for _, word := range host.ReadWords("/proc/pressure/" + resource) {
		if total, ok := strings.CutPrefix(word, "total="); ok { // the line "some" comes first
			microseconds, err := strconv.ParseInt(total, 10, 64)
			return time.Duration(microseconds) * time.Microsecond, err == nil
		}
	}
	return 0, false
}
