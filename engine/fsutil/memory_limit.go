package fsutil

import (
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// A MemoryLimit is what the cgroups of a process allow it.
type MemoryLimit struct {
	Bytes int64  // the lowest limit
	File  string // the file that gives Bytes; empty if there is no limit
	// AvailableBytes is the least memory that is left under any of the limits. The page cache counts
	// as available, because the kernel can reclaim it.
	AvailableBytes int64
}

// CgroupMemoryLimit returns the memory limit of this process's cgroups (v1 and v2) and their
// ancestors. It includes memory.high, above which the kernel evicts pages and stalls the process.
// The limit may exceed the memory of the machine.
func CgroupMemoryLimit() MemoryLimit { return cgroupMemoryLimit("/") }

// cgroupMemoryLimit implements CgroupMemoryLimit. root is the directory that contains /proc and /sys.
func cgroupMemoryLimit(root string) (lowest MemoryLimit) {
	procCgroup := readOrEmpty(root, "proc/self/cgroup")
	for line := range strings.Lines(readOrEmpty(root, "proc/self/mountinfo")) {
		mount, ok := parseCgroupMount(line)
		if !ok {
			continue
		}
		for _, dir := range mount.cgroupDirs(root, procCgroup) {
			lowest.addCgroup(dir, mount.controller == "")
		}
	}
	return lowest
}

// addCgroup lowers l to the limits of the cgroup in dir.
func (l *MemoryLimit) addCgroup(dir string, version2 bool) {
	limitFiles, usageFile, keyPrefix := []string{"memory.max", "memory.high"}, "memory.current", ""
	if !version2 {
		limitFiles, usageFile, keyPrefix = []string{"memory.limit_in_bytes"}, "memory.usage_in_bytes", "total_"
	}
	stat := make(map[string]int64)
	for line := range strings.Lines(readOrEmpty(dir, "memory.stat")) {
		key, value, _ := strings.Cut(line, " ")
		stat[key] = numberOrZero(value)
	}
	cacheBytes := stat[keyPrefix+"inactive_file"] + stat[keyPrefix+"active_file"]
	usedBytes := max(numberOrZero(readOrEmpty(dir, usageFile))-cacheBytes, 0)
	for _, name := range limitFiles {
		l.add(numberOrZero(readOrEmpty(dir, name)), usedBytes, filepath.Join(dir, name))
	}
	// In version 1, this includes the limits of the ancestors that a container cannot see.
	l.add(stat["hierarchical_memory_limit"], usedBytes, filepath.Join(dir, "memory.stat"))
}

// add lowers l to one limit. A limit of 0 stands for none: its file is missing, or contains "max".
func (l *MemoryLimit) add(limitBytes, usedBytes int64, file string) {
	if limitBytes <= 0 {
		return
	}
	availableBytes := max(limitBytes-usedBytes, 0)
	isFirst := l.File == ""
	if isFirst || availableBytes < l.AvailableBytes {
		l.AvailableBytes = availableBytes
	}
	if isFirst || limitBytes < l.Bytes {
		l.Bytes, l.File = limitBytes, file
	}
}

// readOrEmpty returns the contents of a file, or "" if it cannot be read.
func readOrEmpty(dir, name string) string {
	text, _ := os.ReadFile(filepath.Join(dir, name))
	return string(text)
}

func numberOrZero(text string) int64 {
	n, _ := strconv.ParseInt(strings.TrimSpace(text), 10, 64)
	return n
}

// A cgroupMount is a mounted cgroup hierarchy that can limit memory.
type cgroupMount struct {
	rootCgroup string // the cgroup that appears at the mount point
	mountPoint string
	controller string // see cgroupOf
}

// parseCgroupMount parses a line of /proc/self/mountinfo. It returns false unless the line
// describes a cgroup hierarchy that can limit memory.
func parseCgroupMount(line string) (cgroupMount, bool) {
	// ID parent device root point options… - type source options
	before, after, _ := strings.Cut(line, " - ")
	mountFields, fsFields := strings.Fields(before), strings.Fields(after)
	if len(mountFields) < 5 || len(fsFields) < 3 {
		return cgroupMount{}, false
	}
	mount := cgroupMount{rootCgroup: UnescapeMountPath(mountFields[3]), mountPoint: UnescapeMountPath(mountFields[4])}
	fsType := fsFields[0]
	options := strings.Split(fsFields[2], ",")
	switch {
	case fsType == "cgroup2": // has no named controller
	case fsType == "cgroup" && slices.Contains(options, "memory"):
		mount.controller = "memory"
	default:
		return cgroupMount{}, false
	}
	return mount, true
}

// cgroupDirs returns the directories of the process's cgroup and its ancestors, innermost first.
// root is the directory that contains /sys, normally "/". procCgroup is the contents of
// /proc/self/cgroup.
func (m cgroupMount) cgroupDirs(root, procCgroup string) (dirs []string) {
	mountDir := filepath.Join(root, m.mountPoint)
	ownCgroup := cgroupOf(procCgroup, m.controller)
	dir := filepath.Join(mountDir, relativeCgroupPath(m.rootCgroup, ownCgroup))
	for {
		dirs = append(dirs, dir)
		if len(dir) <= len(mountDir) { // the top of the hierarchy
			return dirs
		}
		dir = filepath.Dir(dir)
	}
}

// cgroupOf returns the cgroup path for a controller, given the contents of /proc/self/cgroup. An
// empty controller selects the cgroup v2 hierarchy. An unlisted controller gives the root, "/".
func cgroupOf(procCgroup, controller string) string {
	for line := range strings.Lines(procCgroup) {
		_, rest, _ := strings.Cut(strings.TrimSpace(line), ":") // ID:controllers:path
		controllers, path, ok := strings.Cut(rest, ":")
		if ok && slices.Contains(strings.Split(controllers, ","), controller) {
			return path
		}
	}
	return "/"
}

// relativeCgroupPath returns the path of cgroup relative to rootCgroup, the cgroup at the mount
// point. It returns "." if cgroup appears to lie outside rootCgroup, which happens in a container
// that has its own cgroup mounted.
func relativeCgroupPath(rootCgroup, cgroup string) string {
	if rel, err := filepath.Rel(rootCgroup, cgroup); err == nil && filepath.IsLocal(rel) {
		return rel
	}
	return "."
}
