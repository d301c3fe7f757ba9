package measure

import (
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/procfs"
)

// ReadMachine reads /proc/stat and the cpu.stat of the process's control groups.
func ReadMachine() Machine {
	var m Machine
	proc, err := procfs.NewDefaultFS()
	if err != nil {
		return m
	}
	if stat, err := proc.Stat(); err == nil {
		c := stat.CPUTotal // guest time is part of user time
		all := c.User + c.Nice + c.System + c.Idle + c.Iowait + c.IRQ + c.SoftIRQ + c.Steal
		m.steal, m.processors, m.hasSteal = seconds(c.Steal), seconds(all), true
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
		if m.throttled, m.hasThrottled = groupThrottled("/sys/fs/cgroup", g); m.hasThrottled {
			break
		}
	}
	return m
}

func seconds(s float64) time.Duration { return time.Duration(s * float64(time.Second)) }

// groupThrottled sums for how long a control group and those above it were throttled: the kernel
// counts that in the group that has the quota. A container has its group at the root of the mount.
func groupThrottled(root string, g procfs.Cgroup) (sum time.Duration, ok bool) {
	mounts := []string{root} // version 2
	if slices.Contains(g.Controllers, "cpu") {
		mounts = []string{filepath.Join(root, strings.Join(g.Controllers, ",")), filepath.Join(root, "cpu")}
	} else if len(g.Controllers) > 0 {
		return 0, false
	}
	for _, mount := range mounts {
		for dir := filepath.Join(mount, filepath.Join("/", g.Path)); len(dir) >= len(mount); dir = filepath.Dir(dir) {
			t, found := throttled(filepath.Join(dir, "cpu.stat"))
			sum, ok = sum+t, ok || found
		}
		if ok {
			break
		}
	}
	return sum, ok
}

// throttled reads for how long a control group was throttled: a file has microseconds in
// version 2, nanoseconds in version 1. ok is false where it has neither.
func throttled(path string) (t time.Duration, ok bool) {
	text, err := os.ReadFile(path)
	if err != nil {
		return 0, false
	}
	for line := range strings.Lines(string(text)) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), " ")
		unit := map[string]time.Duration{"throttled_usec": time.Microsecond, "throttled_time": time.Nanosecond}[name]
		if n, err := strconv.ParseInt(value, 10, 64); err == nil && unit > 0 {
			return time.Duration(n) * unit, true
		}
	}
	return 0, false
}
