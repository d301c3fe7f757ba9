package host

import (
	"path/filepath"
	"strconv"
	"strings"

	"github.com/prometheus/procfs"
)

// CPUQuota returns the CPU quota of this process. Without /proc, it reports no limit.
func CPUQuota() Quota {
	s, ok := new(Facts).newSource()
	if ok {
		s.readCgroupLimits()
	}
	return Quota{s.Cgroup.CPUs, s.quotaDir}
}

// OwnCgroups returns the entries of /proc/self/cgroup and the mount table.
func OwnCgroups() ([]procfs.Cgroup, []*procfs.MountInfo, error) {
	self, err := procfs.Self()
	if err != nil {
		return nil, nil, err
	}
	groups, err := self.Cgroups()
	if err != nil {
		return nil, nil, err
	}
	mounts, err := unescaped(procfs.GetMounts())
	return groups, mounts, err
}

// readCgroupLimits reads the CPU and memory limits of the process's cgroup and its ancestors, and
// keeps the tightest of each. It also caps AvailableBytes at the memory left under the limit.
func (s *source) readCgroupLimits() {
	groups, mounts, err := OwnCgroups()
	if !s.succeeded("cgroup", err) {
		return
	}
	limits := cgroupReader{mounts: mounts}
	for _, g := range groups {
		limits.readGroup(g)
	}
	s.Cgroup = limits.CgroupLimits
	s.quotaDir = limits.quotaDir
	if s.MemoryBytes > 0 && s.Cgroup.MemoryBytes >= s.MemoryBytes {
		s.Cgroup.MemoryBytes = 0 // a limit above physical memory has no effect
	}
	if s.Cgroup.MemoryBytes > 0 {
		// Report at least one byte, because 0 means unknown.
		s.AvailableBytes = min(s.AvailableBytes, max(limits.availableBytes, 1))
	}
}

type cgroupReader struct {
	CgroupLimits
	availableBytes uint64 // bytes left under the tightest memory limit, if there is one
	quotaDir       string // the cgroup with the tightest CPU limit
	mounts         []*procfs.MountInfo
}

// readGroup records the CPU and memory limits of cgroup g and its ancestors in c, where they are
// tighter than those found so far. g is one line of /proc/self/cgroup.
func (c *cgroupReader) readGroup(g procfs.Cgroup) {
	v2 := len(g.Controllers) == 0 // only the lines of version 1 list controllers
	for _, m := range c.mounts {
		switch {
		case v2 && m.FSType == "cgroup2":
			c.walk(m, g.Path, func(dir string) {
				c.recordCPULimit(dir, ReadWords(dir, "cpu.max"))
				c.recordMemoryLimit(dir, "memory.max", "memory.current", "")
			})
		case !v2 && m.FSType == "cgroup" && hasKey(m.SuperOptions, g.Controllers[0]):
			// Version 1 has several mounts, and the options of each list its controllers.
			c.walk(m, g.Path, func(dir string) {
				quota := ReadWords(dir, "cpu.cfs_quota_us")
				period := ReadWords(dir, "cpu.cfs_period_us")
				c.recordCPULimit(dir, append(quota, period...))
				c.recordMemoryLimit(dir, "memory.limit_in_bytes", "memory.usage_in_bytes", "total_")
			})
		}
	}
}

func hasKey(options map[string]string, name string) bool {
	_, ok := options[name]
	return ok
}

// walk calls visit for the directory of a cgroup and for each ancestor up to the mount point. It
// also sets c.Version.
func (c *cgroupReader) walk(m *procfs.MountInfo, cgroupPath string, visit func(dir string)) {
	if m.FSType == "cgroup" {
		c.Version = 1 // takes precedence if both versions are mounted
	} else if c.Version == 0 {
		c.Version = 2
	}
	// In a container, cgroupPath may be outside the mounted part of the hierarchy. The mount point
	// is then the container's own cgroup, so start there.
	dir := m.MountPoint
	if rel, err := filepath.Rel(m.Root, cgroupPath); err == nil && !strings.HasPrefix(rel, "..") {
		dir = filepath.Join(m.MountPoint, rel)
	}
	for {
		visit(dir)
		if len(dir) <= len(m.MountPoint) {
			return
		}
		dir = filepath.Dir(dir)
	}
}

// recordCPULimit records the CPU limit of the cgroup in dir if it is the tightest so far. A quota
// of "max" or -1 means no limit.
func (c *cgroupReader) recordCPULimit(dir string, quotaAndPeriod []string) {
	if len(quotaAndPeriod) != 2 { // the cgroup has no CPU controller
		return
	}
	quota, err := strconv.ParseFloat(quotaAndPeriod[0], 64)
	if err != nil || quota <= 0 {
		return
	}
	period, err := strconv.ParseFloat(quotaAndPeriod[1], 64)
	if err != nil || period <= 0 {
		return
	}
	isFirstLimit := c.CPUs == 0
	if limit := quota / period; isFirstLimit || limit < c.CPUs {
		c.CPUs = limit
		c.quotaDir = dir
	}
}

// recordMemoryLimit reads the memory limit of the cgroup in dir, and how much of it is still
// available. c keeps the lowest value of each over all calls. Page cache counts as available,
// because the kernel can reclaim it. The names of the files and the prefix of the keys in
// memory.stat depend on the cgroup version.
func (c *cgroupReader) recordMemoryLimit(dir, limitFile, usageFile, keyPrefix string) {
	limit := parseSingleNumber(ReadWords(dir, limitFile))
	if limit == 0 { // no limit: the file is missing or says "max"
		return
	}
	used := parseSingleNumber(ReadWords(dir, usageFile))
	stat := ReadWords(dir, "memory.stat")
	cache := ValueOf(stat, keyPrefix+"inactive_file") + ValueOf(stat, keyPrefix+"active_file")
	// The calls of min keep the unsigned differences from wrapping around.
	unreclaimable := used - min(cache, used)
	availableBytes := limit - min(unreclaimable, limit)

	isFirstLimit := c.MemoryBytes == 0
	if isFirstLimit || availableBytes < c.availableBytes {
		c.availableBytes = availableBytes
	}
	if isFirstLimit || limit < c.MemoryBytes {
		c.MemoryBytes = limit
	}
}
