package machine

import (
	"os"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"commitlab/bench/host"
	"commitlab/bench/result"
)

// read sets the CPU, stall and device counters in c.total, and marks unreadable ones as unknown.
func (m *Meter) read(c *Counters, storePid int) {
	u := &c.total
	u.GeneratorCPU = processCPU(os.Getpid())
	if storePid > 0 { // 0 if there is no store
		c.store = m.readStore(storePid)
	}
	u.IdleCPU, u.StolenCPU = unusedCPU()
	u.Unknown.CPU = u.IdleCPU == 0 // unusedCPU returns 0 if it fails
	var cpuKnown, memoryKnown, ioKnown bool
	u.CPUStall, cpuKnown = stallTime("cpu")
	u.MemoryStall, memoryKnown = stallTime("memory")
	u.IOStall, ioKnown = stallTime("io")
	if !cpuKnown || !memoryKnown || !ioKnown {
		u.Unknown.Stalls = true
	}
	m.readDevice(u)
}

// readDevice sets the counters of the block device in u, or marks them as unknown.
func (m *Meter) readDevice(u *result.Usage) {
	// The kernel's Documentation/block/stat.rst describes the fields.
	const (
		reads          = 0
		readSectors    = 2
		writes         = 4
		writtenSectors = 6
		busyMs         = 9
	)
	const sectorBytes = 512
	stat := host.ReadWords("/sys/block/" + m.device + "/stat")
	u.Unknown.Disk = m.device == "" || len(stat) <= busyMs
	if u.Unknown.Disk {
		return
	}
	u.Reads = numberAt(stat, reads)
	u.ReadBytes = numberAt(stat, readSectors) * sectorBytes
	u.Writes = numberAt(stat, writes)
	u.WrittenBytes = numberAt(stat, writtenSectors) * sectorBytes
	u.DeviceBusy = time.Duration(numberAt(stat, busyMs)) * time.Millisecond
}

// numberAt returns the number at an index of words, or 0 if there is none.
func numberAt(words []string, i int) int64 {
	if i >= len(words) {
		return 0
	}
	n, _ := strconv.ParseInt(words[i], 10, 64)
	return n
}

// processCPU returns the CPU time of all threads of a process, or 0 if it does not exist. It reads
// the process's CPU clock, because /proc counts only in steps of 10 ms.
func processCPU(pid int) time.Duration {
	// A clock ID has the type of the clock in its low bits, and the inverted PID above them.
	const clockTypeBits, schedulerClock = 3, 2
	clockID := int32(^pid<<clockTypeBits | schedulerClock) // as clock_getcpuclockid(3) computes it
	var t unix.Timespec
	if unix.ClockGettime(clockID, &t) != nil {
		return 0
	}
	return time.Duration(t.Nano())
}

// unusedCPU returns the idle time, including waits for I/O, and the stolen time of the CPUs in this
// process's affinity mask. Both are 0 if they cannot be read.
func unusedCPU() (idle, stolen time.Duration) {
	var affinity unix.CPUSet
	stat, err := os.ReadFile("/proc/stat")
	if err != nil {
		return 0, 0
	}
	if err := unix.SchedGetaffinity(os.Getpid(), &affinity); err != nil {
		return 0, 0
	}
	const idleField, ioWaitField, stealField = 4, 5, 8
	for line := range strings.Lines(string(stat)) {
		if !strings.HasPrefix(line, "cpu") { // the lines of the CPUs come first
			break
		}
		words := strings.Fields(line)
		cpu, err := strconv.Atoi(strings.TrimPrefix(words[0], "cpu"))
		if err != nil { // the line without a number is the sum of all CPUs
			continue
		}
		if affinity.IsSet(cpu) {
			idle += time.Duration(numberAt(words, idleField)+numberAt(words, ioWaitField)) * tick
			stolen += time.Duration(numberAt(words, stealField)) * tick
		}
	}
	return idle, stolen
}

// stallTime returns the total time in which at least one task has waited for a resource, which is
// "cpu", "memory" or "io". It reads the kernel's pressure stall information (PSI).
func stallTime(resource string) (total time.Duration, known bool) {
	// The value is in the first line: "some avg10=0.00 avg60=0.00 avg300=0.00 total=12345".
	for _, word := range host.ReadWords("/proc/pressure/" + resource) {
		if digits, ok := strings.CutPrefix(word, "total="); ok {
			microseconds, err := strconv.ParseInt(digits, 10, 64)
			return time.Duration(microseconds) * time.Microsecond, err == nil
		}
	}
	return 0, false
}
