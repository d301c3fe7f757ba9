package mmap

import (
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// Memory returns the number of bytes of memory available to this process, or 0 if that is unknown.
// source is "machine" for physical memory, or the path of the cgroup file with the lowest limit.
func Memory() (bytes int64, source string) {
	var info unix.Sysinfo_t
	if err := unix.Sysinfo(&info); err != nil {
		return 0, "unknown"
	}
	bytes = int64(info.Totalram) * int64(info.Unit)
	if cgroupLimit, limitFile := cgroupMemory("/"); limitFile != "" && cgroupLimit < bytes {
		return cgroupLimit, limitFile
	}
	return bytes, "machine"
}

func readNumber(path string) (int64, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return 0, err
	}
	return strconv.ParseInt(strings.TrimSpace(string(text)), 10, 64)
}

// cgroupMemory returns the lowest memory limit among this process's cgroups (v1 and v2) and their
// ancestors. It also returns the path of the file that sets the limit, or "" if there is no limit.
// The parameter "root" is the directory that contains /proc and /sys.
func cgroupMemory(root string) (lowestLimit int64, limitFile string) {
	// A file that cannot be read counts as empty.
	procCgroup, _ := os.ReadFile(filepath.Join(root, "proc/self/cgroup"))
	mountInfo, _ := os.ReadFile(filepath.Join(root, "proc/self/mountinfo"))
	for line := range strings.Lines(string(mountInfo)) {
		mount, ok := parseCgroupMount(line)
		if !ok {
			continue
		}
		for _, path := range mount.limitFiles(root, string(procCgroup)) {
			limit, err := readNumber(path)
			if err != nil {
				continue // no limit here: the file is missing, or contains "max"
			}
			if limitFile == "" || limit < lowestLimit {
				lowestLimit, limitFile = limit, path
			}
		}
	}
	return lowestLimit, limitFile
}

// A cgroupMount is a mounted cgroup hierarchy that can limit memory.
type cgroupMount struct {
	rootCgroup string // the cgroup that appears at the mount point
	mountPoint string
	controller string // see cgroupOf
	limitName  string // name of the file that holds a cgroup's limit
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
	mount := cgroupMount{rootCgroup: mountFields[3], mountPoint: mountFields[4]}
	fsType := fsFields[0]
	options := strings.Split(fsFields[2], ",")
	switch {
	case fsType == "cgroup2":
		mount.limitName = "memory.max"
	case fsType == "cgroup" && slices.Contains(options, "memory"):
		mount.controller = "memory"
		mount.limitName = "memory.limit_in_bytes"
	default:
		return cgroupMount{}, false
	}
	return mount, true
}

// limitFiles returns the paths of the memory limit files of the process's cgroup and its ancestors,
// innermost first. root is the directory that contains /sys, normally "/". procCgroup is the
// contents of /proc/self/cgroup.
func (m cgroupMount) limitFiles(root, procCgroup string) (paths []string) {
	mountDir := filepath.Join(root, m.mountPoint)
	ownCgroup := cgroupOf(procCgroup, m.controller)
	dir := filepath.Join(mountDir, relativeCgroupPath(m.rootCgroup, ownCgroup))
	for {
		paths = append(paths, filepath.Join(dir, m.limitName))
		if len(dir) <= len(mountDir) { // the top of the hierarchy
			return paths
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
