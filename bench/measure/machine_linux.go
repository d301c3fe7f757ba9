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

// ReadMachine reads /proc/stat, and the cpu.stat and memory pressure of the process's control groups.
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

// memoryWait reads for how long some task of the control group has waited for memory. Only
// version 2 counts that; without it the result is that of the machine.
func memoryWait(root, machine string, groups []procfs.Cgroup) (wait time.Duration, of string) {
	read := func(path string) bool {
		text, _ := os.ReadFile(path) // a file that is missing fails the scan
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

// groupThrottled sums how often and how long a control group and those above it were throttled: the kernel
// counts that in the group that has the quota. A container has its group at the root of the mount.
func groupThrottled(root string, g procfs.Cgroup) (sum quota, ok bool) {
	mounts := []string{root} // version 2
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

// add adds the cpu.stat of a control group, which has the throttled time in microseconds in
// version 2 and in nanoseconds in version 1. ok is false where it has neither.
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
