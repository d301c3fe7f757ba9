package measure

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/procfs"
)

// ReadMachine reads the steal time from /proc/stat, and the CPU throttling and memory pressure of
// the process's cgroup.
func ReadMachine() Machine {
	var m Machine
	proc, err := procfs.NewDefaultFS()
	if err != nil {
		return m
	}
	if stat, err := proc.Stat(); err == nil {
		c := stat.CPUTotal // guest time is part of user time
		all := c.User + c.Nice + c.System + c.Idle + c.Iowait + c.IRQ + c.SoftIRQ + c.Steal
		m.steal, m.totalCPU, m.hasSteal = seconds(c.Steal), seconds(all), true
	}
	self, err := proc.Self()
	if err != nil {
		return m
	}
	groups, err := self.Cgroups()
	if err != nil {
		return m
	}
	for _, g := range groups {
		if m.quota, m.hasThrottled = groupThrottled("/sys/fs/cgroup", g); m.hasThrottled {
			break
		}
	}
	m.memoryWait, m.memoryWaitOf = memoryWait("/sys/fs/cgroup", "/proc/pressure/memory", groups)
	return m
}

// memoryWait returns the total time in which at least one task was stalled waiting for memory
// (PSI). It reads the value for the process's cgroup under cgroup v2, and for the whole machine
// otherwise. The second result names the scope that was used.
func memoryWait(root, machine string, groups []procfs.Cgroup) (wait time.Duration, of string) {
	read := func(path string) bool {
		text, _ := os.ReadFile(path) // if the file is missing, Sscanf fails
		var average float64
		_, err := fmt.Sscanf(string(text), "some avg10=%f avg60=%f avg300=%f total=%d", &average, &average, &average, &wait)
		return err == nil
	}
	for _, g := range groups {
		if len(g.Controllers) == 0 && read(filepath.Join(root, filepath.Join("/", g.Path), "memory.pressure")) {
			return wait * time.Microsecond, "control group"
		}
	}
	if read(machine) {
		return wait * time.Microsecond, "machine"
	}
	return 0, ""
}

func seconds(s float64) time.Duration { return time.Duration(s * float64(time.Second)) }

// groupThrottled sums the CPU throttling counters of a cgroup and its ancestors, because the kernel
// counts throttling in the cgroup that has the quota. Inside a container, the container's cgroup is
// at the root of the mount.
func groupThrottled(root string, g procfs.Cgroup) (sum quota, ok bool) {
	mounts := []string{root} // cgroup v2
	if slices.Contains(g.Controllers, "cpu") {
		mounts = []string{filepath.Join(root, strings.Join(g.Controllers, ",")), filepath.Join(root, "cpu")}
	} else if len(g.Controllers) > 0 {
		return sum, false
	}
	for _, mount := range mounts {
		for dir := filepath.Join(mount, filepath.Join("/", g.Path)); len(dir) >= len(mount); dir = filepath.Dir(dir) {
			ok = sum.add(filepath.Join(dir, "cpu.stat")) || ok
		}
		if ok {
			break
		}
	}
	return sum, ok
}

// add adds the counters from a cpu.stat file to q, and reports whether the file contains a
// throttled time. That time is in microseconds in cgroup v2 and in nanoseconds in cgroup v1.
func (q *quota) add(path string) (ok bool) {
	text, err := os.ReadFile(path)
	if err != nil {
		return false
	}
	for line := range strings.Lines(string(text)) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), " ")
		switch n, err := strconv.ParseInt(value, 10, 64); {
		case err != nil:
		case name == "nr_periods":
			q.periods += n
		case name == "nr_throttled":
			q.throttledPeriods += n
		case name == "throttled_usec":
			q.throttled, ok = q.throttled+time.Duration(n)*time.Microsecond, true
		case name == "throttled_time":
			q.throttled, ok = q.throttled+time.Duration(n), true
		}
	}
	return ok
}
