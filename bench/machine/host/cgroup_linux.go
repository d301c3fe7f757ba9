package host

import (
	"path/filepath"
	"strconv"
	"strings"

	"github.com/prometheus/procfs"
)

// CPUQuota returns the CPU quota of this process.
func CPUQuota() Quota {
	s, ok := new(Facts).source()
	if ok {
		s.cgroup()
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
	mounts, err := procfs.GetMounts()
	return groups, mounts, err
}

// cgroup reads the limits of the process's cgroup and all of its ancestors, and keeps the tightest
// of each.
func (s *source) cgroup() {
	groups, mounts, err := OwnCgroups()
	if !s.try("cgroup", err) {
		return
	}
	limits := cgroupReader{mounts: mounts}
	for _, g := range groups {
		limits.group(g)
	}
	s.Cgroup = limits.CgroupLimits
	s.quotaDir = limits.quotaDir
	if s.MemoryBytes > 0 && s.Cgroup.MemoryBytes >= s.MemoryBytes {
		s.Cgroup.MemoryBytes = 0 // a limit above physical memory has no effect
	}
	if s.Cgroup.MemoryBytes > 0 {
		// Report at least one byte, because 0 means unknown.
		s.AvailableBytes = min(s.AvailableBytes, max(limits.room, 1))
	}
}

type cgroupReader struct {
	CgroupLimits
	room     uint64 // bytes left under the tightest memory limit, if there is one
	quotaDir string // the cgroup with the tightest CPU limit
	mounts   []*procfs.MountInfo
}

// group reads the limits of the cgroup given by one line of /proc/self/cgroup.
func (c *cgroupReader) group(g procfs.Cgroup) {
	v2 := len(g.Controllers) == 0
	for _, m := range c.mounts {
		switch {
		case v2 && m.FSType == "cgroup2":
			c.walk(m, g.Path, func(dir string) {
				c.cpus(dir, ReadWords(dir, "cpu.max"))
				c.memory(dir, "memory.max", "memory.current", "")
			})
		case !v2 && m.FSType == "cgroup" && has(m.SuperOptions, g.Controllers[0]):
			c.walk(m, g.Path, func(dir string) {
				c.cpus(dir, append(ReadWords(dir, "cpu.cfs_quota_us"), ReadWords(dir, "cpu.cfs_period_us")...))
				c.memory(dir, "memory.limit_in_bytes", "memory.usage_in_bytes", "total_")
			})
		}
	}
}

func has(options map[string]string, name string) bool {
	_, ok := options[name]
	return ok
}

// walk calls f for the directory of a cgroup and for each ancestor up to the mount point. If the
// cgroup is outside the mount's root, it visits only the mount point, which is where a container
// sees its own cgroup.
func (c *cgroupReader) walk(m *procfs.MountInfo, group string, f func(dir string)) {
	if m.FSType == "cgroup" {
		c.Version = 1
	} else if c.Version == 0 {
		c.Version = 2
	}
	dir := m.MountPoint
	if rel, err := filepath.Rel(m.Root, group); err == nil && !strings.HasPrefix(rel, "..") {
		dir = filepath.Join(m.MountPoint, rel)
	}
	for {
		f(dir)
		if dir == m.MountPoint || len(dir) <= len(m.MountPoint) {
			return
		}
		dir = filepath.Dir(dir)
	}
}

// cpus records a CPU limit, given as a quota and a period. A quota of "max" or -1 means no limit.
func (c *cgroupReader) cpus(dir string, words []string) {
	if len(words) != 2 {
		return
	}
	quota, err := strconv.ParseFloat(words[0], 64)
	if err != nil || quota <= 0 {
		return
	}
	period, err := strconv.ParseFloat(words[1], 64)
	if err != nil || period <= 0 {
		return
	}
	if n := quota / period; c.CPUs == 0 || n < c.CPUs {
		c.CPUs = n
		c.quotaDir = dir
	}
}

// memory records the memory limit of the cgroup in dir, and how much of it is still available. Page
// cache counts as available, because the kernel can reclaim it. The names of the files and the
// prefix of the keys in memory.stat depend on the version of the controller.
func (c *cgroupReader) memory(dir, limitFile, usageFile, keyPrefix string) {
	limit := number(ReadWords(dir, limitFile))
	if limit == 0 {
		return
	}
	used := number(ReadWords(dir, usageFile))
	stat := ReadWords(dir, "memory.stat")
	cache := ValueOf(stat, keyPrefix+"inactive_file") + ValueOf(stat, keyPrefix+"active_file")
	taken := used - min(cache, used)
	room := limit - min(taken, limit)

	isFirstLimit := c.MemoryBytes == 0
	if isFirstLimit || room < c.room {
		c.room = room
	}
	if isFirstLimit || limit < c.MemoryBytes {
		c.MemoryBytes = limit
	}
}
